package state

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
)

// standing has the tables that tell how good and how busy the Brains are.
type standing struct {
	exams map[ExamID]Exam
	usage map[abi.BrainID]usage
}

func newStanding() standing { return standing{map[ExamID]Exam{}, map[abi.BrainID]usage{}} }

func (t *standing) clone() standing { return standing{maps.Clone(t.exams), maps.Clone(t.usage)} }

func (t *standing) empty() bool { return len(t.exams)+len(t.usage) == 0 }

func (t *standing) countScores(examiner abi.Address) (own, all int) {
	for id, e := range t.exams {
		if all += len(e.Scores); id.Examiner == examiner {
			own += len(e.Scores)
		}
	}
	return own, all
}

// code codes the section after that of pools. Like that, it is left out if it is empty.
func (t *standing) code(c *coder) {
	if c.version < snapshotClustered+level.Exams || c.reading && !c.more() || !c.reading && t.empty() {
		return
	}
	codeTable(c, "exams", &t.exams, ScoresMax, codeExam, compareExamIDs)
	codeTable(c, "usage", &t.usage, abi.BrainsMax, func(c *coder, id *abi.BrainID, u *usage) {
		c.u16((*uint16)(id))
		c.time(&u.usedMS)
		c.time(&u.noticeEndsMS)
	}, compareBrainIDs)
	if t.empty() {
		c.failf("the section of exams and usage is empty")
	}
}

func codeExam(c *coder, id *ExamID, e *Exam) {
	c.str(&id.Name, abi.NameBytesMax)
	c.fixed(id.Examiner[:])
	e.ExamID = *id
	c.fixed(e.Commitment[:])
	c.u32(&e.Rows)
	c.fixed(e.Salt[:])
	c.time(&e.CreatedMS)
	c.time(&e.OpenedMS)
	list(c, &e.Scores, ScoresPerExaminerMax, func(c *coder, s *Score) {
		c.str(&s.Brain, abi.NameBytesMax)
		c.fixed(s.Module[:])
		c.u32(&s.Right)
	})
}

// checkStanding returns ErrSnapshot if an invariant about exams or usage does not hold.
func (s *State) checkStanding() error {
	for id, e := range s.standing.exams {
		invalid := func(x Score) bool { return !abi.ValidName(x.Brain) || x.Right > e.Rows }
		if !abi.ValidName(id.Name) || e.Rows == 0 || e.Salt.IsZero() != (e.OpenedMS == 0) ||
			max(e.CreatedMS, e.OpenedMS) > s.nowMS || len(e.Scores) == 0 ||
			slices.ContainsFunc(e.Scores, invalid) {
			return broken("exam %.80q has invalid fields", id.Name)
		}
	}
	for id, u := range s.standing.usage {
		if _, ok := s.network.licences[id]; !ok || u.usedMS > s.nowMS {
			return broken("slot %d has an invalid usage", id)
		}
	}
	return nil
}

func (s *State) rewindStanding(by shift) {
	for id, e := range s.standing.exams {
		by.past(&e.CreatedMS)
		by.past(&e.OpenedMS)
		s.standing.exams[id] = e
	}
	s.useAllLicences()
}
