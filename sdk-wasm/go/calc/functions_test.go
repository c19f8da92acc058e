//go:build !wasip1

package calc_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

// checkAnswer fails unless the number y of a planned function is within its stated error of a value
// that is known to ten digits, and that error is at most a limit.
func checkAnswer(
	t *testing.T, define func(*calc.Brain), entries guest.Entries, request calc.Request,
	want, limit float64,
) {
	t.Helper()

	p, err := calc.Plan(define, entries)
	if err != nil {
		t.Fatal(err)
	}

	answer, errs, err := p.Ask(t, request, 0)
	got, stated := answer.Numbers["y"], errs.Numbers["y"]
	if err != nil || !(math.Abs(got-want) <= stated+1e-10*math.Abs(want) && stated <= limit) {
		t.Errorf("%v gives %v ± %v, want %v: %v", request, got, stated, want, err)
	}
}

// The distance from Berlin to Sydney on a sphere is that of mpmath 1.3.0.
func TestDistancesOnTheEarth(t *testing.T) {
	const radius, degree = 6371, math.Pi / 180
	const lat0, lon0 = 52.52 * degree, 13.405 * degree

	for name, angle := range map[string]func(lat, lon calc.Value) calc.Value{
		"haversine": func(lat, lon calc.Value) calc.Value {
			north, east := lat.Sub(lat0).Div(2).Sin().Square(), lon.Sub(lon0).Div(2).Sin().Square()
			a := north.Add(lat.Cos().Mul(math.Cos(lat0)).Mul(east))
			return a.Decrypt(1).Sqrt().Clamp(-1, 1).Asin().Mul(2)
		},
		"law of cosines": func(lat, lon calc.Value) calc.Value {
			across := lat.Cos().Mul(math.Cos(lat0)).Mul(lon.Sub(lon0).Cos())
			return lat.Sin().Mul(math.Sin(lat0)).Add(across).Decrypt(1).Clamp(-1, 1).Acos()
		},
	} {
		t.Run(name, func(t *testing.T) {
			define := func(b *calc.Brain) {
				lat := calc.Encrypt(b.Number("lat", -90, 90, "")).Mul(degree)
				lon := calc.Encrypt(b.Number("lon", -180, 180, "")).Mul(degree)
				b.Answer("y", angle(lat, lon).Mul(radius), "km")
			}

			entries := guest.Entries{"degrees": "15 15 15 15"}
			checkAnswer(t, define, entries, calc.Request{"lat": -33.87, "lon": 151.21}, 16094.6399403, 0.01)
		})
	}
}

func TestCosinesOfNormalizedVectors(t *testing.T) {
	type v = calc.Value

	entries := guest.Entries{"table:t": "name,a,b,c\nr,2,-1,2\n"}
	request := calc.Request{"x": []float64{0, 3e-200, 4e-200}}
	for name, row := range map[string]func(b *calc.Brain) v{
		"constant": func(b *calc.Brain) v { return b.Constant(2, -1, 2) },
		"public":   func(b *calc.Brain) v { return b.Table("t").Row("r") },
		"secret":   func(b *calc.Brain) v { return b.SecretTable("t", -2, 2).Row("r") },
	} {
		t.Run(name, func(t *testing.T) {
			// Each root is defined only if the build knows the range.
			with := func(formula func(x, row v) v) func(*calc.Brain) {
				return func(b *calc.Brain) {
					x := calc.Encrypt(b.Array("x", 3, -5, 5, "").Normalize())
					b.Answer("y", formula(x, row(b).Normalize()), "")
				}
			}

			cosine := func(x, row v) v { return x.Dot(row).Decrypt(1).Add(1 + 1e-9).Sqrt() }
			checkAnswer(t, with(cosine), entries, request, math.Sqrt(4.0/3+1e-9), 1e-9)

			distance := func(x, row v) v {
				return x.Sub(row).Square().Sum().Decrypt(1).Neg().Add(4 + 1e-9).Sqrt()
			}
			checkAnswer(t, with(distance), entries, request, math.Sqrt(8.0/3+1e-9), 1e-9)
		})
	}
}

func TestVectorsWithoutADirectionAreRefused(t *testing.T) {
	define := func(b *calc.Brain) {
		row := b.SecretTable("t", 0, 1).Row("s").Normalize()
		x := calc.Encrypt(b.Array("embedding", 2, -1, 1, "").Normalize())
		b.Answer("y", x.Dot(row).Decrypt(1), "")
	}

	_, err := calc.Plan(define, guest.Entries{"table:t": "name,a,b\nr,1,0\ns,0,0\n"})
	if !strings.Contains(fmt.Sprint(err), `row "s" of t has only zeros`) {
		t.Errorf("a row of zeros gives %v", err)
	}

	const table = "name,a,b\nr,0,0\ns,0,1\n"
	p, err := calc.Plan(define, guest.Entries{"table:t": table})
	if err != nil {
		t.Fatal(err)
	}

	zeros := calc.Request{"embedding": []float64{0, 0}}
	if _, _, err := p.Ask(t, zeros, 0); !strings.Contains(fmt.Sprint(err), "only zeros") {
		t.Errorf("a client answers %v", err)
	}
	_, err = calc.ExactWith(define, table, zeros)
	if !strings.Contains(fmt.Sprint(err), "only zeros here; it is computed from embedding") {
		t.Errorf("Exact answers %v", err)
	}
}

func TestRangesOfUnitVectorsAreNotTrustedTooFar(t *testing.T) {
	for want, formula := range map[string]func(x calc.Value) calc.Value{
		// The errors of decrypted elements can lengthen their vector.
		"Asin can be 0 to 1.8,": func(x calc.Value) calc.Value {
			return calc.Encrypt(x).Decrypt(1).Square().Sum().Mul(0.9).Asin()
		},
		// So can a peak that the samples have missed, although no element leaves its range.
		"Asin can be 0 to 1.6,": func(x calc.Value) calc.Value {
			scaled := x.Mul(x.At(0).Map(math.Abs))
			return calc.Encrypt(scaled).Square().Sum().Decrypt(1).Mul(0.8).Asin()
		},
	} {
		_, err := calc.Plan(func(b *calc.Brain) {
			b.Answer("y", formula(b.Array("x", 2, -1, 1, "").Normalize()), "")
		}, nil)
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
