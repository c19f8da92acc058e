package exams

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/audit"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
)

// A Verification repeats the scores of an open exam.
type Verification struct {
	client *client.Client
	exam   *admin.Exam
	file   []byte
	// scores are those to repeat.
	scores    []admin.ExamScore
	certified map[abi.Digest]*gateway.Grade
}

// A Verdict is the result of repeating one score.
type Verdict int

const (
	// NotRepeated means that the Brain could not be graded.
	NotRepeated Verdict = iota
	// Differs means that the new grade contradicts the score.
	Differs
	// Verified means that the Brain was asked again, and has earned its score.
	Verified
	// Certified means that a certificate gives exactly the score.
	Certified
	// CertifiedNearly means that a certificate gives another score, within the Brain's stated error.
	CertifiedNearly
)

// An Outcome compares a recorded score with a new grade.
type Outcome struct {
	Score   admin.ExamScore
	Verdict Verdict
	// Grade is not valid if the verdict is [NotRepeated].
	Grade *gateway.Grade
}

// NewVerification checks that file is the content of an exam's table. It selects the scores of the
// named Brains, or all scores if there are no names.
func NewVerification(
	c *client.Client, e *admin.Exam, file []byte, brains []string,
) (*Verification, error) {
	for _, name := range brains {
		if !slices.ContainsFunc(e.Scores, func(s admin.ExamScore) bool { return s.Brain == name }) {
			return nil, usage.Errorf("exam %s has no score of %.80q", e.Name, name)
		}
	}

	if err := admin.New(c).CheckExamFile(e, file); err != nil {
		return nil, err
	}

	scores := slices.DeleteFunc(slices.Clone(e.Scores), func(s admin.ExamScore) bool {
		return len(brains) > 0 && !slices.Contains(brains, s.Brain)
	})
	return &Verification{
		client: c, exam: e, file: file, scores: scores, certified: map[abi.Digest]*gateway.Grade{},
	}, nil
}

// AddCertificate grades a sealed Brain by a file from "cerberus seal prove", so that it need not be
// asked. The options say how to read the exam's table.
func (v *Verification) AddCertificate(
	ctx context.Context, name string, options client.RowOptions,
) error {
	data, err := userfile.Read(name, certificate.BytesMax)
	if err != nil {
		return err
	}

	cert, err := v.client.VerifyCertificate(ctx, data, v.exam.Examiner)
	if err != nil {
		return err
	}

	module := cert.Model.Module()
	i := indexOfModule(v.scores, module)
	if i < 0 {
		return usage.Errorf("no score to verify is that of its module %s", module)
	}

	seal, err := v.client.Seal(ctx, v.scores[i].Brain, client.SealOptions{})
	if err != nil {
		return fmt.Errorf("find its author: %w", err)
	}
	if err := audit.CheckAuthor(cert, seal.Author); err != nil {
		return err
	}

	table, err := cert.Model.ReadRows(bytes.NewReader(v.file), options)
	if err != nil {
		return err
	}

	grade, err := audit.Grade(ctx, cert, table)
	if err != nil {
		return err
	}
	v.certified[module] = grade
	return nil
}

// Run returns an outcome for each score, even with an error. It calls regrade with NAME@DIGEST for
// each Brain without a certificate, and goes on after a failure, since a version may have been
// retired. The error names the scores that differ or, if none does, those that were not repeated.
func (v *Verification) Run(regrade func(ref string) (*gateway.Grade, error)) ([]Outcome, error) {
	var outcomes []Outcome
	var wrong, failed error
	for _, s := range v.scores {
		var err error
		grade, certified := v.certified[s.Module]
		if !certified {
			grade, err = regrade(s.Brain + "@" + s.Module.String())
		}

		o := Outcome{Score: s, Grade: grade}
		switch {
		case err != nil:
			o.Verdict = NotRepeated
			failed = errors.Join(failed, fmt.Errorf("%s: %w", s.Brain, err))
		case grade.Rows != v.exam.Rows || max(grade.Right-s.Right, s.Right-grade.Right) > grade.Close:
			o.Verdict = Differs
			wrong = errors.Join(wrong, v.differenceError(s, grade))
		case !certified:
			o.Verdict = Verified
		case grade.Right == s.Right:
			o.Verdict = Certified
		default:
			o.Verdict = CertifiedNearly
		}
		outcomes = append(outcomes, o)
	}
	return outcomes, cmp.Or(wrong, failed)
}

func (v *Verification) differenceError(s admin.ExamScore, grade *gateway.Grade) error {
	return fmt.Errorf("%w: %s has %d of %d right, not %d of %d; check whether the examiner used flags "+
		"such as --label or --ignore",
		client.ErrVerification, s.Brain, grade.Right, grade.Rows, s.Right, v.exam.Rows)
}
