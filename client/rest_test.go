package client_test

import (
	"strings"
	"testing"
)

// TestRest: after it the key set is in the store alone, and questions are answered as before.
func TestRest(t *testing.T) {
	node := square(t)
	u := newUser(t, node.URL)
	brain := u.open(t, "square")
	for _, step := range []struct {
		what       string
		rest, lose bool
		stored     bool
	}{
		{what: "the first question", stored: true},
		{what: "the next", lose: true},
		{what: "after a rest", rest: true, stored: true},
		{what: "after a rest with the key set in the store", rest: true, stored: true},
	} {
		if step.lose {
			sets, err := u.store.List("keysets")
			if err != nil || len(sets) != 1 {
				t.Fatalf("key sets %s, %v", strings.Join(sets, " "), err)
			}
			if err := u.store.Remove(sets[0]); err != nil {
				t.Fatal(err)
			}
		}
		if step.rest {
			brain.Rest()
		}
		r, err := brain.Ask(t.Context(), []byte("text"))
		if err != nil {
			t.Fatalf("%s: %v", step.what, err)
		}
		sets := orPanic(u.store.List("keysets"))
		if r.Answer.Label != "yes" || (len(sets) > 0) != step.stored {
			t.Errorf("%s: %s, with the key sets %q", step.what, r.Answer.Label, sets)
		}
	}
}
