package webui

import (
	"errors"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// visitorOf returns a visitor of a page whose client knows a node.
func visitorOf(t *testing.T, node *hosttest.Node) *visitor {
	t.Helper()
	c, err := client.New(client.Config{Node: node.URL, Store: client.NewMemStore()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	v := newVisitor(t)
	v.server.client = c
	return v
}

// TestBrainThatChanged: the page shows old and new, and goes on only when the person says so.
func TestBrainThatChanged(t *testing.T) {
	node := hosttest.Start(t, time.Now, nil)
	version := func(name string) abi.Digest {
		m := hosttest.SquareManifest("square")
		m.Version = name
		module := hosttest.Attach(t, hosttest.SquareCode(), m)
		node.Install(1, module)
		return abi.SumDigest(module)
	}
	old := version("1")
	v := visitorOf(t, node)
	ask := func() string {
		_, page := v.call("POST /ask", url.Values{"brain": {"square"}, "f0": {"a question"}})
		return v.last(page)
	}
	if page := ask(); strings.Contains(page, "/ask/again/") {
		t.Errorf("the first question: %s", plainText(page))
	}
	changed := version("2")
	page := ask()
	at := strings.Index(page, "/ask/again/")
	if at < 0 || !strings.Contains(page, old.String()) || !strings.Contains(page, changed.String()) {
		t.Fatalf("after the change: %s", plainText(page))
	}
	again, _, _ := strings.Cut(page[at:], `"`)
	if _, page := v.call("POST "+again, nil); strings.Contains(v.last(page), "/ask/again/") {
		t.Errorf("it asks again after a yes: %s", plainText(page))
	}
	if pins, err := v.server.client.Pins(); err != nil || len(pins.Brains) != 1 {
		t.Errorf("%+v, %v", pins, err)
	} else {
		for _, pinned := range pins.Brains {
			if pinned != changed {
				t.Errorf("it knows %s", pinned)
			}
		}
	}
}

// The form stays with a kept version, until the user accepts the active one on the page Keys.
func TestFormStaysWithAKeptVersion(t *testing.T) {
	node := hosttest.Start(t, time.Now, nil)
	release := func(version string, keep bool) string {
		m := hosttest.SquareManifest("square")
		m.Version = version
		module := node.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODULE,
			hosttest.Attach(t, hosttest.SquareCode(), m))

		_, registering := node.Admin.Brains.RegisterModule(t.Context(),
			&cerberusv1.RegisterModuleRequest{Brain: 1, ModuleDigest: module[:]})
		_, activating := node.Admin.Brains.ActivateModule(t.Context(),
			&cerberusv1.ActivateModuleRequest{Brain: 1, ModuleDigest: module[:], KeepPrevious: keep})
		if err := errors.Join(registering, activating); err != nil {
			t.Fatal(err)
		}
		return module.String()
	}

	c, err := client.New(client.Config{
		Node: node.URL, Store: client.NewMemStore(), AllowInsecureParams: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	v := newVisitor(t)
	v.server.client, v.server.keys.pins = c, c

	ask := func(module string) {
		t.Helper()
		if _, page := v.call("GET /view/ask?brain=square", nil); !strings.Contains(page, module) {
			t.Fatalf("the form is not for %s: %s", module, page)
		}

		// The module has no decode, so this error shows that the node has run it.
		_, page := v.call("POST /ask", url.Values{
			"brain": {"square"}, "module": {module}, "f0": {"a question"},
		})
		if text := plainText(v.last(page)); !strings.Contains(text, "no label was set") {
			t.Fatalf("%s was not run: %s", module, text)
		}
	}

	kept := release("1", false)
	ask(kept)
	active := release("2", true)
	ask(kept)

	if _, page := v.call("GET /view/keys", nil); !strings.Contains(page, active) {
		t.Fatalf("the page Keys does not offer the active version: %s", plainText(page))
	}
	v.call("POST /keys/accept", url.Values{
		"code": {client.ProblemBrainChanged}, "brain": {"square"}, "old": {kept}, "new": {active},
	})
	ask(active)
}

// TestNothingIsAskedWithAFault checks that an invalid form keeps its input and sends no question.
func TestNothingIsAskedWithAFault(t *testing.T) {
	node := hosttest.Start(t, time.Now, nil)
	node.Install(1, hosttest.Square(t, "square"))
	v := visitorOf(t, node)
	long := strings.Repeat("x", 65)
	status, page := v.call("POST /ask", url.Values{"brain": {"square"}, "f0": {long}})
	if status != 422 || !strings.Contains(page, `aria-describedby="f0-fault"`) ||
		!strings.Contains(page, `id="f0-fault"`) || !strings.Contains(page, long) {
		t.Errorf("%d: %s", status, page)
	}
	if v.server.jobs.latest("brain square") != nil {
		t.Error("there is a question")
	}
}

// TestFormOutlivesItsNode checks that the form keeps its input and reports the unreachable node.
func TestFormOutlivesItsNode(t *testing.T) {
	node := hosttest.Start(t, time.Now, nil)
	module := hosttest.Square(t, "square")
	node.Install(1, module)
	v := visitorOf(t, node)
	version := abi.SumDigest(module).String()
	if _, page := v.call("GET /view/ask", nil); !strings.Contains(page, version) {
		t.Fatalf("no form: %s", plainText(page))
	}
	node.Close()
	_, page := v.call("POST /ask", url.Values{
		"brain": {"square"}, "module": {version}, "f0": {"a question"},
	})
	if !strings.Contains(page, "a question</textarea>") ||
		!strings.Contains(v.last(page), "No node is responding") {
		t.Errorf("%s, then %s", plainText(page), plainText(v.last(page)))
	}
}

// TestNothingWasSent: the page says so of a question that ended before anything left, and of no
// other.
func TestNothingWasSent(t *testing.T) {
	v := newVisitor(t)
	for _, c := range []struct {
		at     int
		err    error
		unsent bool
	}{
		{stepEncrypt, client.ErrSetup, true},
		{stepProve, client.ErrSetup, false},
		{stepEncrypt, client.ErrUnreachable, false},
	} {
		q := question{server: v.server, err: c.err, steps: steps{at: c.at}}
		page, err := v.server.render("en", "question", jobView{Over: true, Data: q})
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(page), "Nothing was sent") != c.unsent {
			t.Errorf("%v in step %d: %s", c.err, c.at, plainText(string(page)))
		}
	}
	few := map[string]string{"reason": "too_few_units"}
	for want, p := range map[string]client.Problem{
		"another node":          {Code: client.ProblemMisdescribed},
		"not have enough units": {Code: client.ProblemRefused, Values: few},
	} {
		if why := v.server.explain("en", p); !strings.Contains(why.Text, want) {
			t.Errorf("%s: %s", p.Code, why.Text)
		}
	}
}

// TestRerunQuestion asks a Brain without proofs. No step of a proof is shown at any time, and a
// single answer and a row of a table have the same warnings.
func TestRerunQuestion(t *testing.T) {
	node := hosttest.Start(t, time.Now, nil)
	m := hosttest.SquareManifest("square")
	m.CheckedBy, m.ToleranceBits = abi.CheckRerun, 0
	module := hosttest.Attach(t, hosttest.SquareCode(), m)
	node.Install(1, module)
	c, err := client.New(client.Config{
		Node: node.URL, Store: client.NewMemStore(), AllowInsecureParams: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	v := newVisitor(t)
	v.server.client = c
	check := func(page string, want ...string) {
		t.Helper()
		text := plainText(page)
		for _, w := range want {
			if !strings.Contains(text, w) || strings.Contains(text, "Prove the") {
				t.Errorf("want %q and no step of a proof in: %s", w, text)
			}
		}
	}
	_, page := v.call("POST /ask", url.Values{
		"brain": {"square"}, "module": {abi.SumDigest(module).String()}, "f0": {"a question"},
	})
	check(page, "Compare with")
	check(v.last(page), "Compare with", "no label was set") // the module has no decode

	view, _ := v.server.jobs.latest("brain square").view()
	q, _ := view.Data.(question)
	q.brain, err = v.server.open(t.Context(), "square")
	if err != nil {
		t.Fatal(err)
	}
	q.err, q.result = nil, &client.Result{
		Attestation: client.Attestation{State: client.AttestationRerun},
		Precision:   &client.Precision{Label: client.LabelDiffers}, Notices: []string{"age is missing"},
	}
	rows := &tableRun{rows: new(client.Rows), answers: []csvask.Answer{{Result: q.result}}}
	for _, q.table = range []*tableRun{nil, rows} {
		page, err := v.server.render("en", "question", jobView{Over: true, Data: q})
		if err != nil {
			t.Fatal(err)
		}
		check(string(page), "Computed again", "age is missing", "the noise of encryption")
	}
}

// TestPendingValidatorsAreNoStep checks that a rerun with a price always has a current step.
func TestPendingValidatorsAreNoStep(t *testing.T) {
	q := question{steps: steps{rerun: true}}
	q.steps.event(client.Event{Phase: "attestation pending"}, time.Second)
	if list := q.Steps(2); list[len(list)-1].State != "now" {
		t.Errorf("got %+v, want the last step to be current", list)
	}
}

func TestWithheldAnswer(t *testing.T) {
	v, err := newVisitor(t), client.Problem{Code: client.ProblemWithheld}
	q := question{server: v.server, err: err, steps: steps{at: stepCheck}}
	for lang, want := range map[string]string{"en": "Do not ask again", "ja": "質問し直さないで"} {
		v.lang = lang
		wantText(t, v.rendered("question", jobView{Over: true, Data: q}), want, "!No answer was")
		wantText(t, v.server.refusal(lang, clinic(t), err), want)
	}
}

func TestQuestionLife(t *testing.T) {
	for _, rows := range []int{1, 100, 1 << 20} {
		if got := questionLife(&abi.Manifest{Params: "ckks-16b"}, rows); got.Hours() < float64(rows) {
			t.Errorf("%d rows with bootstrapping have %v", rows, got)
		}
		if got := questionLife(new(abi.Manifest), rows); got != jobLife {
			t.Errorf("%d rows without bootstrapping have %v", rows, got)
		}
	}
}

func TestBarsOfSealedReasons(t *testing.T) {
	view := whyView{
		Explanation: &client.Explanation{Grouped: true, Scale: "number"}, Subject: "points",
		Bars: []reasonView{{client.Reason{Input: "<Debt>", Effect: -12}, 100}},
	}
	page, err := newVisitor(t).server.render("en", "why", view)
	if err != nil || !strings.Contains(string(page), "<span>&lt;Debt&gt;</span>") {
		t.Fatalf("got %s, %v", page, err)
	}
	wantText(t, string(page), "came with the encrypted answer", "!not given")
}
