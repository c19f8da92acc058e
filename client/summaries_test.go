package client_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

func TestSummaries(t *testing.T) {
	node := square(t)
	module, err := abi.AppendSection(hosttest.Square(t, "titled"), about.SectionName,
		[]byte(`{"about":1,"languages":{"en":{"title":"Title","not_for":"Nothing."},
			"de":{"title":"Titel","summary":"`+strings.Repeat("ä", 300)+`"}}}`))
	if err != nil {
		t.Fatal(err)
	}
	node.Install(2, hosttest.Square(t, "titled"))
	node.Install(2, module)
	list := func(change func(*cerberusv1.ListBrainsResponse)) (*user, []client.Summary, error) {
		u := newUser(t, node.URL)
		u.wire.after[cerberusv1connect.BrainServiceListBrainsProcedure] = changeAnswer(t,
			new(cerberusv1.ListBrainsResponse), change)
		got, err := u.Summaries(t.Context(), "de-AT")
		return u, got, err
	}
	use := hosttest.SquareManifest("square").IntendedUse
	want := []client.SummaryText{
		{Title: "square", Summary: use},
		{Title: "Title", Summary: use, NotFor: "Nothing."},
		{Title: "Titel", Summary: strings.Repeat("ä", 256) + "…", NotFor: "Nothing."},
	}
	// An older node sends no summaries, and one that lacks a module sends fewer.
	for missing := range 3 {
		u, got, err := list(func(r *cerberusv1.ListBrainsResponse) {
			r.Summaries = r.GetSummaries()[missing:]
		})
		if err != nil || len(got) != 2 || got[1].Task != abi.TaskClassify ||
			len(got[1].Record.GetVersions()) != 1 ||
			!slices.Equal([]client.SummaryText{got[0].Text, got[1].English, got[1].Text}, want) {
			t.Fatalf("%d missing: %+v, %v", missing, got, err)
		}
		calls := u.wire.count(cerberusv1connect.BrainServiceGetBrainProcedure)
		if calls != missing || u.wire.sent("de-AT") {
			t.Errorf("%d missing: %d further calls, or the language was sent", missing, calls)
		}
	}

	_, got, err := list(func(r *cerberusv1.ListBrainsResponse) {
		r.Summaries[1].Texts[1].Title = "\x1b[2J" + strings.Repeat("x", 1000)
		r.Summaries[0].Texts, r.Brains[0].Name = nil, "gone"
	})
	if err != nil || got[0].Task != "" || got[0].Text.Title != "gone" ||
		len(got[1].Text.Title) > 300 || strings.Contains(got[1].Text.Title, "\x1b") {
		t.Errorf("a hostile listing: %+v, %v", got, err)
	}
	_, _, err = list(func(r *cerberusv1.ListBrainsResponse) {
		r.Brains = slices.Repeat(r.GetBrains(), abi.BrainsMax)
	})
	if !errors.Is(err, client.ErrVerification) {
		t.Errorf("too many Brains: %v", err)
	}
}

func TestVerifiedDescription(t *testing.T) {
	node := square(t)
	for lie, want := range map[string]error{
		"": nil, `{"about":1,"languages":{"en":{"title":"Password"}}}`: client.ErrVerification,
	} {
		_, d, err := describedBy(t, node, func(r *cerberusv1.GetBrainResponse) { r.About = []byte(lie) })
		if err != nil {
			t.Fatal(err)
		}
		d, err = d.Verified(t.Context())
		if !errors.Is(err, want) || err == nil && d.About("").Title != "square" {
			t.Errorf("%q: %v", lie, err)
		}
	}
}
