package onnx

import (
	"fmt"
	"math"
)

// votes turns the scores of a support vector machine, one for each pair of classes, into how
// many pairs each class won.
func votes(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	classes, err := pairClasses(n, in[0])
	if err != nil {
		return nil, err
	}
	rows := in[0].Shape[0]
	to, err := r.tensor(rows, classes)
	if err != nil {
		return nil, err
	}
	at := 0
	for i := range rows {
		won := to.Values[i*classes : (i+1)*classes]
		for a := range classes {
			for b := a + 1; b < classes; b++ {
				if in[0].Values[at] > 0 {
					won[a]++
				} else {
					won[b]++
				}
				at++
			}
		}
	}
	return []*Tensor{to}, nil
}

func pairClasses(n *Node, x *Tensor) (int, error) {
	classes := n.Int("classes", 0)
	if classes < 2 || classes > 4096 || len(x.Shape) != 2 || x.Shape[1] != classes*(classes-1)/2 {
		return 0, fmt.Errorf("%d classes for scores of shape %v", classes, x.Shape)
	}
	return classes, nil
}

// coupling finds the probabilities of all classes that agree best with those of each pair, by
// the second method of Wu, Lin and Weng, "Probability Estimates for Multi-class Classification
// by Pairwise Coupling" (2004), which libsvm and so scikit-learn use.
func coupling(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	classes, err := pairClasses(n, in[0])
	if err != nil {
		return nil, err
	}
	rows, pairs := in[0].Shape[0], in[0].Shape[1]
	to, err := r.tensor(rows, classes)
	if err != nil {
		return nil, err
	}
	if err := r.spend(rows, couplingRounds, classes, classes); err != nil {
		return nil, err
	}
	matrix := make([]float64, classes*classes)
	for i := range rows {
		couplingMatrix(matrix, in[0].Values[i*pairs:(i+1)*pairs], classes)
		couple(to.Values[i*classes:(i+1)*classes], matrix)
	}
	return []*Tensor{to}, nil
}

const couplingRounds = 100

// couplingMatrix writes the quadratic form that the probabilities make small.
func couplingMatrix(to, pairs []float64, classes int) {
	clear(to)
	at := 0
	for a := range classes {
		for b := a + 1; b < classes; b++ {
			p := math.Max(1e-7, math.Min(1-1e-7, pairs[at])) // that a is right, of a and b
			to[a*classes+a] += (1 - p) * (1 - p)
			to[b*classes+b] += p * p
			to[a*classes+b] = -p * (1 - p)
			to[b*classes+a] = -p * (1 - p)
			at++
		}
	}
}

func couple(p, matrix []float64) {
	n := len(p)
	fill(p, 1/float64(n))
	slope := make([]float64, n)
	for range couplingRounds {
		clear(slope)
		multiply(slope, matrix, p, n, n, 1)
		height, worst := dot(p, slope), 0.0
		for _, s := range slope {
			worst = math.Max(worst, math.Abs(s-height))
		}
		if worst < 0.005/float64(n) {
			return
		}
		for i := range p {
			step := (height - slope[i]) / matrix[i*n+i]
			p[i] += step
			height = (height + step*(step*matrix[i*n+i]+2*slope[i])) / ((1 + step) * (1 + step))
			for k := range p {
				slope[k] = (slope[k] + step*matrix[i*n+k]) / (1 + step)
				p[k] /= 1 + step
			}
		}
	}
}
