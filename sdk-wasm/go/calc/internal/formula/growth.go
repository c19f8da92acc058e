package formula

import (
	"math"
	"strconv"
)

// explosion is the factor by which a line must widen a range to be blamed for it.
const explosion = 1e6

// Growth returns a sentence that names the line at which the range of a node explodes, or "".
func (r Results) Growth(n *Node) string {
	path := r.widestPath(n)

	// Finding a line is slow, and most ranges have no steps that widen them so much.
	widening := 0.0
	for i := range len(path) - 1 {
		widening += max(0, r.logWidth(path[i])-r.logWidth(path[i+1]))
	}
	if widening < math.Log(explosion) {
		return ""
	}

	worst := ""
	growths := map[string]float64{worst: math.Log(explosion)}
	lines := make([]string, len(path)-1)
	for i := range lines {
		lines[i] = path[i].Site.String()
		growths[lines[i]] += r.logWidth(path[i]) - r.logWidth(path[i+1])
	}
	for _, line := range lines {
		if growths[line] > growths[worst] {
			worst = line
		}
	}
	if worst == "" {
		return ""
	}

	digits := strconv.Itoa(int(growths[worst] / math.Ln10))
	return "the range grows by " + digits + " digits at " + worst + ", and reaches " +
		Hull(r[n.ID]).String() + "; if the real values stay smaller, say so there with Require"
}

// growthBefore returns the [Results.Growth] of a node's widest operand, as the end of a message.
func (r Results) growthBefore(n *Node) string {
	operand := r.widestOperand(n)
	if operand == nil {
		return ""
	}

	growth := r.Growth(operand)
	if growth == "" {
		return ""
	}
	return "; " + growth
}

// widestPath returns a node, its widest operand, and so on up to an input.
func (r Results) widestPath(n *Node) []*Node {
	var path []*Node
	for ; n != nil; n = r.widestOperand(n) {
		path = append(path, n)
	}
	return path
}

// widestOperand returns nil if no operand varies.
func (r Results) widestOperand(n *Node) *Node {
	var widest *Node
	width := math.Inf(-1)
	for _, operand := range n.Operands {
		if own := r.logWidth(operand); own > width {
			widest, width = operand, own
		}
	}
	return widest
}

// logWidth returns the logarithm of the radius of a node's widest element.
func (r Results) logWidth(n *Node) float64 {
	var radius float64
	for _, values := range r[n.ID] {
		radius = max(radius, values.Radius())
	}
	return math.Log(radius)
}
