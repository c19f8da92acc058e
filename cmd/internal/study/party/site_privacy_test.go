package party

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// openPrivate opens a study of 66 tables at epsilon 1.
func (r *rig) openPrivate(t *testing.T, sites ...*Session) *trial {
	t.Helper()
	x := r.draftTrial(t, sites...)
	head, _, _ := bytes.Cut(x.file, []byte(`"columns"`))
	head = bytes.Replace(head, []byte(`"study": 1`), []byte(`"study": 3, "epsilon": 1`), 1)
	x.file = fmt.Appendf(head, `"columns": [{"name": "age", "cuts": [1, 2, 3, 4, 5, 6, 7]},
		{"name": "ill", "values": ["no", "yes"]}], "analyses": [%s]}`,
		strings.Repeat(`{"count": ["age", "ill"]},`, 65)+`{"count": "ill"}`)
	x.reopen()
	return x
}

func (x *trial) visitPrivately(s *Session) error {
	return x.joinWith(s, patients(siteRows), JoinOptions{Names: x.names, OneRowPerPerson: true}, false)
}

// spent returns a site's total epsilon, with this study.
func (x *trial) spent(s *Session) float64 {
	x.t.Helper()
	c, err := x.prepare(s, patients(siteRows), JoinOptions{})
	must(x.t, err)
	return c.Spending().Total
}

// testKilledPrivateSite kills sites around the write and the call that have their noise.
func (r *rig) testKilledPrivateSite(t *testing.T) {
	for first := slowtest.Or(10, 0); first < slowtest.Or(14, 20); first += 3 {
		x := r.openPrivate(t)
		var machines []*machine
		for i, s := range x.sites {
			machines = append(machines, r.machine(t, homeOf(s), first+i))
		}
		for _, i := range []int{0, 1, 2, 0, 1, 0, 2} {
			must(t, machines[i].run(x.visitPrivately))
		}

		for i, m := range machines {
			m.expectOneOfEach()
			if spent := x.spent(x.sites[i]); math.Abs(spent-1) > 1e-3 {
				t.Errorf("a site that was killed at moment %d has spent %v", first+i, spent)
			}
		}
		x.expectNoise()
	}
}

// expectNoise checks the variance of the result's 1,560 empty cells, whose standard error is 3.6 %.
func (x *trial) expectNoise() {
	x.t.Helper()
	file, err := x.admin.Result(x.t.Context(), x.ref)
	must(x.t, err)
	report, _, err := Report("result", file)
	must(x.t, err)

	var squares, cells float64
	for _, a := range report.Results.Analyses[:65] {
		for _, cell := range a.Cells {
			if cell.Values[0] != ">=7" {
				squares += float64(cell.Count * cell.Count)
				cells++
			}
		}
	}
	if ratio := squares / cells / (3 * 1355); math.Abs(ratio-1) > 0.25 {
		x.t.Errorf("the noise has %.2f times the variance of three sites", ratio)
	}
}

func (r *rig) testPrivacyBudget(t *testing.T) {
	first := r.openPrivate(t)
	sites := first.sites
	expectError(t, first.visit(sites[0]), ErrPerson, "--one-row-per-person")

	// A share makes the charge final, also if the study then ends.
	for _, i := range []int{0, 1, 2, 1, 0} {
		must(t, first.visitPrivately(sites[i]))
	}
	must(t, sites[1].Leave(t.Context(), first.find(sites[1])))

	var last *trial
	for range 10 {
		last = r.openPrivate(t, sites...)
		must(t, last.visitPrivately(sites[0]))
	}

	// Two studies compete for the twelfth place, and both have seen that it is free.
	rivals := []*trial{r.openPrivate(t, sites...), r.openPrivate(t, sites...)}
	options := JoinOptions{Names: first.names, OneRowPerPerson: true, Again: true}
	errs := make([]error, len(rivals))
	var joins []func()
	for i, x := range rivals {
		c, err := x.prepare(sites[0], patients(siteRows), options)
		must(t, errors.Join(err, c.Err()))
		joins = append(joins, func() { errs[i] = sites[0].Join(t.Context(), c, false) })
	}
	var group sync.WaitGroup
	for _, join := range joins {
		group.Go(join)
	}
	group.Wait()

	refused := 0
	if errs[0] == nil {
		refused = 1
	}
	must(t, errs[1-refused])
	expectError(t, errs[refused], ErrBudget, "total epsilon of 4.04", "--privacy-budget")

	// Erasing a key without a share returns its part of the budget.
	must(t, sites[0].Leave(t.Context(), last.find(sites[0])))
	must(t, rivals[refused].visitPrivately(sites[0]))
}

func (r *rig) testMixedStudies(t *testing.T) {
	private := r.openPrivate(t)
	exact := r.openTrial(t, private.sites...)

	expectError(t, exact.visitPrivately(private.sites[0]), ErrExact, "no noise")
	exact.expectNothingSent()

	must(t, private.visitPrivately(private.sites[0]))
	expectError(t, exact.visit(private.sites[0]), ErrOverlap, "That study was private", "--again")

	must(t, exact.visit(private.sites[1]))
	expectError(t, private.visitPrivately(private.sites[1]), ErrOverlap, "That study was exact")
}

// testGrownPrivateTable checks that a stop does not tell the others of a new row.
func (r *rig) testGrownPrivateTable(t *testing.T) {
	x := r.openPrivate(t)
	for _, i := range []int{0, 1, 2, 1, 0} {
		must(t, x.visitPrivately(x.sites[i]))
	}

	options := JoinOptions{Names: x.names, OneRowPerPerson: true}
	must(t, x.joinWith(x.sites[1], patients(siteRows+1), options, false))
	if !x.find(x.sites[1]).Shared(x.sites[1].Client.Address()) {
		t.Error("the site has not given its share")
	}
}

func TestPaddedTime(t *testing.T) {
	t.Parallel()
	for elapsed, want := range map[time.Duration]time.Duration{
		0: 2 * time.Second, 1999 * time.Millisecond: 2 * time.Second, 5 * time.Second: 8 * time.Second,
	} {
		if got := paddedTime(elapsed); got != want {
			t.Errorf("%v is padded to %v, want %v", elapsed, got, want)
		}
	}
}
