package gateway

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

func TestStatusOfBlocks(t *testing.T) {
	var got []string
	p := tableProgress{total: 9, table: &Table{OnBlocks: func(done, total int, status string) {
		got = append(got, fmt.Sprintf("%d/%d %s", done, total, status))
	}}}
	for _, e := range []client.Event{
		{Phase: "upload block", Detail: "a", Done: 500, Total: 1000},
		{Phase: "upload block", Detail: "a", Done: 501, Total: 1000},
		{Phase: "upload", Done: 1, Total: 2},
		{Phase: "upload block", Detail: "b"},
		{Phase: "run block", Detail: "a", Done: 40, Total: 100},
	} {
		p.event(e)
	}
	p.asked(4)
	p.event(client.Event{Phase: "run block", Detail: "b", Total: 100})
	want := []string{
		"0/9 upload 50%", "0/9 upload 50%, upload 0%", "0/9 run 40%, upload 0%", "4/9 run 0%",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWithoutLongBlocks(t *testing.T) {
	var g Gateway
	if !g.WithoutLongBlocks().options.Open.NoLongBlocks || g.options.Open.NoLongBlocks {
		t.Error("the option must be set in the result, and only there")
	}
}
