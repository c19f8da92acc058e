package webui

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
)

// wantText checks the visible text of a page. A text that begins with "!" must be absent.
func wantText(tb testing.TB, page string, texts ...string) {
	tb.Helper()
	got := plainText(page)
	for _, text := range texts {
		text, absent := strings.CutPrefix(text, "!")
		if strings.Contains(got, text) == absent {
			tb.Errorf("contains %q: got %t, want %t, in: %s", text, absent, !absent, got)
		}
	}
}

// TestTasksSayThatNodesKeepCiphertexts checks the list and a task's page, which both offer to
// remove data from the nodes.
func TestTasksSayThatNodesKeepCiphertexts(t *testing.T) {
	v := newVisitor(t)
	v.server.tasks = &fakeTasks{count: 1}
	id := "0001" + strings.Repeat("0", 60)
	for _, path := range []string{"/view/tasks", "/view/tasks?" + url.Values{"task": {id}}.Encode()} {
		v.lang = "en"
		_, page := v.call("GET "+path, nil)
		wantText(t, page, "Nodes keep the question and the answer, encrypted, until", "!not stored")
		v.lang = "ja"
		_, page = v.call("GET "+path, nil)
		wantText(t, page, "暗号化されたままノードに保管されます", "!保存されていません", "!保存されない")
	}
}

// timed is a Brain whose recent questions took known times.
type timed struct {
	schema

	usual client.Usual
}

func (b timed) Usual() client.Usual { return b.usual }

// rendered returns a template's output.
func (v *visitor) rendered(name string, data any) string {
	v.tb.Helper()
	page, err := v.server.render(v.lang, name, data)
	if err != nil {
		v.tb.Fatal(err)
	}
	if strings.Contains(string(page), "⟦") || strings.Contains(string(page), "%!") {
		v.tb.Errorf("%s lacks words or values: %s", name, page)
	}
	return string(page)
}

func TestUsualTimeCountsOnlyProofsThatWereMade(t *testing.T) {
	v := newVisitor(t)
	form := func(usual client.Usual) string {
		return v.rendered("ask-panel", v.server.newPanel("en", timed{clinic(t), usual}, fill()))
	}
	wantText(t, form(client.Usual{Result: time.Millisecond}), "about 0.1 s to compute", "!proof")
	wantText(t, form(client.Usual{Result: time.Second, Proof: 7 * time.Second}),
		"about 1.0 s to compute an answer. Its proof took another 7.0 s.")
}

func TestProofsAreCountedAndNoPercentage(t *testing.T) {
	rows := []brainRow{{Name: "medical", track: track{Asked: 3, Proven: 2}}}
	v := newVisitor(t)
	wantText(t, v.rendered("brain-list", brainsView{Rows: rows}),
		"Answers with a proof", "2 of 3", "!%")
	v.lang = "ja"
	wantText(t, v.rendered("brain-list", brainsView{Rows: rows}), "3 件中 2 件", "!%")
}

func TestAnswerStatesEachCaveatOnce(t *testing.T) {
	v := newVisitor(t)
	b := clinic(t)
	answer := viewAnswer(b, &client.Result{Attestation: client.Attestation{
		State: client.AttestationVerified, Kind: "development",
	}}, "en")
	text := plainText(v.rendered("ask-panel", v.server.newPanel("en", b, fill())) +
		v.rendered("answer", answer) + v.rendered("answer-details", answer))
	for _, caveat := range []string{"your network address", "forge", "Brain is right"} {
		if n := strings.Count(text, caveat); n != 1 {
			t.Errorf("%q is stated %d times: %s", caveat, n, text)
		}
	}
}

func TestFirstBrainNeedsNoTyping(t *testing.T) {
	text := func(input string) described {
		m := &abi.Manifest{Name: "mood", Request: []abi.Field{
			{Name: "text", Type: abi.FieldText, MaxBytes: 400},
		}}
		s, err := about.ParseSource(
			[]byte(`{"about":1,"languages":{"en":{"inputs":{"text":`+input+`}}}}`), m)
		if err != nil {
			t.Fatal(err)
		}
		return described{m: m, texts: s}
	}
	free := text(`{"example":"A joy."}`)
	priced := free
	priced.price = "0.5"
	if !inviting(free) {
		t.Error("a free Brain with a text and an example is not preferred")
	}
	for name, b := range map[string]described{
		"a price": priced, "no example": text(`{"label":"Text"}`), "many fields": clinic(t),
		"a picture": text(`{"example":"P2 1 1 1 0","image":{"width":9,"height":9}}`),
	} {
		if inviting(b) {
			t.Errorf("a Brain with %s is preferred", name)
		}
	}
}
