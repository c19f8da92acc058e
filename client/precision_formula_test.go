package client_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/stated/statedtest"
)

func shareRequest(share float64) []byte { return fmt.Appendf(nil, `{"share": %v}`, share) }

func askShare(t *testing.T, b *client.Brain, share float64) *client.Result {
	t.Helper()
	r, err := b.Ask(t.Context(), shareRequest(share))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func openWith(t *testing.T, u *user, name string, o client.OpenOptions) *client.Brain {
	t.Helper()
	b, err := u.Open(t.Context(), name, o)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// wantCovered checks that the stated error reaches the exact share, and is not much wider than the
// Brain's own.
func wantCovered(t *testing.T, a client.Answer, p *client.Precision, exact float64) {
	t.Helper()
	if p == nil {
		t.Fatalf("%+v has no precision", a)
	}

	got, _ := a.Get("share")
	bound := p.Numbers["share"]
	if math.Abs(got-exact) > bound || bound <= statedtest.OwnError || bound > 0.025 ||
		math.Abs(p.Scores-bound) > 1e-7 {
		t.Errorf("the exact share is %v, but got %v with %+v", exact, got, p)
	}
}

// wantBorderline checks the answer for a share at the limit. The Brain calls it high, although the
// exact formula calls it low.
func wantBorderline(t *testing.T, r *client.Result) {
	t.Helper()
	wantCovered(t, r.Answer, r.Precision, statedtest.Limit)

	p := r.Precision
	if r.Answer.Label != "high" || p.Label != client.LabelOpen || !p.Borderline {
		t.Errorf("got %+v with %+v, want an open label", r.Answer, p)
	}
	if !slices.Contains(r.Notices, p.LabelNotice()) || strings.Contains(p.LabelNotice(), "rerun") {
		t.Errorf("got the notices %q, want one that does not advise a rerun", r.Notices)
	}
}

func TestOwnErrorIsStated(t *testing.T) {
	t.Parallel()
	node := provingNode(t)
	for i, kind := range []string{abi.ErrorsBounded, abi.ErrorsSampled, ""} {
		node.Install(uint32(2+i), statedtest.Module(t, statedtest.Manifest("share"+kind, kind), 0))
	}

	// The error runs of this one need far more gas than an ordinary run may use.
	exact := statedtest.Manifest("exact", abi.ErrorsBounded)
	exact.Outputs[0].ErrorPPM = 0
	node.Install(5, statedtest.Module(t, exact, 8_000_000))

	for name, test := range map[string]func(*testing.T, *user){
		"limit": opensLabelAtLimit, "together": statesErrorsTogether, "detached": statesDetachedError,
		"verify": verifiesWholeError, "sampled": saysSampled, "unbounded": saysUnbounded,
		"rerun": advisesRerunIfItHelps,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, newTrier(t, node.URL))
		})
	}
}

func opensLabelAtLimit(t *testing.T, u *user) {
	for name, formula := range map[string]string{
		"sharebounded": client.FormulaBounded, "share": client.FormulaSpotChecked,
	} {
		for attest, label := range map[client.AttestMode]string{
			client.AttestWait: client.LabelSettled, client.AttestRerun: client.LabelSettled,
			client.AttestNone: "",
		} {
			b := openWith(t, u, name, client.OpenOptions{Attest: attest})
			wantBorderline(t, askShare(t, b, statedtest.Limit))

			far := askShare(t, b, 0.7)
			wantCovered(t, far.Answer, far.Precision, 0.7)
			if p := far.Precision; p.Label != label || p.Borderline || p.Formula != formula ||
				p.Sampled != (name == "share") || len(far.Notices) > 0 {
				t.Errorf("%s, %v: got %+v and %q", name, attest, p, far.Notices)
			}
		}
	}
}

