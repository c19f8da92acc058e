package state

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// ScoresMax bounds the scores of all exams, and ScoresPerExaminerMax those of one examiner.
const (
	ScoresMax            = 4096
	ScoresPerExaminerMax = 64
)

// ExamID identifies an exam.
type ExamID struct {
	Name     string
	Examiner abi.Address
}

func compareExamIDs(a, b ExamID) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), compareAddresses(a.Examiner, b.Examiner))
}

// Exam is a test set with the scores that its examiner reported.
type Exam struct {
	ExamID

	// Commitment is the salted digest of the file, which has Rows rows.
	Commitment abi.Digest
	Rows       uint32
	// Salt and OpenedMS are zero while the file is hidden.
	Salt                abi.Digest
	CreatedMS, OpenedMS int64
	// Scores is not empty, and is never changed in place.
	Scores []Score
}

// Score is the number of right answers of one version of a Brain.
type Score struct {
	Brain  string
	Module abi.Digest
	Right  uint32
}

// Exams returns all exams, sorted by name and examiner. The caller must not change their scores.
func (v *View) Exams() []Exam {
	return slices.SortedFunc(maps.Values(v.s.standing.exams),
		func(a, b Exam) int { return compareExamIDs(a.ExamID, b.ExamID) })
}

// recordScore adds a score, which cannot change afterwards.
func (c *call) recordScore(m *raftlogv1.RecordScore) (effect, *Error) {
	commitment, badCommitment := parseDigest("commitment", m.GetCommitment())
	module, badModule := parseDigest("module", m.GetModule())
	err := cmp.Or(c.need(RoleClient), c.needSigned(), parseName("exam", m.GetExam()),
		parseName("brain", m.GetBrain()), badCommitment, badModule)
	if err != nil {
		return nil, err
	}
	id, score := ExamID{m.GetExam(), c.signer}, Score{m.GetBrain(), module, m.GetRight()}
	e, ok := c.standing.exams[id]
	if !ok {
		e = Exam{ExamID: id, Commitment: commitment, Rows: m.GetRows(), CreatedMS: c.nowMS}
	}
	registeredMS, known := c.registration(score)
	own, all := c.standing.countScores(c.signer)
	switch {
	case e.Commitment != commitment || e.Rows != m.GetRows():
		return nil, refuse(CodeInvalidArgument, "commitment", causeExamRows)
	case e.Rows == 0 || score.Right > e.Rows:
		return nil, refuse(CodeInvalidArgument, "right", "%d of %d is not a score", score.Right, e.Rows)
	case slices.Contains(e.Scores, score):
		return nil, nil
	case slices.ContainsFunc(e.Scores, func(s Score) bool { return s.Module == module }):
		return nil, refuse(CodeInvalidArgument, "module", causeExamScored)
	case !known:
		return nil, refuse(CodeUnknownModule, "module", "%q has no version %s", score.Brain, module)
	case e.OpenedMS != 0 && registeredMS >= e.OpenedMS:
		return nil, refuse(CodePermissionDenied, "module", causeExamOpened)
	case own >= ScoresPerExaminerMax || all >= ScoresMax:
		return nil, refuse(CodeClientQuota, "", causeExamLimit+": you have %d of %d, and the cluster "+
			"%d of %d", own, ScoresPerExaminerMax, all, ScoresMax)
	}
	return func() {
		e.Scores = append(slices.Clip(e.Scores), score)
		c.standing.exams[id] = e
	}, nil
}

// registration returns the time at which a score's version was registered, or its seal last
// changed.
func (s *State) registration(score Score) (ms int64, ok bool) {
	if x := s.seals[score.Brain]; x != nil {
		return x.PublishedMS, x.Subject == score.Module
	}
	if b := s.brains[s.names[score.Brain]]; b != nil {
		if i := b.version(score.Module); i >= 0 {
			return b.Versions[i].RegisteredMS, true
		}
	}
	return 0, false
}

// endExam opens an exam for its examiner, or removes it for its examiner or an admin. The state
// lacks the file, so verifiers check the salt.
func (c *call) endExam(m *raftlogv1.EndExam) (effect, *Error) {
	examiner, err := parseAddress("examiner", m.GetExaminer())
	if err := cmp.Or(err, c.needSigned()); err != nil {
		return nil, err
	}
	id, remove := ExamID{m.GetExam(), examiner}, len(m.GetSalt()) == 0
	e, ok := c.standing.exams[id]
	switch {
	case examiner != c.signer && (!remove || !c.may(c.signer, RoleAdmin)):
		return nil, refuse(CodePermissionDenied, "examiner", "%s is not the examiner", c.signer)
	case !ok:
		return nil, refuse(CodeInvalidArgument, "exam", causeExamUnknown+": %.80q", id.Name)
	case remove:
		return func() {
			if examiner != c.signer {
				c.note("remove_exam", "name", id.Name, "examiner", examiner)
			}
			delete(c.standing.exams, id)
		}, nil
	case e.OpenedMS != 0:
		return nil, nil
	}
	e.OpenedMS = c.nowMS
	e.Salt, err = parseDigest("salt", m.GetSalt())
	return func() { c.standing.exams[id] = e }, err
}
