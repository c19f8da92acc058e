package csvask_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

// TestRefusedRowCostsNoExtraWork checks that the module does not run again for a row that it has
// refused. The next row would be late, which tells the node the module's verdict.
func TestRefusedRowCostsNoExtraWork(t *testing.T) {
	node := hosttest.Start(t, time.Now, nil)
	node.Install(1, hosttest.Square(t, "square")) // its decode gives no answer
	var mu sync.Mutex
	var runs []string
	c, err := client.New(client.Config{
		Node: node.URL, AllowInsecureParams: true,
		OnEvent: func(e client.Event) {
			mu.Lock()
			defer mu.Unlock()
			if e.Phase == "encode" || e.Phase == "decode" {
				runs = append(runs, e.Phase)
			}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	brain, err := c.Open(t.Context(), "square", client.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	table, err := brain.ReadRows(strings.NewReader("text\nfour\n"), client.RowOptions{})
	if err != nil {
		t.Fatal(err)
	}
	o, err := csvask.Ask(t.Context(), brain, table, 0)
	a := o.Answer(table, 0, brain.About("en"))
	if err != nil || a.Refused == "" || !slices.Equal(runs, []string{"encode", "decode"}) {
		t.Errorf("refused %q after the runs %q: %v", a.Refused, runs, err)
	}
}
