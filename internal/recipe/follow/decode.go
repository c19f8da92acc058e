package follow

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/recipe"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// Decode makes the answer.
func (f follower) Decode(res *brain.Result, ans *brain.Answer) error {
	lines, err := f.decode()
	if err != nil {
		return err
	}
	var s []float64
	for _, line := range lines {
		switch l := line.(type) {
		case *recipe.Scores:
			for _, v := range res.Values(l.Output) {
				s = append(s, v*l.Gain)
			}
		case *recipe.Over:
			if v := res.Values(l.Output); len(v) == 1 {
				over(s, v[0]*l.Gain, l.Least)
			}
		case *recipe.Numbers:
			for i := range s {
				ans.Number(l.Names[i], s[i])
			}
		case *recipe.Labels:
			ans.Label(l.Labels[largest(s)])
		case *recipe.Confidence:
			ans.Number("confidence", s[largest(s)])
		default:
			if s = Transform(line, s); s == nil {
				return errRecipe
			}
		}
		if res.Err() != nil {
			return res.Err()
		}
	}
	return nil
}

// Transform applies a line of the decode section that computes scores from scores. It may modify s.
// It returns nil for any other line.
func Transform(line recipe.Line, s []float64) []float64 {
	switch l := line.(type) {
	case *recipe.PlusNumbers:
		for i := range s {
			s[i] += l.Numbers[i]
		}
	case *recipe.TimesNumbers:
		for i := range s {
			s[i] *= l.Numbers[i]
		}
	case *recipe.Form:
		return form(l.Form, s)
	case *recipe.Apply:
		s[l.Score] = applied(l.Function, l.Numbers, s[l.Score])
	case *recipe.Average:
		return average(s, l.Classes)
	case *recipe.Votes:
		return votes(s, l.Classes)
	case *recipe.Ties:
		top := s[largest(s)]
		for i, v := range s {
			if top-v <= l.Within {
				s[i] = top
			}
		}
	default:
		return nil
	}
	return s
}

// applied returns a function of the line apply at x.
func applied(function string, p []float64, x float64) float64 {
	switch function {
	case recipe.ApplyAbs:
		return math.Abs(x)
	case recipe.ApplyAffine:
		return float64(p[0]*x) + p[1]
	case recipe.ApplyClip:
		return min(max(x, p[0]), p[1])
	case recipe.Exp:
		return math.Exp(x)
	case recipe.ApplyInterpolate:
		return interpolated(p, x)
	case recipe.Logarithm:
		return math.Log(x)
	case recipe.ApplyPower:
		return math.Pow(x, p[0])
	case recipe.Sigmoid:
		return sigmoid(x)
	case recipe.ApplySoftplus:
		return max(x, 0) + math.Log1p(math.Exp(-math.Abs(x)))
	default:
		return math.Tanh(x)
	}
}

// interpolated evaluates the polyline through points, which alternate between x and y. It is
// constant beyond the first and the last point.
func interpolated(points []float64, x float64) float64 {
	if x <= points[0] {
		return points[1]
	}
	for ; len(points) > 2; points = points[2:] {
		if x0, y0, x1, y1 := points[0], points[1], points[2], points[3]; x < x1 {
			return y0 + (y1-y0)*(x-x0)/(x1-x0)
		}
	}
	return points[1]
}

// average implements [recipe.Average]. A group of zeros gives every class the same probability.
func average(s []float64, classes int) []float64 {
	out := make([]float64, max(2, classes))
	groups := float64(len(s) / classes)
	for group := range slices.Chunk(s, classes) {
		if classes == 1 {
			group = []float64{1 - group[0], group[0]}
		}
		if group[largest(group)] == 0 {
			group = slices.Repeat([]float64{1}, classes)
		}
		for i, v := range shares(group) {
			out[i] += v / groups
		}
	}
	return out
}

// votes implements [recipe.Votes].
func votes(s []float64, classes int) []float64 {
	won := make([]float64, classes)
	for first := range classes {
		for second := first + 1; second < classes; second, s = second+1, s[1:] {
			if s[0] > 0 {
				won[first]++
			} else {
				won[second]++
			}
		}
	}
	return won
}

func largest(s []float64) int {
	best := 0
	for i, v := range s {
		if v > s[best] {
			best = i
		}
	}
	return best
}

func over(s []float64, square, least float64) {
	for i := range s {
		if square < least {
			s[i] = 0
		} else {
			s[i] /= math.Sqrt(square)
		}
	}
}

// form turns scores into what the original model answers.
func form(name string, s []float64) []float64 {
	switch name {
	case recipe.Margin:
		return []float64{-s[0], s[0]}
	case recipe.Sigmoid:
		return []float64{sigmoid(-s[0]), sigmoid(s[0])}
	case recipe.Softmax:
		most := s[largest(s)]
		for i := range s {
			s[i] = math.Exp(s[i] - most)
		}
		return shares(s)
	case recipe.LogSoftmax:
		most, sum := s[largest(s)], 0.0
		for _, v := range s {
			sum += math.Exp(v - most)
		}
		for i := range s {
			s[i] -= most + math.Log(sum)
		}
		return s
	case recipe.Sum:
		for _, v := range s[1:] {
			s[0] += v
		}
		return s[:1]
	case recipe.Shares:
		return shares(s)
	}
	for i, v := range s {
		switch name {
		case recipe.Sigmoids:
			s[i] = sigmoid(v)
		case recipe.Roots:
			s[i] = math.Sqrt(max(0, v))
		case recipe.Minus:
			s[i] = -v
		case recipe.Exp:
			s[i] = math.Exp(v)
		case recipe.Logarithm:
			s[i] = math.Log(v)
		case recipe.Positive:
			s[i] = max(0, v)
		}
	}
	return s
}

func sigmoid(v float64) float64 { return 1 / (1 + math.Exp(-v)) }

func shares(s []float64) []float64 {
	sum := 0.0
	for _, v := range s {
		sum += v
	}
	for i := range s {
		s[i] /= sum
	}
	return s
}
