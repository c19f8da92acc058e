package client

import (
	"math"
	"strconv"
)

// OriginalScore compares answers with those of another model, such as the one from which the Brain
// was imported. Fractions lie in 0..1.
type OriginalScore struct {
	// Rows counts the rows that have an answer of the other model.
	Rows int `json:"rows"`
	// AgreementPlain and AgreementEncrypted are the fractions of them with the same label; 0 for a
	// Brain that answers a number.
	AgreementPlain     float64 `json:"agreement_plain"`
	AgreementEncrypted float64 `json:"agreement_encrypted"`
	// DifferenceMean and DifferenceMax are the mean and the largest difference between the encrypted
	// answers and the other model's.
	DifferenceMean float64 `json:"difference_mean"`
	DifferenceMax  float64 `json:"difference_max"`
}

// addOriginal adds a row that has an answer of the other model: a label, or a number as the table
// has it.
func (s *score) addOriginal(original string, plain, encrypted Answer) {
	if s.report.Original == nil {
		s.report.Original = new(OriginalScore)
	}
	o := s.report.Original
	if s.target == "" {
		o.Rows++
		o.AgreementPlain += float64(count(plain.Label == original))
		o.AgreementEncrypted += float64(count(encrypted.Label == original))
		return
	}
	want, err := strconv.ParseFloat(original, 64)
	if err != nil || math.IsNaN(want) || math.IsInf(want, 0) {
		return // the table reader rejects non-numeric cells, but JSON can have a string here
	}
	got, _ := encrypted.Get(s.target)
	o.Rows++
	o.DifferenceMean += math.Abs(got - want)
	o.DifferenceMax = max(o.DifferenceMax, math.Abs(got-want))
}

// finish turns sums into means.
func (o *OriginalScore) finish() {
	rows := float64(max(o.Rows, 1))
	o.AgreementPlain /= rows
	o.AgreementEncrypted /= rows
	o.DifferenceMean /= rows
}
