package planning

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

// geofence decides whether a place is within 500 m of the centre of Berlin.
func geofence(b *calc.Brain) {
	const degree = math.Pi / 180
	onSphere := func(lat, lon calc.Value) calc.Value {
		lat, lon = lat.Mul(degree), lon.Mul(degree)
		return calc.Join(lat.Cos().Mul(lon.Cos()), lat.Cos().Mul(lon.Sin()), lat.Sin())
	}

	place := calc.Encrypt(onSphere(b.Number("lat", -90, 90, ""), b.Number("lon", -180, 180, "")))
	centre := onSphere(b.Constant(52.52), b.Constant(13.405))
	chord := place.Sub(centre).Square().Sum().Decrypt(0.00002).Sqrt()

	km := chord.Div(2).Min(1).Asin().Mul(2 * 6371)
	b.Answer("y", km, "km")
	b.Label(km, "inside", 0.5, "outside")
}

// riskWeight is the Basel formula for a corporate loan. The client prepares the probability of
// default, since its range reaches too close to the poles of the quantile and the logarithm.
func riskWeight(b *calc.Brain) {
	pd := b.Number("pd", 0.0003, 0.2, "")
	lgd := calc.Encrypt(b.Number("lgd", 0.1, 0.75, ""))
	maturity := calc.Encrypt(b.Number("maturity", 1, 5, "years"))

	w := pd.Mul(-50).Exp().Neg().Add(1).Div(1 - math.Exp(-50))
	correlation := w.Mul(-0.12).Add(0.24)
	shock := correlation.Sqrt().Mul(b.Constant(0.999).NormalQuantile())
	z := calc.Encrypt(pd.NormalQuantile().Add(shock).Div(correlation.Neg().Add(1).Sqrt()))
	slope := calc.Encrypt(pd.Log()).Mul(-0.05478).Add(0.11852).Square()

	loss := z.NormalCDF().Sub(calc.Encrypt(pd)).Mul(lgd)
	capital := loss.Mul(maturity.Sub(2.5).Mul(slope).Add(1)).Div(slope.Mul(-1.5).Add(1))
	b.Answer("y", capital.Mul(1250).Decrypt(0.1), "%")
}

func cosineOfTwo(b *calc.Brain) {
	x := calc.Encrypt(b.Array("x", 64, -1, 1, "").Normalize())
	y := calc.Encrypt(b.Array("y", 64, -1, 1, "").Normalize())
	b.Answer("y", x.Dot(y).Decrypt(0.00001), "")
}

// The distance and the risk weight are those of mpmath 1.3.0.
func TestNamedFunctionsHaveProvenBounds(t *testing.T) {
	for name, c := range map[string]struct {
		define  func(*calc.Brain)
		request calc.Request
		want    float64
	}{
		"fence": {geofence, calc.Request{"lat": -33.87, "lon": 151.21}, 16094.6399403},
		"irb":   {riskWeight, calc.Request{"pd": 0.01, "lgd": 0.45, "maturity": 2.5}, 92.3168013921},
		"cosine": {cosineOfTwo, calc.Request{
			"x": slices.Repeat([]float64{0.3, 0.4}, 32), "y": slices.Repeat([]float64{0, -1}, 32),
		}, -0.8},
	} {
		b := planned(t, c.define)
		if b.Manifest.Answer.Errors == abi.ErrorsSampled || b.Manifest.CheckedBy == abi.CheckRerun {
			t.Errorf("%s has no proven bound: %v", name, b.Notes)
		}

		answer, err := calc.Exact(func(b *calc.Brain) {
			b.Describe(calc.About{Name: name, Version: "1", IntendedUse: "A test."})
			c.define(b)
		}, c.request)
		if got := answer.Numbers["y"]; err != nil || !(math.Abs(got/c.want-1) < 1e-10) {
			t.Errorf("%s gives %v, want %v: %v", name, got, c.want, err)
		}
	}
}

// A seal's rounding grows with the length of an output, so the cosines are decrypted in fours.
func TestSecretGalleryOfUnitVectors(t *testing.T) {
	const faces, length = 20, 512

	var table strings.Builder
	table.WriteString("name")
	for i := range length {
		fmt.Fprintf(&table, ",e%d", i)
	}
	for i := range faces * length {
		if i%length == 0 {
			fmt.Fprintf(&table, "\np%d", i/length)
		}
		fmt.Fprintf(&table, ",%.5f", math.Sin(float64(i*i))/16)
	}

	_, err := nativePlanner(func(b *calc.Brain) {
		gallery := b.SecretTable("t.csv", -0.25, 0.25)
		x := calc.Encrypt(b.Array("embedding", length, -1, 1, "").Normalize())

		var cosines []calc.Value
		for rows := range slices.Chunk(gallery.Rows(), 4) {
			var group []calc.Value
			for _, row := range rows {
				group = append(group, x.Dot(row.Normalize()))
			}
			cosines = append(cosines, calc.Join(group...).Decrypt(0.003))
		}
		b.LabelLargest(calc.Join(cosines...), gallery.Names())
	}).planBrain(t.Context(), withTable(table.String()))
	if err != nil {
		t.Error(err)
	}
}
