package planning

import (
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

// kalmanFilter smooths a day of glucose values, with one way to write the step.
func kalmanFilter(step func(estimate, reading calc.Value, gain float64) calc.Value) planner {
	return nativePlanner(func(b *calc.Brain) {
		z := calc.Encrypt(b.Array("glucose", 288, 40, 400, "mg/dl"))

		estimate, variance := z.At(0), 25.0
		for i := 1; i < z.Len(); i++ {
			variance += 4
			gain := variance / (variance + 25)
			estimate = step(estimate, z.At(i), gain)
			variance *= 1 - gain
		}
		b.Answer("level", estimate.Decrypt(0.1), "mg/dl")
	})
}

func TestEqualFiltersBuildAlike(t *testing.T) {
	textbook := sure(kalmanFilter(func(e, z calc.Value, k float64) calc.Value {
		return e.Add(z.Sub(e).Mul(k))
	}).planBrain(t.Context(), Sources{}))

	rearranged := sure(kalmanFilter(func(e, z calc.Value, k float64) calc.Value {
		return e.Mul(1 - k).Add(z.Mul(k))
	}).planBrain(t.Context(), Sources{}))

	got, want := textbook.Accuracy[0].Error, rearranged.Accuracy[0].Error
	if math.Abs(got-want) > 0.01*want || textbook.trials[0].work != rearranged.trials[0].work {
		t.Errorf("the textbook's filter has %v, and the other %v", textbook.Accuracy, rearranged.Accuracy)
	}
}

func TestHeartbeatsAreShiftedWithoutAMatrix(t *testing.T) {
	b := sure(nativePlanner(func(b *calc.Brain) {
		x := calc.Encrypt(b.Array("rr", 600, 300, 2000, "ms"))
		differences := x.Slice(1, 600).Sub(x.Slice(0, 599))
		b.Answer("rmssd", differences.Square().Mean().Decrypt(100).Sqrt(), "ms")
	}).planBrain(t.Context(), Sources{}))

	if constants := len(b.Model) / 8; constants > 610 || b.Manifest.Params != "ckks-13" {
		t.Errorf("got %d constants and %v", constants, b.Accuracy)
	}
}

func TestSqueezingHalvesAFilter(t *testing.T) {
	const samples, taps = 1000, 31

	b := sure(nativePlanner(func(b *calc.Brain) {
		x := calc.Encrypt(b.Array("ecg", samples, -5, 5, "mV"))

		y := b.Constant(0)
		for k := range taps {
			hamming := 0.54 - 0.46*math.Cos(2*math.Pi*float64(k)/(taps-1))
			y = y.Add(x.Slice(k, samples-taps+1+k).Mul(hamming / 16.28))
		}
		b.Answer("filtered", y.Decrypt(0.001), "mV")
	}).planBrain(t.Context(), Sources{}))

	chosen := b.trials[0]
	options := squeeze.OptionsFor(chosen.manifest, nil)
	options.Without = squeeze.Passes()
	baseline := squeeze.Work(sure(squeeze.Preview(chosen.program, chosen.model, options)))

	if constants := len(b.Model) / 8; constants > samples+taps || 2*chosen.work > baseline {
		t.Errorf("got %d constants, and %d of the baseline's work %d", constants, chosen.work, baseline)
	}
}

func TestBetaOfAStockReachesItsAccuracy(t *testing.T) {
	slowtest.Only(t)

	b := sure(nativePlanner(func(b *calc.Brain) {
		x := calc.Encrypt(b.Array("market", 250, -0.1, 0.1, ""))
		y := calc.Encrypt(b.Array("stock", 250, -0.2, 0.2, ""))
		dx, dy := x.Sub(x.Mean()), y.Sub(y.Mean())
		variance := dx.Square().Mean().Require(0.00002, 0.002)
		b.Answer("beta", dx.Mul(dy).Mean().Div(variance).Decrypt(0.01), "")
	}).planBrain(t.Context(), Sources{}))

	if got := b.Accuracy[0]; got.Error > 0.01 {
		t.Errorf("got %v", got)
	}
}

func TestLongVectorsTakeTheSmallestSetThatFits(t *testing.T) {
	const length = 5000

	weights := make([]float64, length)
	for i := range weights {
		weights[i] = math.Sin(float64(i)) / 100
	}

	for want, formula := range map[string]func(x calc.Value) calc.Value{
		"ckks-13": func(x calc.Value) calc.Value { return x.Dot(weights) },
		"ckks-14": func(x calc.Value) calc.Value { return x.Square().Dot(weights) },
	} {
		b, err := nativePlanner(func(b *calc.Brain) {
			x := calc.Encrypt(b.Array("dosage", length, 0, 2, ""))
			b.Answer("score", formula(x).Decrypt(0.01), "")
		}).planBrain(t.Context(), Sources{})
		if err != nil {
			t.Fatal(want, err)
		}
		if b.Manifest.Params != want {
			t.Errorf("got %v, want %s", b.Accuracy, want)
		}
	}
}
