package score

import (
	"net/http"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/stated/statedtest"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// serveClientOnly serves a Brain of package statedtest that claims to compute all on the client.
func serveClientOnly(t *testing.T, m *abi.Manifest) *rig {
	t.Helper()
	section := &about.Section{
		About: about.Version, ClientOnly: []about.ClientOnly{{Numbers: []string{"share"}, Label: true}},
	}
	module := statedtest.Module(t, m, 0)
	node := hosttest.Start(t, time.Now, nil)
	node.Install(1, must(section.Attach(module)))

	r := &rig{t: t}
	r.transport.Protocols = new(http.Protocols)
	r.transport.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(r.transport.CloseIdleConnections)
	r.buyer = must(client.New(client.Config{Node: node.URL, AllowInsecureParams: true}))
	t.Cleanup(r.buyer.Close)
	r.serve(gateway.Options{})
	<-r.started
	return r
}

func TestScoreSaysWhatItsCheckCovers(t *testing.T) {
	r := serveClientOnly(t, statedtest.Manifest("risk", abi.ErrorsBounded))

	want := &scorev1.ClientOnly{Scores: []string{"share"}, Label: true}
	for range 2 { // The second reply is the stored one.
		got := r.call(t.Context(), `{"rows":[{"share":0.7}]}`, "key")[0]
		if got.GetCheck() != "rerun" || !proto.Equal(got.GetClientOnly(), want) {
			t.Errorf("got %v", got)
		}
	}

	described := must(r.Describe(t.Context(), new(scorev1.DescribeRequest)))
	if got := described.GetModels()[0].GetClientOnly(); !proto.Equal(got, want) {
		t.Errorf("Describe has %v", got)
	}
}
