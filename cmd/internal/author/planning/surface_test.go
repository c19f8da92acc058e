package planning

import (
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

// annuity is the monthly payment for a mortgage, and its share of an income. The payment lies from
// 130 to 21,250.
func annuity(b *calc.Brain) {
	principal := calc.Encrypt(b.Number("principal", 50000, 1000000, "EUR"))
	r := calc.Encrypt(b.Number("rate", 0.5, 10, "%")).Div(1200)
	n := calc.Encrypt(b.Number("years", 5, 35, "")).Mul(12)
	income := calc.Encrypt(b.Number("income", 1500, 20000, "EUR"))

	payment := principal.Mul(r).Div(r.Add(1).Pow(n.Neg()).Neg().Add(1))
	b.Answer("share", payment.Div(income).Decrypt(0.005), "")
	b.Answer("payment", payment.Decrypt(1), "EUR")
}

func TestAnnuityIsProvenToTheEuro(t *testing.T) {
	p := nativePlanner(annuity)
	d := sure(p.describe(t.Context(), nil))
	c := sure(p.plan(t.Context(), d, 0, layout{Degrees: []int{5, 15, 15}, Gain: 4}, false))

	trial := sure(c.price(d, "ckks-15"))
	if err := trial.judge(false); err != nil || !trial.passes() {
		t.Errorf("got %v: %v", trial.accuracy(), err)
	}
}

func TestSearchFindsTheAnnuity(t *testing.T) {
	slowtest.Only(t)

	if b := planned(t, annuity); isLastResort(b.Manifest.Params) {
		t.Errorf("got %v", b.Accuracy)
	}
}
