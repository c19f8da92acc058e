package squeeze

import (
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// ownScaleBits says how near the scales of two levels must be for one to stand in for the other.
const ownScaleBits = 4

// A scaler saves the rescales that only give a value the scale of a lower level. A product or a
// rotation takes such a value just cut to its level. The small difference in scale is made up for
// by constants, which can be encoded at any scale: those that make the other factor, or those that
// the result is multiplied by.
type scaler struct {
	*levels

	g *graph
	// users has the needed values that take each value, and a value that is kept has none.
	users [][]valueID
	// adjustable marks the values that have one user, and that constants can give any scale.
	adjustable []bool
}

// chooseOwnScales fills [levels.own] and [levels.cut].
func (lev *levels) chooseOwnScales(g *graph, outputs []valueID) {
	lev.own, lev.cut = make(map[valueID]fhe.Scale), make(map[valueID]bool)
	s := scaler{lev, g, make([][]valueID, len(g.values)), make([]bool, len(g.values))}

	for id, v := range g.values {
		for _, operand := range v.operands() {
			if lev.of[id] != notNeeded {
				s.users[operand] = append(s.users[operand], valueID(id))
			}
		}
	}
	for _, id := range outputs {
		s.users[id] = nil
	}

	for id := range g.values {
		s.adjustable[id] = len(s.users[id]) == 1 && s.followsConstants(valueID(id))
	}

	for i, v := range slices.Backward(g.values) {
		id := valueID(i)
		if v.op != opTensor && v.op != opRotate || lev.cut[id] || !s.cutsOperand(id) {
			continue
		}

		scale := s.scale(v.a, g.values[v.a])
		if v.op == opTensor {
			scale = scale.Mul(s.scale(v.b, g.values[v.b]))
		}

		if s.followsConstants(id) {
			s.demand(id, s.scale(id, v))
		} else {
			lev.cut[id] = s.release(id, scale)
		}
	}
}

// cutsOperand reports whether a value takes an operand of a higher level, and could cut it.
func (s scaler) cutsOperand(id valueID) bool {
	higher := func(operand valueID) bool { return s.of[operand] > s.of[id] }

	return s.of[id] != notNeeded && slices.ContainsFunc(s.g.values[id].operands(), higher) &&
		s.nearScales(id)
}

// nearScales reports whether the levels of a value's operands have nearly the scale of its own.
func (s scaler) nearScales(id valueID) bool {
	return !slices.ContainsFunc(s.g.values[id].operands(), func(operand valueID) bool {
		return !s.chain[s.of[operand]].Near(s.chain[s.of[id]], ownScaleBits)
	})
}

// followsConstants reports whether constants decide the scale of a value.
func (s scaler) followsConstants(id valueID) bool {
	switch v := s.g.values[id]; v.op {
	case opMulConst, opLift:
		return true
	case opAddConst, opNeg, opRelin, opRescale:
		return s.adjustable[v.a]
	case opAdd, opSub:
		return s.adjustable[v.a] && s.adjustable[v.b]
	case opTensor:
		return (s.adjustable[v.a] || s.adjustable[v.b]) && s.nearScales(id)
	default:
		return false
	}
}

// demand gives a scale to a value that follows its constants.
func (s scaler) demand(id valueID, scale fhe.Scale) {
	s.own[id] = scale

	switch v := s.g.values[id]; v.op {
	case opMulConst, opLift:
	case opRescale:
		s.demand(v.a, scale.MulInt(s.params.Q(s.of[v.a])))
	case opTensor:
		free, fixed := v.a, v.b
		if !s.adjustable[free] {
			free, fixed = fixed, free
		}

		s.cut[id] = true
		s.demand(free, scale.Div(s.scale(fixed, s.g.values[fixed])))
	default:
		for _, operand := range v.operands() {
			s.demand(operand, scale)
		}
	}
}

// release gives a scale to a value and to the sum that it is part of, if only constants multiply
// that sum. Otherwise it changes nothing, and reports false.
func (s scaler) release(id valueID, scale fhe.Scale) bool {
	users := s.users[id]
	fixed := func(user valueID) bool { return s.g.values[user].op != opMulConst }
	if len(users) == 0 || slices.ContainsFunc(users, fixed) && !s.releaseUser(id, scale) {
		return false
	}

	s.own[id] = scale

	return true
}

// releaseUser is [scaler.release] for the only user of a value.
func (s scaler) releaseUser(id valueID, scale fhe.Scale) bool {
	if len(s.users[id]) > 1 {
		return false
	}

	user := s.users[id][0]
	switch v := s.g.values[user]; v.op {
	case opAddConst, opNeg, opRelin:
		return s.release(user, scale)
	case opRescale:
		return s.release(user, scale.DivInt(s.params.Q(s.of[id])))
	case opAdd, opSub:
		other := v.a + v.b - id
		if !s.adjustable[other] || !s.release(user, scale) {
			return false
		}
		s.demand(other, scale)

		return true
	default:
		return false
	}
}
