package follow

import (
	"math"

	"github.com/cerberus-host/cerberus/internal/recipe"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// A resolver makes an encoder. Its maps are dropped afterwards.
type resolver struct {
	*encoder
	valueNames
	textNames
	treeNames
	spans map[string]span
	// damaged is set by a line that does not fit the others.
	damaged bool
}

// newEncoder resolves the lines of the encode section.
func newEncoder(lines []recipe.Line) (*encoder, error) {
	s := &resolver{
		encoder: &encoder{lines: lines}, spans: make(map[string]span),
		valueNames: newValueNames(len(lines)), textNames: newTextNames(), treeNames: newTreeNames(),
	}
	for _, line := range lines {
		s.declare(line)
	}

	// Texts are checked and values are computed first, wherever their lines are.
	for _, resolve := range []func(recipe.Line) step{s.listStep, s.computeStep, s.fillStep} {
		for _, line := range lines {
			if follow := resolve(line); follow != nil {
				s.steps = append(s.steps, follow)
			}
		}
	}

	if s.damaged {
		return nil, errRecipe
	}
	return s.encoder, nil
}

// declare notes what other lines need to know of one.
func (s *resolver) declare(line recipe.Line) {
	l, ok := line.(*recipe.Vector)
	if !ok {
		s.declareValue(line)
		s.declareText(line)
		s.declareTree(line)
		return
	}

	if l.Length < 0 || l.Length > brain.VectorLengthMax {
		s.damaged = true
		return
	}
	s.spans[l.Name] = span{s.elements, s.elements + l.Length}
	s.vectors = append(s.vectors, vector{l.Name, s.spans[l.Name]})
	s.elements += l.Length
}

// place returns the span of some elements of a vector.
func (s *resolver) place(p recipe.Place, count int) span {
	whole := s.spans[p.Vector]
	if length := whole.to - whole.from; p.Slot < 0 || count < 0 || count > length-p.Slot {
		s.damaged = true
	}
	return span{whole.from + p.Slot, whole.from + p.Slot + count}
}

// rest returns the span from a place to the end of its vector.
func (s *resolver) rest(p recipe.Place) span {
	return span{s.place(p, 1).from, s.spans[p.Vector].to}
}

// fillStep returns the step of a line that sets elements, and nil for any other line.
func (s *resolver) fillStep(line recipe.Line) step {
	switch l := line.(type) {
	case *recipe.Number:
		return s.numberStep(l)
	case *recipe.Key:
		return s.keyStep(l)
	case *recipe.Missing:
		return s.missingStep(l)
	case *recipe.One:
		return s.oneStep(l, false)
	case *recipe.Only:
		return s.oneStep(&l.One, true)
	case *recipe.Picture:
		return s.pictureStep(l)
	case *recipe.TimesElements:
		return s.timesStep(l)
	case *recipe.Squares:
		return s.squaresStep(l)
	case *recipe.Sphere:
		return s.sphereStep(l)
	}

	if follow := s.textStep(line); follow != nil {
		return follow
	}
	return s.treeStep(line)
}

func (s *resolver) numberStep(l *recipe.Number) step {
	of, to := s.number(l.Of), s.place(l.To, 1).from

	// The product with a power of two rounds as Ldexp does, which is several times slower.
	factor := math.Ldexp(1, -l.Shift)
	s.damaged = s.damaged || factor == 0 || math.IsInf(factor, 0)

	return func(r *row) error {
		v, given, err := of.get(r)
		if x := (v - l.Middle) * factor; given {
			r.elements[to] = x
		}
		return err
	}
}

func (s *resolver) keyStep(l *recipe.Key) step {
	of, to := s.number(l.Of), s.place(l.To, l.Elements())
	return func(r *row) error {
		v, given, err := of.get(r)
		key := l.KeyOf(v)
		if !given {
			key = 0
		}
		l.Put(r.at(to), key)
		return err
	}
}

func (s *resolver) missingStep(l *recipe.Missing) step {
	to := s.place(l.To, 1).from
	if s.isText[l.Of.Field] {
		at := s.text(l.Of.Field).at
		return func(r *row) error {
			if !r.texts[at].given {
				r.elements[to] = 1
			}
			return nil
		}
	}

	at := s.numberAt(l.Of)
	return func(r *row) error {
		if math.IsNaN(r.numbers[at]) {
			r.elements[to] = 1
		}
		return nil
	}
}

// oneStep puts 1 for the value that a field has. If only is set, it refuses any other value.
func (s *resolver) oneStep(l *recipe.One, only bool) step {
	of, to, values := s.text(l.Field), s.place(l.To, len(l.Values)).from, indexOf(l.Values)
	return func(r *row) error {
		text, given, err := of.get(r)
		at, known := values[text]
		if given && known {
			r.elements[to+at] = 1
		}
		if given && !known && only {
			r.unknown = unknownText(l.Field, l.Values)
		}
		return err
	}
}

func (s *resolver) pictureStep(l *recipe.Picture) step {
	of, to := s.text(l.Field), s.rest(l.To)
	return func(r *row) error {
		text, given, err := of.get(r)
		if !given {
			return err
		}
		return readPicture(text, l.Width, l.Height, r.at(to))
	}
}

func (s *resolver) timesStep(l *recipe.TimesElements) step {
	at := s.place(l.At, l.Count)
	return func(r *row) error {
		x := r.at(at)
		for i := range x {
			x[i] *= l.Numbers[min(i, len(l.Numbers)-1)]
		}
		return nil
	}
}

func (s *resolver) squaresStep(l *recipe.Squares) step {
	to, from := s.place(l.To, l.Count), s.place(l.From, l.Count)
	return func(r *row) error {
		squares := r.at(to)
		for i, v := range r.at(from) {
			squares[i] = v * v
		}
		return nil
	}
}

// indexOf returns the index at which each text first occurs. Unlike a search, a look-up takes as
// long for the last text as for the first.
func indexOf(texts []string) map[string]int {
	index := make(map[string]int, len(texts))
	for i := len(texts) - 1; i >= 0; i-- {
		index[texts[i]] = i
	}
	return index
}
