package gateway

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestBudgetPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, err := New(nil, Options{Budget: "10", BudgetPeriod: time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		unit, _ := parsePrice("1")
		wantLeft := func(want, when string) {
			t.Helper()
			if got := g.Budget().Left; got != want {
				t.Fatalf("%s: %s units are left, want %s", when, got, want)
			}
		}

		r, err := g.budget.reserve(unit, 6)
		if err := errors.Join(err, r.Take(2*unit)); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Hour - 1)
		wantLeft("4", "before the renewal")

		<-time.After(1)
		wantLeft("6", "with a reservation from the last period")

		r.Return(unit)
		if err := r.Take(5 * unit); err != nil {
			t.Fatal(err)
		}
		r.release()
		wantLeft("5", "after a late refund, and a payment beyond the reservation")
		if err := g.CheckBudget("1", 6); !errors.Is(err, ErrBudget) {
			t.Errorf("beyond the budget: %v", err)
		}

		<-time.After(150 * time.Minute)
		if err := g.budget.Take(10 * unit); err != nil {
			t.Fatal(err)
		}
		wantLeft("0", "after idle periods and a full payment")

		<-time.After(30 * time.Minute)
		wantLeft("10", "on the hour")
	})
}
