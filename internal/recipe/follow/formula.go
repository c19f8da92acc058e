package follow

import "github.com/cerberus-host/cerberus/internal/recipe"

// computeStep returns the step of a line that names a value, and otherwise nil.
func (s *resolver) computeStep(line recipe.Line) step {
	switch l := line.(type) {
	case *recipe.Read:
		return s.readStep(l)
	case *recipe.Lookup:
		return s.lookupStep(l)
	case *recipe.Let:
		return s.letStep(l)
	case *recipe.Table:
		s.tables[l.Name] = l.Numbers
	}
	return nil
}

func (s *resolver) readStep(l *recipe.Read) step {
	of, to := s.number(l.Of), s.numberAt(recipe.Computed(l.Name))
	return func(r *row) (err error) {
		r.numbers[to], err = of.orNaN(r)
		return err
	}
}

func (s *resolver) lookupStep(l *recipe.Lookup) step {
	of, to := s.text(l.Field), s.numberAt(recipe.Computed(l.Name))
	otherwise, _ := recipe.Literal(l.Otherwise)
	cases := make(map[string]float64, len(l.Cases))
	for _, c := range l.Cases {
		cases[c.Value], _ = recipe.Literal(c.Number)
	}

	return func(r *row) error {
		text, given, err := of.get(r)
		v, listed := cases[text]
		if !given || !listed {
			v = otherwise
		}
		r.numbers[to] = v
		return err
	}
}

// A word is a part of a formula in postfix notation.
type word struct {
	kind wordKind
	// operator, table, at or literal is set, according to kind.
	operator recipe.Operator
	operands int
	table    []float32
	at       int
	literal  float64
}

type wordKind int

const (
	wordOperator wordKind = iota
	wordTable
	wordName
	wordLiteral
)

func (s *resolver) word(text string) word {
	if op := recipe.Operator(text); op.Operands() > 0 {
		return word{kind: wordOperator, operator: op, operands: op.Operands()}
	}
	if table, ok := s.tables[text]; ok {
		return word{kind: wordTable, table: table}
	}
	if at, ok := s.positions[recipe.Computed(text)]; ok {
		return word{kind: wordName, at: at}
	}

	v, _ := recipe.Literal(text)
	return word{kind: wordLiteral, literal: v}
}

func (s *resolver) letStep(l *recipe.Let) step {
	words := make([]word, len(l.Words))
	for i, text := range l.Words {
		words[i] = s.word(text)
	}

	to := s.numberAt(recipe.Computed(l.Name))
	return func(r *row) error {
		r.numbers[to] = r.evaluate(words)
		return nil
	}
}

// evaluate returns the result of a formula.
func (r *row) evaluate(words []word) float64 {
	stack := r.stack[:0]
	for i := range words {
		switch w := &words[i]; w.kind {
		case wordOperator:
			first := len(stack) - w.operands
			stack = append(stack[:first], w.operator.Apply(stack[first:]))
		case wordTable:
			stack[len(stack)-1] = recipe.Pick(w.table, stack[len(stack)-1])
		case wordName:
			stack = append(stack, r.numbers[w.at])
		case wordLiteral:
			stack = append(stack, w.literal)
		}
	}

	r.stack = stack
	return stack[0]
}
