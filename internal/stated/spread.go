package stated

import (
	"errors"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/enclosure"
)

// ErrUnbounded means that decode is undefined or not monotone within the radii.
var ErrUnbounded = errors.New("the answer has no known bound")

// A Spread says how far an answer can move while the outputs stay within their radii.
type Spread struct {
	// Numbers has the largest change of each number of the answer, and for a vector that of any of its
	// elements. It is nil if they are not known.
	Numbers map[string]float64
	// Settled reports that the answer has a label, which cannot change.
	Settled bool
	// SpotChecked reports that Numbers and Settled come from runs at some corners.
	SpotChecked bool
	// Err is [ErrUnbounded], or the error of a run of decode.
	Err error
}

// Plus returns the spread between two answers, if s and other measure their distances from the
// same centre.
func (s Spread) Plus(other Spread) Spread {
	sum := Spread{
		Settled:     s.Settled && other.Settled,
		SpotChecked: s.SpotChecked || other.SpotChecked,
		Err:         errors.Join(s.Err, other.Err),
	}
	if s.Numbers == nil || other.Numbers == nil {
		return sum
	}

	numbers := make(map[string]float64, len(s.Numbers))
	for name, distance := range s.Numbers {
		numbers[name] = distance + other.Numbers[name]
		if math.IsInf(numbers[name], 0) {
			sum.Err = ErrUnbounded
			return sum
		}
	}

	sum.Numbers = numbers
	return sum
}

// Between returns the distance of one answer from a centre.
func Between(centre, answer hostcall.Answer) Spread {
	return enclose(centre, hull([]hostcall.Answer{answer}))
}

// A Decoder runs the decode of a Brain for one request.
type Decoder struct {
	Manifest *abi.Manifest
	Args     abi.Args
	// Recipe is nil unless the Brain is an imported model.
	Recipe *recipe.Recipe
	// Run makes an ordinary run, and ErrorRun an error run.
	Run      func(values Scores) (hostcall.Answer, error)
	ErrorRun func(values Scores, radii map[string]float64) (hostcall.Answer, error)
}

// Spread returns how far centre, which is the answer for values, can move within the radii. It uses
// the best method that the Brain allows: interval arithmetic on its recipe, an error run, or spot
// checks.
func (d *Decoder) Spread(centre hostcall.Answer, values Scores, radii map[string]float64) Spread {
	switch {
	case d.Recipe != nil:
		return enclose(centre, enclosure.DecodeStrict(d.Recipe.Decode, values, radii))
	case d.Manifest.Answer.Errors != "":
		return d.askBrain(centre, values, radii)
	default:
		return d.spotCheck(centre, values, radii)
	}
}

// askBrain takes the spread from an error run.
func (d *Decoder) askBrain(centre hostcall.Answer, values Scores, radii map[string]float64) Spread {
	errs, err := d.ErrorRun(values, radii)
	if err != nil {
		return Spread{Err: err}
	}

	numbers := make(map[string]float64, len(centre.Numbers))
	for _, n := range centre.Numbers {
		distance, ok := errs.Get(n.Name)
		if !ok {
			return Spread{Err: ErrUnbounded}
		}
		numbers[n.Name] = distance
	}
	for _, v := range centre.Vectors {
		distances := errs.Vector(v.Name)
		if len(distances) != len(v.Values) {
			return Spread{Err: ErrUnbounded}
		}
		numbers[v.Name] = slices.Max(distances)
	}

	return Spread{Numbers: numbers, Settled: centre.Label != "" && errs.Label == centre.Label}
}

// spotCheck runs a decode that cannot be analysed with the scores at the ends of their radii.
func (d *Decoder) spotCheck(
	centre hostcall.Answer, values Scores, radii map[string]float64,
) Spread {
	outputs := d.Manifest.OutputsFor(d.Args)
	corners, all := PublicCorners(outputs, values, d.Manifest.LabelsFor(d.Args), centre.Label)
	if d.Manifest.IsSealed() {
		corners, all = SealedCorners(outputs), true
	}
	if corners == nil {
		return Spread{}
	}

	answers := make([]hostcall.Answer, len(corners))
	for i, up := range corners {
		var err error
		answers[i], err = d.Run(Moved(outputs, values, radii, up))
		if err != nil {
			return Spread{Err: err}
		}
	}

	// The numbers of the other labels have their extremes at other corners.
	if !all && len(centre.Flat()) > 1 {
		centre.Numbers, centre.Vectors = nil, nil
	}

	ends := hull(answers)
	for _, n := range centre.Flat() {
		if r := ends.Numbers[n.Name]; n.Value < r[0] || n.Value > r[1] {
			return Spread{Err: ErrUnbounded}
		}
	}

	spread := enclose(centre, ends)
	spread.SpotChecked = true
	return spread
}

// hull returns the smallest intervals that contain some answers.
func hull(answers []hostcall.Answer) enclosure.Answer {
	h := enclosure.Answer{Label: answers[0].Label, Numbers: make(map[string][2]float64)}
	for _, n := range answers[0].Flat() {
		h.Numbers[n.Name] = [2]float64{n.Value, n.Value}
	}

	for _, a := range answers {
		if a.Label != h.Label {
			h.Label = ""
		}
		for name, r := range h.Numbers {
			v, ok := a.Get(name)
			h.Numbers[name] = [2]float64{min(r[0], v), max(r[1], v)}
			if !ok {
				delete(h.Numbers, name)
			}
		}
	}
	return h
}

// enclose returns how far a set of answers can be from centre.
func enclose(centre hostcall.Answer, set enclosure.Answer) Spread {
	spread := Spread{Settled: centre.Label != "" && centre.Label == set.Label}

	numbers := make(map[string]float64, len(centre.Numbers))
	for _, n := range centre.Flat() {
		r, ok := set.Numbers[n.Name]
		distance := max(n.Value-r[0], r[1]-n.Value)
		if !ok || math.IsInf(distance, 0) {
			spread.Err = ErrUnbounded
			return spread
		}

		stem := hostcall.Stem(centre, n.Name)
		numbers[stem] = max(numbers[stem], distance)
	}

	spread.Numbers = numbers
	return spread
}
