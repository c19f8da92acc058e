package host_test

import (
	"log/slog"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// logWatch counts the lines of a log that contain a text.
type logWatch struct {
	text string
	seen atomic.Int32
}

func (w *logWatch) Write(line []byte) (int, error) {
	if strings.Contains(string(line), w.text) {
		w.seen.Add(1)
	}
	return len(line), nil
}

// A copy of a node's directory announces another endpoint under the node's key.
func TestNodeCorrectsItsEndpoint(t *testing.T) {
	t.Parallel()
	dirs, warning := make(directories, 3), &logWatch{text: "its key is in use elsewhere"}
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		dirs.remember(i, o)
		o.Log = slog.New(slog.NewTextHandler(warning, nil))
	})
	voter := c.Others(c.Leader(0))[0]
	key, err := identity.LoadKey(filepath.Join(dirs[voter], "node.key"))
	if err != nil {
		t.Fatal(err)
	}
	address := key.Address()
	c.Await("the copy's announcement", func() bool {
		return host.Signed(t.Context(), c.Node(voter).Node, key, &raftlogv1.ChangeNode{
			Node: &raftlogv1.NodeRecord{Address: address[:], Endpoint: "copy:7411"}, Moved: true,
		}) == nil
	})
	c.Await("the correction", func() bool {
		return warning.seen.Load() > 0 && nodeOf(t, c, 0, voter).GetEndpoint() == c.Endpoint(voter)
	})
}
