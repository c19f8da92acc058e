package parity

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

// A Scale converts the probability of an adverse class to points. Score points stand for Odds good
// rows to each adverse one, and each PDO further points double the odds.
type Scale struct {
	Score, Odds, PDO float64
	// Low and High limit the points.
	Low, High float64
}

var errScale = errors.New("write SCORE,ODDS,PDO, as in 600,50,20, and optionally the lowest and " +
	"the highest points")

// ParseScale parses a scale in the form SCORE,ODDS,PDO[,LOW,HIGH].
func ParseScale(text string) (*Scale, error) {
	fields := strings.SplitN(text, ",", 6)
	if len(fields) != 3 && len(fields) != 5 {
		return nil, errScale
	}

	s := &Scale{Low: -math.MaxFloat32, High: math.MaxFloat32}
	targets := []*float64{&s.Score, &s.Odds, &s.PDO, &s.Low, &s.High}
	for i, field := range fields {
		v, err := strconv.ParseFloat(strings.TrimSpace(field), 64)
		if err != nil || !(math.Abs(v) <= math.MaxFloat32) {
			return nil, errScale
		}
		*targets[i] = v
	}

	if s.Odds <= 0 || s.PDO == 0 || s.Low >= s.High {
		return nil, errScale
	}
	return s, nil
}

func (s *Scale) points(p float64) float64 {
	points := s.Score - s.PDO*(logit(p)+math.Log(s.Odds))/math.Ln2
	return min(max(points, s.Low), s.High)
}

func logit(p float64) float64 {
	p = min(max(p, 0), 1)
	return math.Log(p / (1 - p))
}

func sigmoid(x float64) float64 { return 1 / (1 + math.Exp(-x)) }

// isProbability reports whether v lies between 0 and 1, up to rounding.
func isProbability(v float64) bool { return v >= -probabilityNoise && v <= 1+probabilityNoise }

// hasProbabilities reports whether all of a model's values are probabilities.
func (m Model) hasProbabilities() bool {
	for _, output := range m.Outputs {
		for _, v := range output.Values {
			if !isProbability(v) {
				return false
			}
		}
	}
	return true
}

// softmax returns the probabilities of a classifier whose outputs are logits.
func (m Model) softmax() Model {
	out := Model{Classifier: true}
	for _, own := range m.Outputs {
		values := make([]float64, len(own.Values))
		for row, v := range own.Values {
			if m.Margin {
				values[row] = sigmoid(v)
				continue
			}
			sum := 0.0
			for _, other := range m.Outputs {
				sum += math.Exp(other.Values[row] - v)
			}
			values[row] = 1 / sum
		}
		out.Outputs = append(out.Outputs, Output{own.Name, values})
	}
	return out
}
