//go:build !wasip1

package calc

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

// rounding returns the entries of a build that lets the module round its first output.
func rounding() guest.Entries { return guest.Entries{"rounded:0:y0": "1"} }

func score(b *Brain) {
	describe(b)
	falls := b.Number("falls", 0, 6, "")
	b.Whole("falls")

	points := Encrypt(b.Boolean("fever"), falls).Dot([]int{2, 1}).Decrypt(0.01)
	b.Answer("points", points, "")
	b.Answer("floor", points.Floor(), "")
	b.Answer("high", points.IsAtLeast(3), "")
	b.Label(points, "wait", 3, "admit")
}

func TestScoreAtItsLimitIsSettled(t *testing.T) {
	p, err := plan(score, rounding())
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		noise, points, stated float64
		settled               string
	}{
		{1e-5, 3, 0, "admit"},
		{-1e-5, 3, 0, "admit"},
		{-0.24, 3, 0, "admit"},
		// A task whose error reaches a half must not claim to be exact, whatever the build found.
		{-0.6, 2, 1, ""},
	} {
		answer, errs, err := p.ask(t, Request{"fever": true, "falls": 1.0}, c.noise/p.Outputs[0].Unit)
		if err != nil {
			t.Fatal(err)
		}

		for _, name := range []string{"points", "floor"} {
			if answer.Numbers[name] != c.points || errs.Numbers[name] != c.stated {
				t.Errorf("noise %v: got %v ± %v", c.noise, answer, errs)
			}
		}
		if errs.Label != c.settled || errs.Numbers["high"] != c.stated {
			t.Errorf("noise %v: got %v ± %v", c.noise, answer, errs)
		}
	}
}

func TestWholeFieldRefusesAFraction(t *testing.T) {
	const want = "falls is 2.5, but must be a whole number"
	request := Request{"fever": true, "falls": 2.5}

	if _, err := Exact(score, request); fmt.Sprint(err) != want {
		t.Errorf("Exact: got %v", err)
	}

	// The module refuses it too, because older clients do not.
	p, err := plan(score, rounding())
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := p.ask(t, request, 0); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("the module: got %v", err)
	}
}

func TestInvalidDeclarationsOfNumbers(t *testing.T) {
	for want, declare := range map[string]func(b *Brain){
		"is not a number or an array": func(b *Brain) { b.Boolean("y"); b.Whole("y") },
		"give it whole ends":          func(b *Brain) { b.Number("y", 0, 1.5, ""); b.Whole("y") },
		"has a fraction":              func(b *Brain) { b.Default("x", 0.5); b.Whole("x") },
		"must be a whole number":      func(b *Brain) { b.Whole("x"); b.Default("x", 0.5) },
		"x must be a number":          func(b *Brain) { b.Default("x", true) },
	} {
		_, err := Exact(func(b *Brain) {
			b.Number("x", 0, 10, "")
			declare(b)
		}, nil)
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// operands has a whole number, a fraction and a category on the client, and two tables.
type operands struct {
	*Brain

	n, x           Value
	colour         Category
	public, secret Table
}

func TestWhatIsWhole(t *testing.T) {
	type o = operands
	for i, c := range []struct {
		whole bool
		value func(s o) Value
	}{
		{true, func(s o) Value { return s.n.Mul(s.n.Sub(3)).Neg().Pow(3) }},
		{true, func(s o) Value { return s.n.Abs().Clamp(1, 3).Max(s.Has("n")) }},
		{true, func(s o) Value { return s.x.Round().Add(s.x.Floor()).Add(s.x.Ceil()) }},
		{true, func(s o) Value { return If(s.x.IsAbove(1.5), s.n, 7) }},
		{true, func(s o) Value { return s.colour.Pick(2, s.n).Add(s.colour.Is("red")) }},
		{true, func(s o) Value { return s.public.Lookup(s.colour).At(0) }},
		{true, func(s o) Value { return Join(s.x, s.n).Dot([]int{0, 2}) }},
		{true, func(s o) Value { return Join(s.x, s.n, s.n).Slice(1, 3).Largest().Require(0.5, 3.5) }},
		{true, func(s o) Value { return Encrypt(s.n).Dot(s.secret.Row("red").At(0).Round()) }},

		{false, func(s o) Value { return s.x }},
		{false, func(s o) Value { return s.n.Div(2) }},
		{false, func(s o) Value { return s.n.Clamp(0.5, 3) }},
		{false, func(s o) Value { return s.n.Add(6).Pow(-1) }},
		{false, func(s o) Value { return s.n.Map(math.Floor) }},
		{false, func(s o) Value { return s.n.Add(1 << 50) }},
		{false, func(s o) Value { return If(s.x.Div(5), 1, 2) }},
		{false, func(s o) Value { return s.colour.Pick(2, 0.5) }},
		{false, func(s o) Value { return s.public.Lookup(s.colour).At(1) }},
		{false, func(s o) Value { return Join(s.x, s.n).Sum() }},
		// Its numbers are whole, but the module must not show that.
		{false, func(s o) Value { return Encrypt(s.n).Dot(s.secret.Row("red").At(0)) }},
	} {
		var value Value
		f := tracer(func(b *Brain) {
			describe(b)
			s := o{Brain: b, n: b.Number("n", -5, 5, ""), x: b.Number("x", 0, 5, "")}
			b.Whole("n")
			b.Default("n", 0)
			s.colour = b.Category("colour", "red", "blue")
			s.public, s.secret = b.Table("public"), b.SecretTable("secret", -9, 9)

			value = c.value(s)
			b.Answer("y", Encrypt(s.x).Decrypt(1), "")
		})(guest.Source{Table: func(string) string { return "name,a,b\nred,1,2\nblue,3,4.5" }})

		if got := f.Whole(f.Ranges())[value.node.ID][0]; got != c.whole {
			t.Errorf("value %d is whole: %t", i, got)
		}
	}
}

func TestFirstOfEqualWholeNumbersIsSettled(t *testing.T) {
	for want, label := range map[string]func(*Brain, Value, []string){
		"b": (*Brain).LabelLargest, "a": (*Brain).LabelSmallest,
	} {
		p, err := plan(func(b *Brain) {
			describe(b)
			votes := b.Array("votes", 4, 0, 9, "")
			b.Whole("votes")
			label(b, Encrypt(votes).Mul(2).Decrypt(0.1), []string{"a", "b", "c", "d"})
		}, rounding())
		if err != nil {
			t.Fatal(err)
		}

		answer, errs, err := p.ask(t, Request{"votes": []float64{1, 7, 7, 1}}, 1e-4)
		if err != nil || answer.Label != want || errs.Label != want {
			t.Errorf("got %q, settled as %q, want %q: %v", answer.Label, errs.Label, want, err)
		}
	}
}
