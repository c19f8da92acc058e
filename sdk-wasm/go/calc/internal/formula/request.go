package formula

import (
	"errors"
	"strings"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// A Reading holds the vectors of the fields that a request gives.
type Reading map[*Field][]float64

// Read checks the fields of a request that some nodes need. lookup returns the Go value of a field,
// or nil if the request omits it.
func Read(nodes []*Node, lookup func(*Field) any) (Reading, error) {
	reading := make(Reading)
	for _, n := range nodes {
		if n.Field == nil || reading[n.Field] != nil {
			continue
		}

		value := lookup(n.Field)
		if value == nil && n.Field.Fallback != nil {
			continue
		}
		if value == nil {
			return nil, errors.New(n.Field.Name + " is missing")
		}

		vector, err := n.Field.Vector(value)
		if err != nil {
			return nil, err
		}
		reading[n.Field] = vector
	}
	return reading, nil
}

// Leaf returns the value of an Input or a Given, and nil for other nodes.
func (r Reading) Leaf(n *Node) []interval.Interval {
	vector, given := r[n.Field]
	switch {
	case n.Op == Input && given:
		return interval.Points(vector)
	case n.Op == Input:
		return interval.Points(n.Field.Fallback)
	case n.Op == Given && given:
		return []interval.Interval{interval.Point(1)}
	case n.Op == Given:
		return []interval.Interval{interval.Point(0)}
	default:
		return nil
	}
}

// Refuses reports whether a client must evaluate a node to see if it accepts a request.
func (n *Node) Refuses() bool {
	return n.Op == Require && !n.Secret || n.Op == Normalize && n.Place == Request
}

// CheckRequired refuses a request that takes the operand of an evaluated Require out of its range,
// or that makes the operand of a Normalize all zeros.
func (r Results) CheckRequired(nodes []*Node) error {
	for _, n := range nodes {
		if n.Op == Normalize && r.hasOnlyZeros(n.Operands[0]) {
			return errors.New("the formula needs the direction of a vector that has only zeros here; " +
				"it is computed from " + fieldsOf(n))
		}
		if n.Op != Require {
			continue
		}

		for _, value := range r[n.Operands[0].ID] {
			if !n.Limits.Contains(value) {
				return OutOfRange(n, value, n.Limits)
			}
		}
	}
	return nil
}

// OutOfRange returns the refusal of a request for which a node leaves its range. It names the
// fields for a client's user, and the line only in the author's test.
func OutOfRange(n *Node, value, limits interval.Interval) error {
	text := "the formula accepts " + limits.String() + " for a value that is " + value.String() +
		" here; it is computed from " + fieldsOf(n)
	if n.Site != nil {
		text = n.Site.String() + ": " + text + "; to move it into the range instead, use Clamp"
	}
	return errors.New(text)
}

// fieldsOf lists the fields from which a node is computed.
func fieldsOf(n *Node) string {
	var names []string
	for _, source := range n.Formula.Reach([]*Node{n}, nil) {
		if source.Op == Input {
			names = append(names, source.Field.Name)
		}
	}
	return strings.Join(names, ", ")
}
