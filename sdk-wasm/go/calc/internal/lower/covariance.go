package lower

import (
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
)

// covaried returns x and y if a node is the sum of the products of two encrypted vectors, of which
// one or both are centred by their means. Otherwise it returns nil.
func (l *lowering) covaried(n *formula.Node) []*formula.Node {
	if n.Op != formula.Sum || n.Operands[0].Length < summedMin {
		return nil
	}

	products := n.Operands[0]
	if products.Op != formula.Mul && products.Op != formula.Square {
		return nil
	}

	vectors := []*formula.Node{products.Operands[0], products.Operands[len(products.Operands)-1]}
	centred := false
	for i, v := range vectors {
		if l.known[v.ID] || v.Length != products.Length {
			return nil
		}
		if x := v.Uncentred(); x != nil {
			vectors[i], centred = x, true
		}
	}

	if !centred {
		return nil
	}
	return vectors
}

// covariance lowers such a sum as that of x*y, less the product of the means for each element.
// Centring first would take a register for each vector, whose rounding and whose doubled range then
// enter every product.
func (l *lowering) covariance(n *formula.Node) []form {
	vectors := l.covaried(n)
	x, y := vectors[0], vectors[1]

	u, v := l.deviations(x), l.deviations(y)
	count := float64(len(u))

	means := l.product(l.meanOf(x, u), l.meanOf(y, v))[0]
	f := total(l.product(u, v)).sub(means.times(public(count)))

	// The formula subtracts a rounded mean from each element, and its other factor multiplies that
	// error, as it does the rounding of the product.
	size := func(m *formula.Node) float64 { return formula.Hull(l.ranges[m.ID]).Magnitude() }
	factors := n.Operands[0].Operands
	left, right := factors[0], factors[len(factors)-1]

	bulk := count * (size(x)*size(right) + size(y)*size(left))
	f.rounding = f.rounding.Widen((count + 8) * operationError * bulk)
	return []form{f}
}

// deviations returns a vector as a factor, less an offset that would only cancel later.
func (l *lowering) deviations(n *formula.Node) []form {
	forms := slices.Clone(l.factorOf(n, n.Length))

	if offset := forms[0].constant; offset.limits.IsPoint() {
		for i := range forms {
			forms[i] = forms[i].sub(constantForm(offset))
		}
	}
	return forms
}

// meanOf returns the mean of a node's deviations as a factor.
func (l *lowering) meanOf(n *formula.Node, deviations []form) []form {
	if l.means[n] == nil {
		mean := l.summed(total(deviations)).times(public(1 / float64(len(deviations))))
		l.means[n] = l.factor([]form{mean})
	}
	return l.means[n]
}

func total(forms []form) form {
	a := accumulator{operations: len(forms)}
	for _, f := range forms {
		a.add(f, public(1))
	}
	return a.result()
}
