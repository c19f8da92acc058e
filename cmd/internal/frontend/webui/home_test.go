package webui

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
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
	kept := gateway.Sealed{Seal: new(client.Seal), Version: "2027-01"}
	kept.Seal.Name, kept.Seal.Kind, kept.Text.Title = "risk-old", client.SealBrain, "risk"
	return []gateway.Sealed{list, kept}, nil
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
	v.server.brains = stocked{}
	_, page = v.call("GET /view/home", nil)
	wantText(t, page, "risk-old 2027-01")
	v.server.brains, reader.list, reader.err = fakeBrains{}, nil, client.ErrUnreachable
	_, page = v.call("GET /view/home", nil)
	wantText(t, page, "no Brain yet", "no list yet", "handbook", "could not be listed",
		"!not the owner")
}

// staleBrains has a cached description that may differ from the current one.
type staleBrains struct {
	fakeBrains

	cached schema
}

func (b staleBrains) said(*cerberusv1.Brain) schema { return b.cached }

func TestFirstPageExample(t *testing.T) {
	m := &abi.Manifest{Name: "brain-1", Request: []abi.Field{
		{Name: "text", Type: abi.FieldText, MaxBytes: 200},
	}}
	const example = "</textarea><img src=x>"
	texts, err := about.ParseSource([]byte(
		`{"about":1,"languages":{"en":{"inputs":{"text":{"example":`+strconv.Quote(example)+`}}}}}`), m)
	if err != nil {
		t.Fatal(err)
	}
	free, priced := described{m: m, texts: texts}, described{m: m, texts: texts, price: "1"}
	for name, c := range map[string]struct {
		cached, current schema
		err             error
		want            bool
	}{
		"free":           {cached: free, current: free, want: true},
		"priced":         {cached: priced, current: priced},
		"newly priced":   {cached: free, current: priced},
		"several inputs": {cached: clinic(t), current: clinic(t)},
		"timeout":        {current: free},
		"unreachable":    {cached: free, err: client.ErrUnreachable},
	} {
		t.Run(name, func(t *testing.T) {
			v, _ := ownerVisitor(t)
			v.server.brains = staleBrains{fakeBrains{count: 2, says: c.current, err: c.err}, c.cached}
			v.server.library.shelf = stocked{}
			_, page := v.call("GET /view/home", nil)
			if c.want {
				wantText(t, page, example, "Encrypt and ask", "!Try a Brain", "Sealed lists")
			} else {
				wantText(t, page, "!Encrypt and ask", "Try a Brain", "Sealed lists")
			}
			if v.server.jobs.open() || v.server.ask.wanted != "" {
				t.Error("the page asked or opened a Brain without a click")
			}
		})
	}
}
