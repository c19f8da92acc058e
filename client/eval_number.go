package client

import (
	"fmt"
	"math"
	"strconv"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// NumberScore compares the numbers that a Brain answered with the right ones, in their unit.
type NumberScore struct {
	// Name is the number that is compared: the one that the column with the right answers is named
	// for, or else the first that the Brain answers.
	Name string `json:"name"`
	// MeanErrorPlain and MeanErrorEncrypted are means of absolute errors. The others are roots of
	// mean squares, which large errors count more in.
	MeanErrorPlain     float64 `json:"mean_error_plain"`
	MeanErrorEncrypted float64 `json:"mean_error_encrypted"`
	RMSErrorPlain      float64 `json:"rms_error_plain"`
	RMSErrorEncrypted  float64 `json:"rms_error_encrypted"`
	// R2Plain and R2Encrypted are the shares of the variance of the right answers that the Brain
	// explains: 1 for one that is always right, 0 for one that always answers their mean. They are 0
	// if all right answers are the same.
	R2Plain     float64 `json:"r2_plain"`
	R2Encrypted float64 `json:"r2_encrypted"`
	// DifferenceMax is the largest difference between a plain and an encrypted answer.
	DifferenceMax float64 `json:"difference_max"`

	// rows, mean and spread are of the right answers; spread is the sum of squared distances from
	// the mean.
	rows, mean, spread float64
}

// numeric reports whether the Brain answers numbers and no labels.
func (b *Brain) numeric() bool {
	return len(b.manifest.Answer.Labels) == 0 && len(b.manifest.Answer.Numbers) > 0
}

// target is the number that a table has the right values of; empty for a Brain that answers labels.
func (b *Brain) target(table *Rows) string {
	if !b.numeric() {
		return ""
	}
	for _, name := range b.manifest.Answer.Numbers {
		if ingest.SameColumn(name, table.label) {
			return name
		}
	}
	return b.manifest.Answer.Numbers[0]
}

func (s *score) addNumber(right string, plain, encrypted Answer) error {
	want, err := strconv.ParseFloat(right, 64)
	if err != nil || math.IsNaN(want) || math.IsInf(want, 0) {
		return fmt.Errorf("%w: the expected answer %.80q is not a number", ErrUsage, right)
	}
	p, _ := plain.Get(s.target) // an answer has every number that the manifest names
	e, _ := encrypted.Get(s.target)
	if s.report.Number == nil {
		s.report.Number = &NumberScore{Name: s.target}
	}
	n := s.report.Number
	n.rows++
	before := want - n.mean
	n.mean += before / n.rows
	n.spread += before * (want - n.mean)
	n.MeanErrorPlain += math.Abs(p - want)
	n.MeanErrorEncrypted += math.Abs(e - want)
	n.RMSErrorPlain += (p - want) * (p - want)
	n.RMSErrorEncrypted += (e - want) * (e - want)
	n.DifferenceMax = max(n.DifferenceMax, math.Abs(p-e))
	return nil
}

// finish turns sums into means.
func (n *NumberScore) finish(rows float64) {
	if n.spread > 0 {
		n.R2Plain, n.R2Encrypted = 1-n.RMSErrorPlain/n.spread, 1-n.RMSErrorEncrypted/n.spread
	}
	n.rows, n.mean, n.spread = 0, 0, 0
	n.MeanErrorPlain /= rows
	n.MeanErrorEncrypted /= rows
	n.RMSErrorPlain = math.Sqrt(n.RMSErrorPlain / rows)
	n.RMSErrorEncrypted = math.Sqrt(n.RMSErrorEncrypted / rows)
}
