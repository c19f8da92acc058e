package webui

import (
	"context"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// stocked is a cluster with Brains, a list and a library.
type stocked struct {
	fakeBrains
	shelf
}

func (stocked) Seals(context.Context, string) ([]gateway.Sealed, error) {
	list := gateway.Sealed{Seal: new(client.Seal)}
	list.Seal.Name, list.Seal.Kind, list.Text.Title = "watch", client.SealList, markup
	return []gateway.Sealed{list}, nil
}

func (stocked) Libraries(context.Context) ([]*cerberusv1.LibraryRecord, error) {
	return []*cerberusv1.LibraryRecord{{Name: "handbook"}}, nil
}

func TestFirstPageNamesEveryKind(t *testing.T) {
	v, reader := ownerVisitor(t)
	cluster := stocked{fakeBrains: fakeBrains{
		count: homeLinksMax + 1, summaries: map[string]string{"brain-1": "Reads digits. It is small."},
	}}
	v.server.brains, v.server.library.shelf = cluster, cluster
	_, page := v.call("GET /view/home", nil)
	wantText(t, page, "brain-1 Reads digits. brain-2", "brain-8 Show all", markup+" Libraries",
		"heart "+markup)
	for _, view := range []string{
		"ask?brain=brain-1", "ask?brain=watch", "library?library=handbook", "studies?report=heart%40",
	} {
		if !strings.Contains(page, `href="#/`+view) || strings.Contains(page, "<img") {
			t.Errorf("no link to %s, or text became markup: %s", view, page)
		}
	}
	v.server.brains, reader.list, reader.err = fakeBrains{}, nil, client.ErrUnreachable
	_, page = v.call("GET /view/home", nil)
	wantText(t, page, "no Brain yet", "no list yet", "handbook", "could not be listed",
		"!not the owner")
	reader.err = &client.RPCError{Code: connect.CodeUnimplemented}
	_, page = v.call("GET /view/home", nil)
	wantText(t, page, "!could not be listed")
}
