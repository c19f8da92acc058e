//go:build !wasip1

package calc

import (
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

// Package formulatest imports this one, so its users are outside, and need these helpers.

func described(define func(*Brain)) func(*Brain) {
	return func(b *Brain) {
		describe(b)
		define(b)
	}
}

// Plan is [plan] for a function that does not describe its Brain.
func Plan(define func(*Brain), entries guest.Entries) (*planned, error) {
	return plan(described(define), entries)
}

// ExactWith is [Exact] for such a function, with the text of its table.
func ExactWith(define func(*Brain), table string, request Request) (Answer, error) {
	source := guest.Source{Table: func(string) string { return table }}
	return request.answer(tracer(described(define))(source))
}

// Rounding is [rounding].
func Rounding() guest.Entries { return rounding() }

// Ask is [planned.ask].
func (p *planned) Ask(t *testing.T, request Request, noise float64) (answer, errs Answer, _ error) {
	t.Helper()
	return p.ask(t, request, noise)
}
