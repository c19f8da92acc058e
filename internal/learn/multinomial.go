package learn

import (
	"fmt"
	"math"
)

// Multinomial is the task of fitting a multinomial logistic regression with a squared penalty:
// C times the sum of the examples' cross entropies, plus |w|^2 / 2.
type Multinomial struct {
	Rows []Sparse
	// Labels has the classes of each row. Several classes share the row's probability equally.
	Labels [][]int
	// Dim is the length of the dense form of a row, and Classes the number of classes.
	Dim, Classes int
	// C is the weight of the data against the penalty.
	C       float64
	Options Options
}

// Fit returns the weights of each class, with its bias after the last of them.
func (m *Multinomial) Fit() ([][]float64, error) {
	if len(m.Rows) != len(m.Labels) {
		return nil, fmt.Errorf("%w: %d rows, %d labels", ErrShape, len(m.Rows), len(m.Labels))
	}

	// The weights of one column are adjacent, so a sparse row touches few cache lines.
	w := make([]float64, (m.Dim+1)*m.Classes)
	if _, err := Minimise(m.objective, w, m.Options); err != nil {
		return nil, err
	}

	byClass := make([][]float64, m.Classes)
	for i, v := range w {
		byClass[i%m.Classes] = append(byClass[i%m.Classes], v)
	}
	return byClass, nil
}

func (m *Multinomial) objective(w, grad []float64) float64 {
	var value float64
	biases := m.Dim * m.Classes
	for i, v := range w {
		penalty := 1.0
		if i >= biases {
			penalty = biasPenalty
		}
		grad[i] = penalty * v
		value += penalty * v * v / 2
	}

	p := make([]float64, m.Classes)
	for i, row := range m.Rows {
		copy(p, w[biases:])
		for k, j := range row.Index {
			addScaled(p, w[int(j)*m.Classes:][:m.Classes], row.Value[k])
		}
		Softmax(p)

		// The gradient of the cross entropy by the scores is the probabilities minus the labels.
		share := 1 / float64(len(m.Labels[i]))
		for _, class := range m.Labels[i] {
			value -= m.C * share * math.Log(max(p[class], math.SmallestNonzeroFloat64))
			p[class] -= share
		}
		for k, j := range row.Index {
			addScaled(grad[int(j)*m.Classes:], p, m.C*row.Value[k])
		}
		addScaled(grad[biases:], p, m.C)
	}
	return value
}
