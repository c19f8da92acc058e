//go:build !wasip1

package calc_test

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

// A scene holds the values that the mistakes are made with.
type scene struct {
	*calc.Brain

	// plain is a number from -1 to 1 on the client, and x is the same on the node. pair and triple
	// are encrypted vectors.
	plain, x, pair, triple calc.Value
	colour                 calc.Category
}

// line returns the place of its caller, as a mistake names it.
func line() string {
	_, file, number, _ := runtime.Caller(1)
	return fmt.Sprintf("%s:%d: ", filepath.Base(file), number)
}

func TestMistakesNameTheAuthorsLine(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("t.csv", []byte("name,a\nred,1\nblue,2\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		line string
		make func(s scene)
		want string
	}{
		{line(), func(s scene) { s.Constant(1).Div(s.x).Require(1, 2) }, "divisor can be -1 to 1"},
		{line(), func(s scene) { s.x.Log().Require(1, 2) }, "must be above 0"},
		{line(), func(s scene) { s.x.Sqrt().Require(0, 1) }, "must not be negative"},
		{line(), func(s scene) { s.x.Mul(2).Asin().Require(0, 1) }, "Clamp(-1, 1).Asin()"},
		{line(), func(s scene) { s.x.Add(1).Acos().Require(0, 1) }, "Acos can be 0 to 2, but"},
		{line(), func(s scene) { s.x.Abs().NormalQuantile().Require(0, 1) }, "1e-300 and below 1"},
		{line(), func(s scene) { s.plain.Pow(0.5).Require(0, 1) }, "not all these powers"},
		{line(), func(s scene) { s.x.Mul(1000).Exp().Require(0, 1) }, "largest 64-bit float"},
		{line(), func(s scene) { s.x.Map(math.Log).Require(0, 1) }, "not finite"},
		{line(), func(s scene) { s.x.Require(2, 3) }, "never between 2 and 3"},
		{line(), func(s scene) { calc.If(s.plain, 1, 2).Require(0, 3) }, "from 0 to 1"},

		{line(), func(s scene) { s.x.Add(s.plain) }, "still on the client"},
		{line(), func(s scene) { s.x.Decrypt(1).Add(s.x) }, "already decrypted"},
		{line(), func(s scene) { calc.Encrypt(s.x) }, "already encrypted"},
		{line(), func(s scene) { calc.Encrypt(s.x.Decrypt(1)) }, "encrypted again"},
		{line(), func(s scene) { calc.Encrypt(s.Constant(1)) }, "does not depend on the request"},
		{line(), func(s scene) { s.plain.Decrypt(1) }, "not encrypted"},
		{line(), func(s scene) { s.x.Decrypt(0) }, "maxError is 0"},
		{line(), func(s scene) { s.x.IsBelow(0) }, "SmoothAbove"},
		{line(), func(s scene) { s.pair.Normalize() }, "call Normalize before Encrypt"},
		{line(), func(s scene) { s.pair.Decrypt(1).Normalize() }, "or divide by"},
		{line(), func(s scene) { s.Constant(0, 0).Normalize().Require(0, 1) }, "only zeros"},
		{line(), func(s scene) { s.plain.Mul(0).Normalize().Require(0, 1) }, "only zeros"},
		{line(), func(s scene) { s.x.Ceil() }, "cannot round"},
		{line(), func(s scene) { s.Answer("x", s.x, "") }, "still encrypted"},
		{line(), func(s scene) { s.colour.Pick(s.x, 1) }, "Encrypt on the category"},

		{line(), func(s scene) { s.pair.Add(s.triple) }, "2 and 3 elements"},
		{line(), func(s scene) { s.pair.Dot(2) }, "2 and 1 elements"},
		{line(), func(s scene) { s.pair.At(2) }, "from 0 to 1"},
		{line(), func(s scene) { s.pair.Slice(1, 1) }, "no slice"},
		{line(), func(s scene) { s.colour.Pick(1, 2, 3) }, "one for each of red, blue"},
		{line(), func(s scene) { s.LabelLargest(s.plain, []string{"a", "b"}) }, "1 elements instead"},

		{line(), func(s scene) { s.x.Add("1") }, "an operand must be"},
		{line(), func(s scene) { s.x.Add(calc.Value{}) }, "never set"},
		{line(), func(s scene) { s.x.Add(math.NaN()) }, "finite numbers"},
		{line(), func(s scene) { s.x.Min(4) }, "never used"},
		{line(), func(s scene) { s.x.Decrypt(1) }, "does not use this decrypted value"},
		{line(), func(s scene) { s.Boolean("idle") }, `does not depend on "idle"`},
		{line(), func(s scene) { s.Boolean("plain") }, "already declared"},
		{line(), func(s scene) { s.Number("n", 2, 1, "") }, "smaller one first"},
		{line(), func(s scene) { s.Default("plain", 2) }, "plain is 2, outside -1 to 1"},
		{line(), func(s scene) { s.Has("plain") }, "call b.Default"},
		{line(), func(s scene) { s.Label(s.plain, "a", 2, "b", 1, "c") }, "not above the one before"},
		{line(), func(s scene) { s.Answer("label", s.plain, "") }, "is taken"},
		{line(), func(s scene) { s.Boolean(s.Public("p", "a", "b")) }, "outside the branch"},

		{line(), func(s scene) { s.Table("none.csv") }, "none.csv"},
		{line(), func(s scene) { s.Table("t.csv").Row("green") }, `no row "green"`},
		{line(), func(s scene) { s.Table("t.csv").Lookup(s.Category("c", "red")) }, `row "blue"`},
		{line(), func(s scene) { s.SecretTable("t.csv", 0, 2) }, "does not depend on t.csv"},
		{line(), func(s scene) { s.Public("p", " a") }, "without spaces around it"},
		{line(), func(s scene) { s.SecretTable("t.csv", 0, 1) }, "outside 0 to 1"},
		{line(), func(s scene) { s.plain.Add(s.SecretTable("t.csv", 0, 2).Row("red")) }, "secret table"},
		{line(), func(s scene) { s.x.Add(s.SecretTable("t.csv", 0, 2).Row("red")).Require(0, 1) }, "0 to 2"},
		{line(), func(s scene) { s.SecretTable("t.csv", 0, 2); s.Public("p", "a") }, "public field"},
	} {
		_, err := calc.Exact(func(b *calc.Brain) { play(b, c.make) }, nil)
		if text := fmt.Sprint(err); !strings.HasPrefix(text, c.line) || !strings.Contains(text, c.want) {
			t.Errorf("got %v, want %s…%s", err, c.line, c.want)
		}
	}
}

// play makes a mistake in a Brain that is otherwise correct.
func play(b *calc.Brain, mistake func(scene)) {
	b.Describe(calc.About{Name: "test", Version: "1", IntendedUse: "A test."})

	s := scene{Brain: b, plain: b.Number("plain", -1, 1, "")}
	s.colour = b.Category("colour", "red", "blue")
	s.x = calc.Encrypt(s.plain)
	s.pair = calc.Join(s.x, s.x)
	s.triple = calc.Join(s.pair, s.x)
	mistake(s)

	sum := s.triple.Sum().Decrypt(1)
	b.Answer("sum", sum.Add(s.colour.Is("red")), "")
}
