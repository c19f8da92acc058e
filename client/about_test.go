package client_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

// TestAboutOfABrain: a Brain's texts are shown in the user's language, and one without any, or with
// damaged ones, is described by its manifest and answers as before.
func TestAboutOfABrain(t *testing.T) {
	node := startNode(t)
	texts := `{"about":1,"languages":{"de":{"title":"Quadrat\u001b[2J","labels":{"yes":"ja"}}}}`
	for i, c := range []struct{ name, section, title, yes, problem string }{
		{"none", "", "none", "yes", ""},
		{"german", texts, "Quadrat\uFFFD[2J", "ja", ""},
		{"damaged", texts[1:], "damaged", "yes", "is ignored"},
	} {
		module := guest(t, hosttest.SquareManifest(c.name), honest())
		if c.section != "" {
			var err error
			module, err = abi.AppendSection(module, about.SectionName, []byte(c.section))
			if err != nil {
				t.Fatal(err)
			}
		}
		node.Install(uint32(i+1), module)
		u := newUser(t, node.URL)
		words := u.open(t, c.name).About("de-AT")
		if words.Title != c.title || words.Named("yes") != c.yes ||
			!strings.Contains(words.Problem, c.problem) || (c.problem == "") != (words.Problem == "") {
			t.Errorf("%s: %+v", c.name, words)
		}
		if r := ask(t, u, c.name, "text"); r.Answer.Label != "yes" {
			t.Errorf("%s: %+v", c.name, r.Answer)
		}
	}
	checkRanges(t, node)
	checkNotices(t, node)
}

// checkNotices asks with a number outside an advisory range, which is answered with a notice.
func checkNotices(t *testing.T, node *hosttest.Node) {
	t.Helper()
	m := hosttest.SquareManifest("notices")
	m.Request = []abi.Field{{Name: "chol", Type: abi.FieldNumber}}
	module, err := abi.AppendSection(guest(t, m, honest()), about.SectionName,
		[]byte(`{"about":1,"languages":{"en":{"inputs":{"chol":{"min":50,"advisory":true}}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	node.Install(10, module)
	r := ask(t, newUser(t, node.URL), "notices", `{"chol":7.4}`)
	if r.Answer.Label != "yes" || len(r.Notices) != 1 || !strings.Contains(r.Notices[0], "is 7.4") {
		t.Errorf("got %+v with the notices %q", r.Answer, r.Notices)
	}
}

// checkRanges asks with a number outside its range: the client refuses it before it looks for the
// secret key.
func checkRanges(t *testing.T, node *hosttest.Node) {
	t.Helper()
	m := hosttest.SquareManifest("ranges")
	m.Request = []abi.Field{{Name: "chol", Type: abi.FieldNumber}}
	module, err := abi.AppendSection(guest(t, m, honest()), about.SectionName,
		[]byte(`{"about":1,"languages":{"en":{"inputs":{"chol":{"unit":"mg/dl","min":50}}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	node.Install(9, module)
	u := newUser(t, node.URL)
	b := u.open(t, "ranges")
	wrong := []byte(`{"chol":7.4}`)
	_, asked := b.Ask(t.Context(), wrong)
	_, plain := b.Plain(t.Context(), wrong)
	_, public := b.PublicArguments(wrong)
	for _, err := range []error{asked, plain, public} {
		if !errors.Is(err, client.ErrUsage) || !strings.Contains(err.Error(), "least 50 mg/dl") {
			t.Errorf("refused with %v", err)
		}
	}
	if a, err := b.Plain(t.Context(), []byte(`{"chol":50}`)); err != nil || a.Label != "yes" {
		t.Errorf("%+v, %v", a, err)
	}
}
