//go:build !wasip1

package calc

import (
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

func (h *plainHost) Sum(a int64) int64 {
	var sum float64
	for _, v := range h.registers[a] {
		sum += v
	}
	return h.define([]float64{sum})
}

func (h *plainHost) Bound(int64, int32) int64 { return -1 }

// Diagonals follows the definition in the ABI.
func (h *plainHost) Diagonals(a, table int64, offsets []int64, blocks, _, length int32) int64 {
	x, weights := h.registers[a], h.registers[table]
	p, r := 1<<bits.Len(uint(len(x)-1)), 1<<bits.Len(uint(length-1))
	n := max(p, r)

	result := make([]float64, r)
	for k, offset := range offsets {
		for i := range n {
			if column := (i + int(offset)) % p; column < len(x) {
				result[i%r] += weights[k*int(blocks)+i/(n/int(blocks))] * x[column]
			}
		}
	}
	return h.define(result[:length])
}

// kalman is the filter of the textbooks, whose intervals grow with every step.
func kalman(z Value) Value {
	estimate, p := z.At(0), 25.0
	for i := 1; i < z.Len(); i++ {
		p += 4
		gain := p / (p + 25)
		estimate = estimate.Add(z.At(i).Sub(estimate).Mul(gain))
		p *= 1 - gain
	}
	return estimate
}

// holt has two states, which each depend on the other.
func holt(z Value) Value {
	level, trend := z.At(0), z.At(1).Sub(z.At(0))
	for i := 1; i < z.Len(); i++ {
		forecast := level.Add(trend)
		surprise := z.At(i).Sub(forecast)
		level = forecast.Add(surprise.Mul(0.3))
		trend = trend.Add(surprise.Mul(0.03))
	}
	return level.Add(trend)
}

func runningMean(z Value) Value {
	mean := z.At(0)
	for i := 1; i < z.Len(); i++ {
		mean = mean.Add(z.At(i).Sub(mean).Div(i + 1))
	}
	return mean
}

func randomSeries(random *rand.Rand, length int, low, high float64) []float64 {
	values := make([]float64, length)
	corners := random.IntN(2) == 0
	for i := range values {
		values[i] = low + (high-low)*random.Float64()
		if corners {
			values[i] = []float64{low, high}[random.IntN(2)]
		}
	}
	return values
}

// askRandomly compares the answer y with Exact, and returns its largest stated error.
func askRandomly(t *testing.T, p *planned, define func(*Brain), length int) (stated float64) {
	t.Helper()

	random := rand.New(rand.NewPCG(1, 2))
	for range 3 {
		request := Request{"z": randomSeries(random, length, 40, 400)}
		answer, errs, err := p.ask(t, request, 0)
		if err != nil {
			t.Fatal(err)
		}

		want, err := ExactWith(define, "", request)
		if err != nil {
			t.Fatal(err)
		}
		if off := math.Abs(answer.Numbers["y"] - want.Numbers["y"]); !(off <= errs.Numbers["y"]) {
			t.Errorf("got %v ± %v, want %v", answer.Numbers["y"], errs.Numbers["y"], want.Numbers["y"])
		}
		stated = max(stated, errs.Numbers["y"])
	}
	return stated
}

func TestRecursiveFiltersKeepTheirRangeInEveryPlace(t *testing.T) {
	places := map[string]func(z Value, filter func(Value) Value) Value{
		"before Encrypt": func(z Value, f func(Value) Value) Value { return Encrypt(f(z)).Decrypt(1) },
		"on the node":    func(z Value, f func(Value) Value) Value { return f(Encrypt(z)).Decrypt(1) },
		"after Decrypt":  func(z Value, f func(Value) Value) Value { return f(Encrypt(z).Decrypt(1)) },
	}
	filters := map[string]func(Value) Value{"kalman": kalman, "holt": holt, "mean": runningMean}

	for place, apply := range places {
		for name, filter := range filters {
			t.Run(name+" "+place, func(t *testing.T) {
				const length = 288
				define := func(b *Brain) { b.Answer("y", apply(b.Array("z", length, 40, 400, ""), filter), "") }

				p, err := Plan(define, nil)
				if err != nil {
					t.Fatal(err)
				}

				// An output is within 16, and the filters overshoot by less than their inputs' range.
				if unit := p.Outputs[0].Unit; unit > 360.0/16 {
					t.Errorf("the output has the unit %v", unit)
				}
				if stated := askRandomly(t, p, define, length); stated > 1e-6 {
					t.Errorf("the stated error is %v", stated)
				}
			})
		}
	}
}

func TestLongestFiltersKeepTheirRange(t *testing.T) {
	for name, filter := range map[string]func(Value) Value{"holt": holt, "mean": runningMean} {
		p, err := Plan(func(b *Brain) {
			b.Answer("y", Encrypt(filter(b.Array("z", 4096, 40, 400, ""))).Decrypt(1), "")
		}, nil)
		if err != nil {
			t.Fatal(name, err)
		}
		if unit := p.Outputs[0].Unit; unit > 360.0/16 {
			t.Errorf("%s has the unit %v", name, unit)
		}
	}
}

func movingAverage(x Value, taps int) Value {
	length := x.Len() - taps + 1
	y := x.Slice(0, length)
	for k := 1; k < taps; k++ {
		y = y.Add(x.Slice(k, k+length).Mul(1 / float64(k+1)))
	}
	return y
}

func TestStructureTakesFewConstants(t *testing.T) {
	const length = 4096

	for name, structure := range map[string]func(x Value) Value{
		"differences": func(x Value) Value { return x.Slice(1, length).Sub(x.Slice(0, length-1)) },
		"centred":     func(x Value) Value { return x.Sub(x.Mean()) },
		"baseline":    func(x Value) Value { return x.Sub(x.Slice(0, 100).Mean()) },
		"first":       func(x Value) Value { return x.Sub(x.At(0)) },
		"scaled":      func(x Value) Value { return x.Mul(x.Mean()) },
		"filter":      func(x Value) Value { return movingAverage(x, 31) },
		"window":      func(x Value) Value { return x.Slice(1000, 1300) },
		"swapped":     func(x Value) Value { return Join(x.Slice(3000, length), x.Slice(0, 3000)) },
		"repeated": func(x Value) Value {
			short := x.Slice(7, 107).Square()
			return Join(short, short, short)
		},
	} {
		t.Run(name, func(t *testing.T) {
			define := func(b *Brain) {
				y := structure(Encrypt(b.Array("z", length, 40, 400, "")))
				weights := randomSeries(rand.New(rand.NewPCG(3, 4)), y.Len(), 0, 1)
				b.Answer("y", y.Square().Dot(weights).Decrypt(1), "")
			}

			p, err := Plan(define, nil)
			if err != nil {
				t.Fatal(err)
			}
			if len(p.model) > 8*length {
				t.Errorf("the model has %d constants", len(p.model))
			}

			stated := askRandomly(t, p, define, length)
			if relative := stated / p.Outputs[0].Unit; relative > 1e-6 {
				t.Errorf("the stated error is %v of the output's unit", relative)
			}
		})
	}
}

// randomLinearMap applies steps that shift, repeat, centre and reuse parts of a vector.
func randomLinearMap(random *rand.Rand, x Value) Value {
	values := []Value{x}
	window := func(length int) Value {
		v := values[random.IntN(len(values))]
		for v.Len() < length {
			v = Join(v, v)
		}

		start := random.IntN(v.Len() - length + 1)
		return v.Slice(start, start+length).Mul(random.NormFloat64())
	}

	for range 1 + random.IntN(6) {
		length := 1 + random.IntN(150)
		v := window(length)
		switch random.IntN(4) {
		case 0:
			v = v.Sub(window(1 + random.IntN(150)).Mean())
		case 1:
			v = v.Add(window(length).Sub(v).Mul(randomSeries(random, length, -1, 1))).Add(100)
		case 2:
			v = Join(v.Div(3), window(1+random.IntN(100)))
		default:
			v = v.Sub(window(length)).Add(values[0].Mean())
		}
		values = append(values, v)
	}
	return values[len(values)-1]
}

// A linear value is largest where each input is at the end to which its weight points.
func TestRandomLinearMapsHaveTheirExactRange(t *testing.T) {
	for seed := range uint64(40) {
		length := 1 + int(seed*seed)%70
		mapped := func(x Value) Value { return randomLinearMap(rand.New(rand.NewPCG(seed, 5)), x) }

		var y Value
		f := tracer(described(func(b *Brain) {
			y = mapped(b.Array("z", length, 40, 400, ""))
			b.Answer("y", Encrypt(y).Sum().Decrypt(1), "")
		}))(guest.Source{})
		got := f.Ranges().At(y.node, y.Len()-1)

		at := func(z []float64) float64 {
			answer, err := ExactWith(func(b *Brain) {
				y := mapped(b.Array("z", length, 40, 400, ""))
				b.Answer("y", Encrypt(y.At(y.Len()-1)).Decrypt(1), "")
			}, "", Request{"z": z})
			if err != nil {
				t.Fatal(err)
			}
			return answer.Numbers["y"]
		}

		lowest, highest := extremeInputs(length, at)
		low, high := at(lowest), at(highest)
		if got.Low > low || got.High < high || (got.High-high)+(low-got.Low) > 1e-7 {
			t.Errorf("map %d has the range %v, want %v to %v", seed, got, low, high)
		}
	}
}

func extremeInputs(length int, linear func([]float64) float64) (lowest, highest []float64) {
	z := make([]float64, length)
	for i := range z {
		z[i] = 40
	}
	base := linear(z)

	for i := range z {
		z[i] = 400
		ends := []float64{40, 400}
		if linear(z) < base {
			ends = []float64{400, 40}
		}

		z[i] = 40
		lowest, highest = append(lowest, ends[0]), append(highest, ends[1])
	}
	return lowest, highest
}

func TestRandomLinearMapsStayWithinTheirError(t *testing.T) {
	var banded int
	for seed := range uint64(60) {
		length := 1 + int(seed*seed)%300
		define := func(b *Brain) {
			random := rand.New(rand.NewPCG(seed, 6))
			y := randomLinearMap(random, Encrypt(b.Array("z", length, 40, 400, "")))
			b.Answer("y", y.Decrypt(1).Dot(randomSeries(random, y.Len(), -1, 1)), "")
		}

		p, err := Plan(define, guest.Entries{"boost": strconv.Itoa(int(seed % 2))})
		if err != nil {
			t.Fatalf("map %d: %v", seed, err)
		}
		if stated := askRandomly(t, p, define, length); stated > 1e-3 {
			t.Errorf("map %d states the error %v", seed, stated)
		}
		if strings.Contains(p.response["report"], "diagonals") {
			banded++
		}
	}

	if banded < 10 {
		t.Errorf("only %d maps have diagonals", banded)
	}
}

// The floats of the formula lose x, which the node's matrix keeps.
func TestCancellingCountsTheRoundingOfFloats(t *testing.T) {
	define := func(b *Brain) {
		x := Encrypt(b.Array("z", 1, 40, 400, ""))
		large := x.Add(1e15)
		b.Answer("y", large.Sub(1e15).Add(large.Sub(large)).Decrypt(100), "")
	}

	p, err := Plan(define, nil)
	if err != nil {
		t.Fatal(err)
	}
	askRandomly(t, p, define, 1)
}

func TestDecryptedElementsAreUnrelated(t *testing.T) {
	_, err := Plan(func(b *Brain) {
		x := Encrypt(b.Number("x", 0, 1, ""))
		pair := Join(x.Add(1e-6), x).Decrypt(0.1)
		b.Answer("y", pair.At(0).Sub(pair.At(1)).Log(), "")
	}, nil)
	if err == nil || !strings.Contains(err.Error(), "must be above 0") {
		t.Errorf("got %v", err)
	}
}

func TestSampledRelationEndsAtEncrypt(t *testing.T) {
	_, err := Plan(func(b *Brain) {
		x := b.Number("x", 0, 10, "")
		shifted := Encrypt(x.Map(math.Tanh).Add(1).Add(x))
		b.Answer("y", shifted.Sub(Encrypt(x)).Log().Decrypt(1), "")
	}, nil)
	if err == nil || !strings.Contains(err.Error(), "must be above 0") {
		t.Errorf("got %v", err)
	}
}

func TestExplodingRangeNamesItsLine(t *testing.T) {
	var line string
	_, err := Plan(func(b *Brain) {
		z := b.Array("z", 200, 0, 1, "")
		estimate := z.At(0)
		for i := 1; i < z.Len(); i++ {
			gain := z.At(i).Mul(0.5)
			estimate = estimate.Add(z.At(i).Sub(estimate).Mul(gain))
			line = estimate.node.Site.String()
		}
		b.Answer("y", Encrypt(estimate.Add(1).Log()).Decrypt(1), "")
	}, nil)
	if err == nil || !strings.Contains(err.Error(), " digits at "+line+", and reaches -") {
		t.Errorf("got %v, want the line %s", err, line)
	}
}

func TestSecretFilterHasAConstantForEachPosition(t *testing.T) {
	define := func(b *Brain) {
		x := Encrypt(b.Array("z", 200, 40, 400, ""))
		tap := b.SecretTable("t", -1, 1).Row("tap")
		b.Answer("y", x.Slice(1, 200).Add(x.Slice(0, 199)).Mul(tap).Square().Sum().Decrypt(1), "")
	}

	p, err := Plan(define, guest.Entries{"table:t": "name,x\ntap,0.5"})
	if err != nil {
		t.Fatal(err)
	}
	if report := p.response["report"]; !strings.Contains(report, `"count":512,"offsets":[0,1]`) {
		t.Errorf("got %s", report)
	}
}

func TestRoundingBeyondADomainIsNoMistake(t *testing.T) {
	p, err := Plan(func(b *Brain) {
		z := b.Array("z", 250, -1, 1, "")
		squares := Encrypt(z).Square()

		variance := squares.At(0)
		for i := 1; i < z.Len(); i++ {
			variance = variance.Add(squares.At(i).Sub(variance).Mul(0.06))
		}
		b.Answer("volatility", variance.Decrypt(1).Sqrt(), "")

		direction := b.Constant(slices.Repeat([]float64{1}, 250)...).Normalize()
		b.Answer("angle", Encrypt(z.Normalize()).Dot(direction).Decrypt(1).Acos(), "")
	}, nil)
	if err != nil {
		t.Fatal(err)
	}

	request := Request{"z": slices.Repeat([]float64{-0.3}, 250)}
	checkAnswer(t, p, request, 1e-4, map[string]float64{"volatility": 0.3, "angle": math.Pi})
}

func TestLoopOverElementsSharesOneProduct(t *testing.T) {
	define := func(b *Brain) {
		z := Encrypt(b.Array("z", 250, 40, 400, ""))

		variance := z.At(0).Square()
		for i := 1; i < z.Len(); i++ {
			variance = variance.Mul(0.94).Add(z.At(i).Sub(100).Mul(z.At(i)).Mul(0.06))
		}
		b.Answer("y", variance.Add(z.At(3).Mul(z.At(4))).Decrypt(1), "")
	}

	p, err := Plan(define, nil)
	if err != nil {
		t.Fatal(err)
	}
	if products := strings.Count(p.response["report"], `"mul"`); products != 2 {
		t.Errorf("got %d products", products)
	}
	if stated := askRandomly(t, p, define, 250); stated > 1e-4 {
		t.Errorf("the stated error is %v", stated)
	}
}

func TestSmallStepBeyondADomainIsAMistake(t *testing.T) {
	_, err := Plan(func(b *Brain) {
		b.Answer("y", Encrypt(b.Number("x", 0, 1e10, "").Sub(5).Sqrt()).Decrypt(1), "")
	}, nil)
	if err == nil || !strings.Contains(err.Error(), "must not be negative") {
		t.Errorf("got %v", err)
	}
}

func TestSpikeOfAMapIsNotMovedIntoADomain(t *testing.T) {
	spike := func(v float64) float64 { return map[bool]float64{false: v, true: -1}[v == 0.12345] }

	_, err := ExactWith(func(b *Brain) {
		root := b.Number("x", 0, 1, "").Map(spike).Mul(2).Sqrt()
		b.Answer("y", Encrypt(root).Decrypt(1), "")
	}, "", Request{"x": 0.12345})
	if err == nil {
		t.Error("the root of -2 has an answer")
	}
}
