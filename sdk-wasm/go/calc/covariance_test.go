//go:build !wasip1

package calc

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

// welford returns the covariance of two series in one pass, unlike the formulas that are tested.
func welford(x, y []float64) float64 {
	var meanX, meanY, sum float64
	for i := range x {
		step := x[i] - meanX
		meanX += step / float64(i+1)
		meanY += (y[i] - meanY) / float64(i+1)
		sum += step * (y[i] - meanY)
	}
	return sum / float64(len(x))
}

func centre(x Value) Value { return x.Sub(x.Mean()) }

func TestCovarianceNeedsNoCentredVector(t *testing.T) {
	const length = 100
	random := rand.New(rand.NewPCG(7, 8))

	for _, low := range []float64{-1, 0.3, 1000} {
		for _, boost := range []string{"0", "1"} {
			p, err := Plan(func(b *Brain) {
				x := Encrypt(b.Array("x", length, low, low+2, ""))
				y := Encrypt(b.Array("y", length, 0, 6, ""))
				b.Answer("variance", centre(x).Square().Mean().Decrypt(1), "")
				b.Answer("covariance", centre(x).Mul(centre(y)).Mean().Decrypt(1), "")
				b.Answer("half", y.Dot(centre(x)).Div(length).Decrypt(1), "")
			}, guest.Entries{"boost": boost})
			if err != nil {
				t.Fatal(err)
			}

			if strings.Contains(p.response["report"], "matvec") {
				t.Errorf("a mean is repeated in %s", p.response["report"])
			}
			if width := 2 * p.Outputs[1].Bound * p.Outputs[1].Unit; width > 6.1 {
				t.Errorf("the covariance has a range of %v, and is within 3 of 0", width)
			}

			for range 10 {
				x, y := randomSeries(random, length, low, low+2), randomSeries(random, length, 0, 6)
				checkAnswer(t, p, Request{"x": x, "y": y}, 1e-6, map[string]float64{
					"variance": welford(x, x), "covariance": welford(x, y), "half": welford(x, y),
				})
			}

			// Half of the values at each end give the largest variance.
			x := slices.Repeat([]float64{low, low + 2}, length/2)
			y := slices.Repeat([]float64{6, 0}, length/2)
			checkAnswer(t, p, Request{"x": x, "y": y}, 1e-6, map[string]float64{
				"variance": 1, "covariance": -3, "half": -3,
			})
		}
	}
}

func checkAnswer(
	t *testing.T, p *planned, request Request, limit float64, want map[string]float64,
) {
	t.Helper()

	answer, errs, err := p.ask(t, request, 0)
	if err != nil {
		t.Fatal(err)
	}

	for name, value := range want {
		got, stated := answer.Numbers[name], errs.Numbers[name]
		if !(math.Abs(got-value) <= stated+1e-11 && stated <= limit) {
			t.Errorf("%s is %v ± %v, want %v ± %v", name, got, stated, value, limit)
		}
	}
}

func TestRequiredVarianceBoundsTheCovariance(t *testing.T) {
	const length = 250

	p, err := Plan(func(b *Brain) {
		x := centre(Encrypt(b.Array("market", length, -0.1, 0.1, "")))
		y := centre(Encrypt(b.Array("stock", length, -0.2, 0.2, "")))
		variance := x.Square().Mean().Require(0.00002, 0.002)
		b.Answer("beta", x.Mul(y).Mean().Div(variance).Decrypt(0.01), "")
	}, guest.Entries{"degrees": "63", "boost": "1"})
	if err != nil {
		t.Fatal(err)
	}

	if largest := p.Outputs[0].Bound * p.Outputs[0].Unit; largest > 450 {
		t.Errorf("beta can be %v", largest)
	}

	// These have the least and the largest variance, each with the largest covariance.
	stock := slices.Repeat([]float64{-0.2, 0.2}, length/2)
	for _, swing := range []float64{0.0044722, 0.01, 0.0447213, -0.0447213} {
		market := slices.Repeat([]float64{0.03 - swing, 0.03 + swing}, length/2)
		checkAnswer(t, p, Request{"market": market, "stock": stock}, 0.002, map[string]float64{
			"beta": 0.2 / swing,
		})
	}
}

func TestMeanOfAPartlyCentredVectorKeepsBothTerms(t *testing.T) {
	p, err := Plan(func(b *Brain) {
		x := Encrypt(b.Array("x", 16, 0, 1, ""))
		shrunk := x.Sub(x.Mean().Mul(0.5))
		b.Answer("scaled", x.Mul(shrunk.Mean()).At(0).Decrypt(1), "")
		b.Answer("sum", shrunk.Sum().Decrypt(1), "")
	}, guest.Entries{"boost": "1"})
	if err != nil {
		t.Fatal(err)
	}

	request := Request{"x": slices.Repeat([]float64{0.6}, 16)}
	checkAnswer(t, p, request, 1e-6, map[string]float64{"scaled": 0.18, "sum": 4.8})
}

func TestUncentredFactorMagnifiesTheRoundingOfAMean(t *testing.T) {
	const low = 1e7
	define := func(b *Brain) {
		x, y := Encrypt(b.Array("x", 16, low, low+1, "")), Encrypt(b.Array("y", 16, low, low+1, ""))
		b.Answer("sum", centre(x).Dot(y).Decrypt(1), "")
	}

	p, err := Plan(define, nil)
	if err != nil {
		t.Fatal(err)
	}

	random := rand.New(rand.NewPCG(9, 10))
	for range 10 {
		request := Request{
			"x": randomSeries(random, 16, low, low+1), "y": randomSeries(random, 16, low, low+1),
		}

		want, err := ExactWith(define, "", request)
		if err != nil {
			t.Fatal(err)
		}
		checkAnswer(t, p, request, math.Inf(1), want.Numbers)
	}
}
