package admin

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// An Exam is a test set with the scores of Brains on it. The scores rest on the examiner's word,
// until the exam is open and another party has repeated them.
type Exam struct {
	Name     string      `json:"name"`
	Examiner abi.Address `json:"examiner"`
	// Commitment is the salted digest of the file, which has Rows rows.
	Commitment abi.Digest `json:"commitment"`
	Rows       int        `json:"rows"`
	Created    time.Time  `json:"created"`
	// Opened and Salt are zero while the file is hidden.
	Opened time.Time  `json:"opened,omitzero"`
	Salt   abi.Digest `json:"salt,omitzero"`
	// Scores are sorted, best first.
	Scores []ExamScore `json:"scores"`
}

// An ExamScore is the result of one version of a Brain. A refused row counts as wrong.
type ExamScore struct {
	Brain  string     `json:"brain"`
	Module abi.Digest `json:"module"`
	Right  int        `json:"right"`
	// Accuracy is the fraction of right answers. Low and High bound its 95 % Wilson interval.
	Accuracy float64 `json:"accuracy"`
	Low      float64 `json:"low"`
	High     float64 `json:"high"`
}

func (s *ExamScore) setInterval(rows int) {
	const z = 1.959963984540054
	right, n := float64(s.Right), float64(rows)
	centre, half := (right+z*z/2)/(n+z*z), z*math.Sqrt(right*(n-right)/n+z*z/4)/(n+z*z)
	s.Accuracy, s.Low, s.High = right/n, max(centre-half, 0), min(centre+half, 1)
}

// Exams lists the cluster's exams by name and examiner.
func (c *Client) Exams(ctx context.Context) ([]Exam, error) {
	resp, err := c.conn.Exams.ListExams(ctx, &cerberusv1.ListExamsRequest{})
	if err != nil {
		return nil, base.WrapRPC("list exams", err)
	}
	list := []Exam{}
	for _, m := range resp.GetExams() {
		e := Exam{Name: m.GetName(), Rows: int(m.GetRows())}
		e.Created = time.UnixMilli(m.GetCreatedMs()).UTC()
		copy(e.Examiner[:], m.GetExaminer())
		copy(e.Commitment[:], m.GetCommitment())
		if copy(e.Salt[:], m.GetSalt()) > 0 {
			e.Opened = time.UnixMilli(m.GetOpenedMs()).UTC()
		}
		valid := abi.ValidName(e.Name) && e.Rows > 0
		for _, s := range m.GetScores() {
			score := ExamScore{Brain: s.GetBrain(), Right: int(s.GetRight())}
			copy(score.Module[:], s.GetModule())
			score.setInterval(e.Rows)
			e.Scores = append(e.Scores, score)
			valid = valid && abi.ValidName(score.Brain) && score.Right <= e.Rows
		}
		if !valid {
			return nil, fmt.Errorf("%w: the node sent the invalid exam %.80q", client.ErrVerification, e.Name)
		}
		slices.SortStableFunc(e.Scores, func(a, b ExamScore) int { return cmp.Compare(b.Right, a.Right) })
		list = append(list, e)
	}
	return list, nil
}

// examCommitment returns the salted digest of a file.
func examCommitment(salt abi.Digest, file []byte) abi.Digest {
	return abi.LabelledDigest("cerberus exam v1", slices.Concat(salt[:], file))
}

// examSalt derives a secret salt from a deterministic signature, so that it needs no storage.
func (c *Client) examSalt(name string, file []byte) abi.Digest {
	content := abi.SumDigest(file)
	signature := c.conn.Identity.Sign(
		abi.LabelledDigest("cerberus exam salt v1", append(content[:], name...)))
	return abi.SumDigest(signature[:])
}

// CheckExamFile returns an [client.ErrVerification] unless a file is that of an exam. Before the
// opening, only the examiner can tell, and others get an [client.ErrUsage].
func (c *Client) CheckExamFile(e *Exam, file []byte) error {
	salt := e.Salt
	if salt.IsZero() && e.Examiner != c.conn.Address() {
		return fmt.Errorf("%w: exam %s is still hidden; its examiner must run `cerberus exam open`",
			client.ErrUsage, e.Name)
	} else if salt.IsZero() {
		salt = c.examSalt(e.Name, file)
	}
	if !examCommitment(salt, file).Equal(e.Commitment) {
		return fmt.Errorf("%w: the file is not that of exam %s; every byte counts, so a file that was "+
			"edited or saved again does not match", client.ErrVerification, e.Name)
	}
	return nil
}

// RecordScore adds a Brain's score on a file to this client's exam of that name, and creates the
// exam if necessary. Of the file, only a salted digest is sent.
func (c *Client) RecordScore(
	ctx context.Context, name string, file []byte, b *client.Brain, right, rows int,
) error {
	commitment := examCommitment(c.examSalt(name, file), file)
	module := b.Module()
	_, err := c.conn.Exams.RecordScore(ctx, &cerberusv1.RecordScoreRequest{
		Exam: name, Commitment: commitment[:], Rows: uint32(rows), Brain: b.Name(), Module: module[:],
		Right: uint32(right),
	})
	return base.WrapRPC("record the score", err)
}

// OpenExam publishes the salt of this client's exam, so that others can check its file. Versions
// that are registered afterwards cannot enter. The file itself is not sent.
func (c *Client) OpenExam(ctx context.Context, e *Exam, file []byte) error {
	if err := c.CheckExamFile(e, file); err != nil {
		return err
	}
	salt := c.examSalt(e.Name, file)
	return c.endExam(ctx, "open the exam", e, salt[:])
}

// RemoveExam removes an exam with its scores. The caller must be its examiner or an admin.
func (c *Client) RemoveExam(ctx context.Context, e *Exam) error {
	return c.endExam(ctx, "remove the exam", e, nil)
}

func (c *Client) endExam(ctx context.Context, action string, e *Exam, salt []byte) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Exams.EndExam(ctx,
		&cerberusv1.EndExamRequest{Exam: e.Name, Examiner: e.Examiner[:], Salt: salt})
	return base.WrapRPC(action, err)
}
