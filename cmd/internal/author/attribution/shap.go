package attribution

import "slices"

// A Tree lists its nodes in preorder. A branch's subtree for no follows it directly.
type Tree []Node

// A Node is a branch, or a leaf if Test is nil.
type Node struct {
	// Test reads only the elements of a row that belong to Column. Yes is the index of a subtree.
	Test        func(row []float64) bool
	Column, Yes int
	// Cover is the weight of the training rows in a leaf. [Forest.Fit] sets the cover and the mean
	// value of each branch.
	Value, Cover float64
	// Effects has a value for each group. They add up to Value less that of the root.
	Effects []float64
}

// A Forest is a sum of trees.
type Forest struct {
	Trees []Tree
	// Columns has the column of each element of a row, since an encoder makes several elements of
	// one column. GroupOf has the group of each column, which is below Groups, or -1 if it is
	// untested.
	Columns, GroupOf []int
	Groups           int
	// FitError bounds nearly all differences between an effect and TreeSHAP. [Forest.Fit] sets it.
	FitError float64
}

func (t Tree) leaf(row []float64) (at int) {
	for t[at].Test != nil {
		if t[at].Test(row) {
			at = t[at].Yes
		} else {
			at++
		}
	}
	return at
}

// A polynomial holds its values at the nodes of the Gauss-Legendre rule on [0, 1], which integrates
// degrees below 16 exactly.
type polynomial [8]float64

//nolint:gochecknoglobals // constant tables
var (
	abscissas = polynomial{
		0.019855071751231884, 0.10166676129318664, 0.2372337950418355, 0.4082826787521751,
		0.5917173212478249, 0.7627662049581645, 0.8983332387068134, 0.9801449282487681,
	}
	weights = polynomial{
		0.05061426814518813, 0.11119051722668724, 0.15685332293894363, 0.181341891689181,
		0.181341891689181, 0.15685332293894363, 0.11119051722668724, 0.05061426814518813,
	}
)

// A condition summarises the tests of one column on a path: share is the part of the cover that
// passes them, and met is 1 if the row does.
type condition struct{ share, met float64 }

func (c condition) at(t float64) float64 { return c.share + float64(t*(c.met-c.share)) }

// SHAP returns the sum of each group's path-dependent TreeSHAP values. The forest must be fitted.
//
// If each column is known with probability t, a leaf of value v contributes v times the product of
// f(t) = share + t (met - share) over the conditions on its path. A column's Shapley value is the
// integral over t of the derivative in that column, which replaces its f with met - share. One walk
// passes the product down and the sum of the leaves' terms up. Each edge credits its column with
// that integral for all leaves below, and takes back the credit of the column's previous test.
func (f *Forest) SHAP(row []float64) []float64 {
	out := make([]float64, f.Groups)
	conditions := slices.Repeat([]condition{{1, 1}}, len(f.GroupOf))
	var walk func(t Tree, at int, product *polynomial)
	products := make([]polynomial, 0, 64)
	walk = func(t Tree, at int, product *polynomial) {
		n := &t[at]
		if n.Test == nil {
			for k := range product {
				product[k] *= n.Value
			}
			return
		}
		var sum, inverse polynomial
		old, yes := conditions[n.Column], n.Test(row)
		for k, x := range abscissas {
			inverse[k] = 1 / old.at(x)
		}
		products = append(products, polynomial{})
		below, credit := &products[len(products)-1], 0.0
		for _, child := range [2]int{at + 1, n.Yes} {
			c := condition{share: old.share * t[child].Cover / n.Cover}
			if yes == (child == n.Yes) {
				c.met = old.met
			}
			for k, x := range abscissas {
				below[k] = product[k] * inverse[k] * c.at(x)
			}
			conditions[n.Column] = c
			walk(t, child, below)
			for k, x := range abscissas {
				sum[k] += below[k]
				previous := float64((old.met - old.share) * inverse[k])
				credit += float64(below[k] * ((c.met-c.share)/c.at(x) - previous))
			}
		}
		out[f.GroupOf[n.Column]] += credit
		conditions[n.Column], *product, products = old, sum, products[:len(products)-1]
	}
	for _, t := range f.Trees {
		walk(t, 0, new(weights))
	}
	return out
}
