package client

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// NumberScore compares the numbers that a Brain answered with the expected values, in their unit.
type NumberScore struct {
	// Name identifies the compared number: the one named like the column of expected values, or else
	// the first in the Brain's answer.
	Name string `json:"name"`
	// MeanErrorPlain and MeanErrorEncrypted are mean absolute errors. RMSErrorPlain and
	// RMSErrorEncrypted are root mean square errors, which give large errors more weight.
	MeanErrorPlain     float64 `json:"mean_error_plain"`
	MeanErrorEncrypted float64 `json:"mean_error_encrypted"`
	RMSErrorPlain      float64 `json:"rms_error_plain"`
	RMSErrorEncrypted  float64 `json:"rms_error_encrypted"`
	// R2Plain and R2Encrypted are the fractions of the expected values' variance that the Brain
	// explains: 1 if it is always right, and 0 if it always answers their mean. They are 0 if all
	// expected values are equal.
	R2Plain     float64 `json:"r2_plain"`
	R2Encrypted float64 `json:"r2_encrypted"`
	// DifferenceMax is the largest difference between a plain and an encrypted answer.
	DifferenceMax float64 `json:"difference_max"`

	// rows, mean and spread describe the expected values; spread is the sum of squared distances from
	// the mean.
	rows, mean, spread float64
}

// numeric reports whether the Brain answers numbers and no labels.
func (b *Brain) numeric() bool {
	return len(b.manifest.Answer.Labels) == 0 && len(b.manifest.Answer.Numbers) > 0
}

// singleNumbers returns the declared numbers of the answer that are no vectors.
func (b *Brain) singleNumbers() []string {
	isVector := func(name string) bool { return b.manifest.Answer.Lengths[name] > 0 }
	return slices.DeleteFunc(slices.Clone(b.manifest.Answer.Numbers), isVector)
}

// target returns the name of the number for which a table has expected values, or "" for a Brain
// that answers labels.
func (b *Brain) target(table *Rows) (string, error) {
	if !b.numeric() {
		return "", nil
	}

	declared := b.manifest.Answer
	expected := func(name string) bool { return ingest.SameColumn(name, table.label) }
	flat := hostcall.FlatNames(declared.Numbers, declared.Lengths)
	if i := slices.IndexFunc(flat, expected); i >= 0 {
		return flat[i], nil
	}

	name := declared.Numbers[max(0, slices.IndexFunc(declared.Numbers, expected))]
	if declared.Lengths[name] > 0 {
		return "", fmt.Errorf("%w: %q is a vector, and only one number can be compared; name the column "+
			"of expected answers like a number or an element, such as %q", ErrUsage, name, name+"[0]")
	}
	return name, nil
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
