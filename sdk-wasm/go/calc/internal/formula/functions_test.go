package formula

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

func unaryTrend(op Op, argument interval.Interval) Trend {
	n := &Node{Op: op, Operands: make([]*Node, 1)}
	return n.Slope(Trend{Value: argument}, Trend{}, 0)
}

// The values are those of mpmath 1.3.0.
func TestFunctionsStayWithinTheirRounding(t *testing.T) {
	for _, c := range []struct {
		op      Op
		x, want float64
	}{
		{Sin, 1, 0.8414709848078965},
		{Sin, 3.141592653589793, 1.2246467991473532e-16},
		{Sin, 1e22, -0.8522008497671888},
		{Cos, 2, -0.4161468365471424},
		{Cos, 1e15, -0.5131937377869703},
		{Asin, -0.5, -0.5235987755982989},
		{Asin, 0.99999999, 1.5706549054381862},
		{Acos, -1, 3.141592653589793},
		{Acos, 0.99999999, 0.00014142135671046477},
		{Atan, -3, -1.2490457723982544},
		{Tanh, 1e-9, 1e-09},
		{Tanh, 2, 0.9640275800758169},
		{NormalCDF, 1.96, 0.9750021048517795},
		{NormalCDF, -10, 7.619853024160525e-24},
		{NormalQuantile, 1e-300, -37.0470962993612},
		{NormalQuantile, 1e-17, -8.493793224109599},
		{NormalQuantile, 1e-12, -7.034483825301132},
		{NormalQuantile, 0.0003, -3.431614403623269},
		{NormalQuantile, 0.24, -0.7063025628400875},
		{NormalQuantile, 0.4, -0.2533471031357997},
		{NormalQuantile, 0.999, 3.090232306167813},
		{NormalQuantile, 0.999999999999, 7.0344869100478356},
	} {
		got := unaryTrend(c.op, interval.Point(c.x))

		off := got.Value.Distance(interval.Point(c.want))
		if !(off <= got.Rounding && off <= 1e-13*math.Abs(c.want)+1e-30) {
			t.Errorf("operation %d of %v is off by %v, and has %+v", c.op, c.x, off, got)
		}
	}
}

// Near a zero and in a tail, the error is far more than the last bits of the result. The values
// are those of mpmath 1.3.0.
func TestRoundingCoversTheReductionOfTheOperand(t *testing.T) {
	for _, c := range []struct {
		op      Op
		x, want float64
	}{
		{Sin, 1462023374.7037745, -3.92911782714329e-08},
		{Cos, 603035126.5595558, 3.0891915268211095e-10},
		{NormalCDF, -35, 1.1249107064724062e-268},
	} {
		got := unaryTrend(c.op, interval.Point(c.x))
		if !got.Value.Widen(got.Rounding).Contains(interval.Point(c.want)) {
			t.Errorf("operation %d of %v has %+v, want %v", c.op, c.x, got, c.want)
		}
	}
}

// Ranges of a few floats test the last bits, and wide ones the extrema.
func TestRangesOfFunctionsEncloseTheirValues(t *testing.T) {
	const ranges, points = 4000, 16

	random := rand.New(rand.NewPCG(1, 2))
	for op := Sin; op <= NormalQuantile; op++ {
		n := &Node{Op: op}
		for range ranges {
			low := random.Float64() - 0.5
			switch op {
			case Sin, Cos:
				low *= math.Exp2(60 * random.Float64() * random.Float64())
			case NormalQuantile:
				low = 0.001 + math.Abs(low)
			default:
			}

			width := math.Abs(low) * math.Exp2(-46-6*random.Float64())
			if random.IntN(2) == 0 {
				width = random.Float64() * 0.49
			}
			if op <= Cos {
				width *= 16
			}

			argument := interval.Interval{Low: low, High: low + width}
			enclosure := n.Apply(argument, argument, 0)
			for i := range points {
				x := interval.Point(min(low+width*float64(i)/points, argument.High))
				if value := n.Apply(x, x, 0); !enclosure.Contains(value) {
					t.Fatalf("operation %d of %v is %v, outside %#v", op, x.Low, value.Low, enclosure)
				}
			}
		}
	}
}

// A root or an arcsine of such a range must be defined.
func TestRangesOfWavesAreTight(t *testing.T) {
	for _, c := range []struct {
		op              Op
		low, high       float64
		least, greatest float64
	}{
		{Sin, 0, math.Pi, 0, 1},
		{Sin, 2, 7, -1, math.Sin(2)},
		{Sin, 1e15, 1e15 + 1, math.Sin(1e15 + 1), math.Sin(1e15)},
		{Cos, -math.Pi / 2, math.Pi / 2, math.Cos(math.Pi / 2), 1},
		{Cos, 0.5, 6, -1, math.Cos(6)},
	} {
		got := unaryTrend(c.op, interval.Interval{Low: c.low, High: c.high}).Value

		loose := math.Abs(got.Low-c.least) > 1e-14*math.Abs(c.least) || got.High > c.greatest+1e-14
		if loose || got.High < c.greatest || got.Magnitude() > 1 {
			t.Errorf("operation %d of %v to %v is %#v", c.op, c.low, c.high, got)
		}
	}
}
