package planning

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

func TestClientOnlyPartsAreRecorded(t *testing.T) {
	b := planned(t, func(b *calc.Brain) {
		basic := b.Public("plan", "basic", "full") == "basic"
		plain := b.Number("x", 5, 9, "")
		decrypted := calc.Encrypt(plain).Div(10).Decrypt(0.01)

		b.Answer("decrypted", decrypted, "")
		b.Answer("mixed", decrypted.Add(plain), "")
		b.Answer("chosen", calc.If(plain.IsAbove(6), decrypted, plain), "")
		b.Answer("larger", decrypted.Mul(10).Max(plain), "")

		b.Answer("plain", plain.Sqrt(), "")
		b.Answer("zero", decrypted.Mul(0).Add(plain), "")
		b.Answer("never", calc.If(b.Constant(0), decrypted, plain), "")
		b.Answer("sliced", calc.Join(decrypted, plain).At(1), "")
		b.Answer("cancelled", decrypted.Sub(decrypted).Add(plain), "")
		b.Answer("smaller", decrypted.Max(plain), "")

		fee := decrypted.Mul(10)
		if basic {
			fee = plain
		}
		b.Answer("fee", fee, "")
		b.Label(fee, "low", 7, "high")
	})

	texts, err := b.Texts(nil)
	if err != nil {
		t.Fatal(err)
	}

	always := []string{"plain", "zero", "never", "sliced", "cancelled", "smaller"}
	for plan, want := range map[string]about.ClientOnly{
		"full":  {Numbers: always},
		"basic": {Numbers: append(slices.Clone(always), "fee"), Label: true},
	} {
		got := texts.ClientOnlyFor(b.Manifest, abi.Args{{Name: "plan", Value: plan}})
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", plan, got, want)
		}
	}

	for _, pattern := range []string{
		`^client_only_test.go:26: the number "plain" depends on no decrypted value, .*between Encrypt`,
		`^client_only_test.go:38: the label depends on no decrypted value for plan=basic, `,
	} {
		if !slices.ContainsFunc(b.Warnings, regexp.MustCompile(pattern).MatchString) {
			t.Errorf("no warning matches %s", pattern)
		}
	}
	if len(b.Warnings) != len(always)+2 {
		t.Errorf("got the warnings %q", b.Warnings)
	}
}

func TestCoveredAnswerRecordsNothing(t *testing.T) {
	b, err := logistic(0.05).planBrain(t.Context(), Sources{})
	if err != nil {
		t.Fatal(err)
	}

	texts, err := b.Texts(nil)
	if err != nil || len(texts.ClientOnly) > 0 || len(b.Warnings) > 0 {
		t.Errorf("got %+v with the warnings %q: %v", texts, b.Warnings, err)
	}
}

func TestVectorWithAClientOnlyElementIsRecorded(t *testing.T) {
	b := planned(t, func(b *calc.Brain) {
		plain := b.Array("x", 2, 5, 9, "")
		decrypted := calc.Encrypt(plain).Decrypt(0.01)

		b.Answer("padded", calc.Join(b.Constant(0), decrypted), "")
		b.Answer("partly", calc.Join(decrypted, plain), "")
		b.Answer("plain", plain, "")
	})

	texts, err := b.Texts(nil)
	if err != nil {
		t.Fatal(err)
	}

	got := texts.ClientOnlyFor(b.Manifest, nil).Numbers
	if !slices.Equal(got, []string{"partly", "plain"}) ||
		!strings.Contains(b.Warnings[0], `element 2 of the vector "partly" depends on no decrypted`) {
		t.Errorf("got %q with the warnings %q", got, b.Warnings)
	}

	lengths := map[string]int{"padded": 3, "partly": 4, "plain": 2}
	if !reflect.DeepEqual(b.Manifest.Answer.Lengths, lengths) {
		t.Errorf("the manifest has the lengths %v", b.Manifest.Answer.Lengths)
	}
}