func statesErrorsTogether(t *testing.T, u *user) {
	shares := []float64{0.1, statedtest.Limit, 0.7}
	got, err := u.open(t, "sharebounded").AskMany(t.Context(),
		[][]byte{shareRequest(shares[0]), shareRequest(shares[1]), shareRequest(shares[2])})
	if err != nil {
		t.Fatal(err)
	}

	for i, label := range []string{client.LabelSettled, client.LabelOpen, client.LabelSettled} {
		reply := got.List[i]
		wantCovered(t, reply.Answer, reply.Precision, shares[i])
		if reply.Precision.Label != label {
			t.Errorf("at %v: got %+v, want the label %s", shares[i], reply.Precision, label)
		}
	}
}

func statesDetachedError(t *testing.T, u *user) {
	detach := func(attest client.AttestMode, share float64) *client.Result {
		b := openWith(t, u, "sharebounded", client.OpenOptions{Attest: attest})
		sent, err := b.Submit(t.Context(), shareRequest(share))
		if err != nil {
			t.Fatal(err)
		}
		id, err := abi.ParseTaskID(sent.Task)
		if err != nil {
			t.Fatal(err)
		}
		r, err := b.Result(t.Context(), id)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}

	wantBorderline(t, detach(client.AttestNone, statedtest.Limit))
	if p := detach(client.AttestNone, 0.7).Precision; p.Label != "" {
		t.Errorf("an unchecked answer has %+v", p)
	}
	if p := detach(client.AttestWait, 0.7).Precision; p.Label != client.LabelSettled {
		t.Errorf("a verified answer has %+v", p)
	}
}

func verifiesWholeError(t *testing.T, u *user) {
	// A question that waits for its proof gives the client the setup.
	askShare(t, u.open(t, "sharesampled"), 0.7)

	b := openWith(t, u, "sharesampled", client.OpenOptions{Attest: client.AttestLater})
	r := askShare(t, b, statedtest.Limit)
	wantBorderline(t, r)

	v, err := u.Verify(t.Context(), export(t, u, r.Task, false))
	if err != nil {
		t.Fatal(err)
	}
	if v.Errors["y"] != r.Precision.Scores || !v.Sampled {
		t.Errorf("verify states %v and sampled %t, but ask stated %+v", v.Errors, v.Sampled, r.Precision)
	}
}

func saysSampled(t *testing.T, u *user) {
	r := askShare(t, u.open(t, "sharesampled"), 0.7)
	if p := r.Precision; !p.Sampled || p.Formula != client.FormulaSampled ||
		!strings.Contains(fmt.Sprint(r.Notices), "only sampled") {
		t.Errorf("got %+v and %q", p, r.Notices)
	}
}

func saysUnbounded(t *testing.T, u *user) {
	r := askShare(t, u.open(t, "sharebounded"), 0.99)
	if p := r.Precision; p.Numbers != nil || p.Label != client.LabelOpen ||
		!strings.Contains(fmt.Sprint(r.Notices), "no known bound") {
		t.Errorf("got %+v and %q", p, r.Notices)
	}

	hasty := openWith(t, u, "exact", client.OpenOptions{GuestTime: time.Millisecond})
	r = askShare(t, hasty, 0.7)
	if r.Precision.Label != client.LabelOpen || !strings.Contains(fmt.Sprint(r.Notices), "gas limit") {
		t.Errorf("without gas for the error run: got %+v and %q", r.Precision, r.Notices)
	}
}

func advisesRerunIfItHelps(t *testing.T, u *user) {
	b := u.open(t, "exact")
	far := askShare(t, b, 0.7)
	if far.Precision.Label != client.LabelSettled {
		t.Fatalf("got %+v and %q", far.Precision, far.Notices)
	}

	near := (statedtest.Limit + 0.9*far.Precision.Scores) / statedtest.Gain
	p := askShare(t, b, near).Precision
	if p.Label != client.LabelOpen || p.Borderline || !strings.Contains(p.LabelNotice(), "rerun") {
		t.Errorf("with a proof: got %+v and %q", p, p.LabelNotice())
	}

	b = openWith(t, u, "exact", client.OpenOptions{Attest: client.AttestRerun})
	if p := askShare(t, b, near).Precision; p.Label != client.LabelSettled {
		t.Errorf("after a rerun: got %+v", p)
	}
}
