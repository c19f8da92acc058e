package ask

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// sampleFound is what two nodes found.
func sampleFound() *client.Found {
	published := time.Date(2026, 12, 23, 12, 0, 0, 0, time.UTC)
	return &client.Found{
		Library: "handbook", Searched: 100000, Way: client.LibraryAsked,
		PublishedMS: published.UnixMilli(),
		Passages: []client.Passage{
			{Title: "Painkillers", Source: "pain.pdf", Place: "page 4", Text: "Not together\n\nwith X."},
			{Title: "Notes", Source: "notes.md", Text: "Ask first."},
		},
		Signed:   []client.Signer{{URL: "http://a"}, {URL: "http://b"}},
		RowsFrom: &client.Signer{URL: "http://a"},
		Traffic:  client.Traffic{Sent: 880_000, Received: 369_000},
	}
}

func printed(t *testing.T, f *client.Found, a *gateway.Written) string {
	t.Helper()
	var out strings.Builder
	env := &cli.Env{Streams: cli.Streams{Out: &out, Err: io.Discard}}
	at := time.Date(2026, 12, 24, 18, 4, 0, 0, time.UTC)
	if err := printFound(env, f, a, gateway.Learned(f, at)); err != nil {
		t.Fatal(err)
	}
	// The day of publication is that of the reader's clock.
	day := time.UnixMilli(f.PublishedMS).Format("2 January 2006")
	return strings.ReplaceAll(out.String(), day, "DAY")
}

func TestFoundIsPrintedWithWhatItRestsOn(t *testing.T) {
	const want = `  1  Painkillers, page 4 (pain.pdf)
     Not together

     with X.
  2  Notes (notes.md)
     Ask first.
  searched all 100000 passages of DAY; 2 nodes signed the same answer
  the nodes learned: this account asked handbook at 18:04; sent 880.0 KB, received 369.0 KB
`
	if got := printed(t, sampleFound(), nil); got != want {
		t.Errorf("%s", got)
	}
	with := printed(t, sampleFound(), &gateway.Written{Text: "No [1]."})
	if !strings.HasPrefix(with, "No [1].\n\n  1  Painkillers") || strings.Contains(with, "Ask first") {
		t.Errorf("%s", with)
	}
	alone := sampleFound()
	alone.Signed, alone.Alone, alone.RowsRefused = alone.Signed[:1], "the cluster has no other", 1
	for _, line := range []string{
		"  searched all 100000 passages of DAY; one node's word: the cluster has no other\n",
		"  left out: 1 row that http://a has changed or damaged.\n",
	} {
		if got := printed(t, alone, nil); !strings.Contains(got, line) {
			t.Errorf("%s", got)
		}
	}
	here := sampleFound()
	here.Way = client.LibraryDownloaded
	for _, line := range []string{
		"on this machine; 2 nodes signed the same texts\n", "this account downloaded handbook at 18:04;",
	} {
		if got := printed(t, here, nil); !strings.Contains(got, line) {
			t.Errorf("%s", got)
		}
	}
}

func TestBriefFound(t *testing.T) {
	f := sampleFound()
	f.Passages[0].Matched = "together"
	f.Passages[1].Text = strings.Repeat("Far off. ", 40) + "Ask\nfirst. " +
		strings.Repeat("More. ", 40)
	f.Passages[1].Matched = "first"
	got := briefFound(f, nil, true)
	for _, want := range []string{
		"  1  Painkillers, page 4 (pain.pdf)\n     matched: together\n" +
			"     Not \x1b[1mtogether\x1b[22m\n\n     with X.\n",
		"     matched: first\n     …", " off. Ask \x1b[1mfirst\x1b[22m. More.", "More.…\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in %q", want, got)
		}
	}
	got = briefFound(f, &gateway.Written{Text: "Ask [2]", Raw: "Ask [2]", Cut: true}, false)
	if !strings.HasPrefix(got, "Ask [2]\n[cut off: ") || strings.Contains(got, "Painkillers") ||
		!strings.Contains(got, "  2  Notes") {
		t.Errorf("with an answer:\n%s", got)
	}
	got = briefFound(f, &gateway.Written{Text: "Yes.", Raw: "Yes."}, false)
	if !strings.Contains(got, "cites no passage; these are the best:\n  1  Painkillers") {
		t.Errorf("without citations:\n%s", got)
	}
	f.NoFit = true
	got = briefFound(f, nil, false)
	if !strings.HasPrefix(got, "no passage fits") || strings.Contains(got, "Far off") ||
		!strings.Contains(got, guessLine+"     Not together\n\n     with X.\n") {
		t.Errorf("without a fit:\n%s", got)
	}
}

func TestTruncatedQuestionIsNoticed(t *testing.T) {
	for truncated, want := range map[bool]string{false: "", true: truncatedLine + "\n"} {
		var notices strings.Builder
		env, f := &cli.Env{Streams: cli.Streams{Out: io.Discard, Err: &notices}}, sampleFound()
		f.QuestionTruncated = truncated
		if err := printFound(env, f, nil, ""); err != nil || notices.String() != want {
			t.Errorf("got %q, %v; want %q", notices.String(), err, want)
		}
	}
}
