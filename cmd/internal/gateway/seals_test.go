package gateway_test

import (
	"net/http"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/internal/seal/list/listtest"
)

// terms returns those of a seal at 0.05 units, with a quota for the user.
func (r *rig) terms(quota uint64) publish.SealTerms {
	return publish.SealTerms{Price: "0.05", Allow: map[abi.Address]uint64{r.user.Address(): quota}}
}

func statuses(s *gateway.Screening) (list []client.ListStatus) {
	for _, a := range s.Answers {
		list = append(list, a.Status)
	}
	return list
}

func TestListsPayFromTheBudgetAndFailIfNotAsked(t *testing.T) {
	r := newRig(t)
	f, key := listtest.File(t, list.Options{}, list.Entry{Keys: []string{"acme"}})
	_, err := publish.New(r.admin).PublishList(t.Context(), f, f.Size(), key, r.terms(3))
	r.check(err)
	screen := func(g *gateway.Gateway, keys ...string) (*gateway.Screening, error) {
		b := gateway.Batch{Name: "watch"}
		for _, key := range keys {
			b.Keys = append(b.Keys, []string{key})
		}
		return g.Screen(t.Context(), b)
	}

	g := r.gateway(gateway.Options{Budget: "0.2"})
	_, err = screen(g, "a", "b", "c", "d", "e")
	wantCode(t, err, gateway.CodeBudget)
	_, err = screen(r.gateway(gateway.Options{Budget: "1", AllowanceOnly: true}), "a")
	wantCode(t, err, gateway.CodeAllowance)
	if n := r.writes.Load(); n != 0 {
		t.Errorf("refused calls sent %d vouchers", n)
	}

	s, err := screen(g, "acme", "", "other")
	want := []client.ListStatus{client.Listed, client.NotAsked, client.NotListed}
	if e := wantCode(t, err, gateway.CodeKeyNotAsked); !slices.Equal(statuses(s), want) ||
		s.NotAsked != 1 || e.Values["paid"] != "0.1" {
		t.Errorf("with an empty key: %v, %+v", statuses(s), e)
	}
	s, err = screen(g, "other", "acme")
	want = []client.ListStatus{client.NotListed, client.NotAsked}
	if e := wantCode(t, err, gateway.CodeKeyNotAsked); !slices.Equal(statuses(s), want) ||
		e.Kind != gateway.KindRefused || e.Values["reason"] != "quota_used_up" {
		t.Errorf("beyond the quota: %v, %+v", statuses(s), e)
	}
	r.wantSpent(g, "0.15")

	_, err = publish.New(r.admin).SetSeal(t.Context(), "watch", r.terms(4))
	r.check(err)
	q := gateway.Question{Name: "watch", Request: []byte(`{"key":"acme"}`)}
	if _, err := g.Ask(t.Context(), q); !gateway.IsList(err) {
		t.Errorf("asking a list as a Brain: %v", err)
	}
	if l, err := g.LookUp(t.Context(), q); err != nil || l.Answer.Label != "listed" {
		t.Errorf("after the quota was raised: %+v, %v", l, err)
	}
	q.Module = abi.SumDigest(nil).String()
	_, err = g.LookUp(t.Context(), q)
	wantCode(t, err, gateway.CodeModule)
}

func TestAnswersOfASealedBrainChangeNoCall(t *testing.T) {
	r := newRig(t)
	b := blindtest.New(t)
	terms := r.terms(4)
	terms.Name = "renamed"
	_, err := publish.New(r.admin).PublishSealedBrain(t.Context(), b.Module, b.Model, terms)
	r.check(err)
	g := r.gateway(gateway.Options{Budget: "1"})
	matches, err := g.Find(t.Context(), gateway.FindRequest{Words: "renamed"})
	if r.check(err); !matches[0].Sealed || matches[0].Task == "" || matches[0].Price != "0.05" {
		t.Errorf("found %+v", matches[0])
	}

	table := gateway.Table{
		Name: "renamed", Data: []byte("x\n0.5\n0.1\n1\n"), Options: client.RowOptions{Together: true},
	}
	sheet, err := g.Rows(t.Context(), table)
	if err != nil || len(sheet.Rows) != 3 || sheet.Rows[0].Proof.State != "member" {
		t.Fatalf("%+v, %v", sheet, err)
	}

	// A used-up quota ends the table, instead of refusing its rows one by one.
	sheet, err = g.Rows(t.Context(), table)
	if wantCode(t, err, client.ProblemNotAsked); len(sheet.Rows) != 1 || sheet.Refused != 0 {
		t.Errorf("beyond the quota: %+v", sheet)
	}
	r.wantSpent(g, "0.2")

	// The open Brain has the seal that this replaces.
	_, err = publish.New(r.admin).SetSeal(t.Context(), "renamed", r.terms(10))
	r.check(err)
	a, err := g.Ask(t.Context(), gateway.Question{Name: "renamed", Request: []byte(`{"x":1}`)})
	if err != nil || a.Answer.Label != "yes" {
		t.Errorf("after the quota was raised: %+v, %v", a, err)
	}

	// A member that returns no signed answer is paid for one row, and gets no other.
	runs := 0
	r.alterRun = func(resp *http.Response) {
		runs++
		r.check(resp.Body.Close())
		resp.Body, resp.ContentLength = http.NoBody, 0
		resp.Header.Del("Content-Encoding")
	}
	sheet, err = g.Rows(t.Context(), table)
	if e := wantCode(t, err, client.ProblemNotAsked); e.Kind != gateway.KindVerification ||
		len(sheet.Rows) != 0 || runs != 1 {
		t.Errorf("a lying member got %d questions: %+v, %v", runs, sheet, err)
	}
}
