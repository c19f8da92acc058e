package party

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// endorsedFile, in the shared folder, lists the issuer's endorsements. The log cannot replace it,
// since nodes can hide a study and remove each one after 30 days.
const endorsedFile = "endorsed.json"

type endorsedStudy struct {
	Study abi.Digest `json:"study"`
	File  []byte     `json:"file"`
	// Eligible is the number of members who may join it.
	Eligible int `json:"eligible"`
}

// A Review is the text that an issuer reads before it endorses a study.
type Review struct {
	Study *Study
	// Text describes the study. Each of its lines ends in a newline.
	Text string
	// Overlaps has a sentence for each endorsed study that asks some of the same members one of the
	// same questions, or nearly the same members any question. The difference of two such results can
	// show the answers of a few members.
	Overlaps []string

	list []byte
	roll *roll
}

// Review checks that the user can endorse a study. list is the issuer's list of members, or nil for
// one that [keepList] recorded. It never comes from the cluster.
func (s *Session) Review(ctx context.Context, st *Study, list []byte) (r *Review, err error) {
	file := st.File
	if err := st.checkIssuer(s.Client.Address()); err != nil {
		return nil, err
	}
	if err := s.checkOpen(st); err != nil {
		return nil, err
	}
	if list == nil {
		if list, err = s.Store.ownList(ctx, file.Members); err != nil {
			return nil, err
		}
	}
	if list == nil {
		return nil, refusal(ErrNotEndorsed, "study %s names the list %s, which `cerberus study members` "+
			"did not make in this home; if you made it elsewhere, pass your own copy with --list",
			st.Ref(), file.Members)
	}
	r = &Review{Study: st, list: list}
	if r.roll, err = parseRoll(file, list); err != nil {
		return nil, err
	}
	if err := r.roll.checkMinimum(file); err != nil {
		return nil, err
	}
	r.Text = describePoll(st, r.roll) + fmt.Sprintf("Pay: %s units each, for at most %d people. "+
		"Ends: %s.\nEndorsing publishes the list with its attributes, and cannot be undone.\n",
		file.Pay, file.Most, file.Ends.Format(time.RFC3339))
	shared, err := s.Store.Shared(ctx)
	if err != nil {
		return nil, err
	}
	defer shared.Unlock()
	_, err = r.findOverlaps(shared)
	return r, err
}

func (st *Study) checkIssuer(me abi.Address) error {
	switch file := st.File; {
	case !file.People():
		return misuseOfKind(st)
	case me != file.Issuer:
		return refusal(protocol.ErrRole, "the issuer of study %s is %s, but your address is %s; "+
			"use the issuer's --home", st.Ref(), file.Issuer, me)
	}
	return nil
}

func (r *roll) checkMinimum(file *study.Study) error {
	if eligible := r.Count(r.ranges); eligible < file.Minimum {
		return refusal(protocol.ErrTooFew, "only %d members may join study %s, which needs %d; the "+
			"owner must widen \"where\" or lower \"minimum\"", eligible, file.Name, file.Minimum)
	}
	return nil
}

// questionsOf returns the wording of each question, by name.
func questionsOf(file *study.Study) map[string]string {
	questions := make(map[string]string)
	for _, c := range file.Columns {
		questions[c.Name] = c.Question
	}
	return questions
}

// sameQuestions returns the questions of a file that have the name or wording of an earlier one.
func sameQuestions(file *study.Study, earlier map[string]string) (names []string) {
	for _, c := range file.Columns {
		for name, text := range earlier {
			if strings.EqualFold(name, c.Name) || text != "" && strings.EqualFold(text, c.Question) {
				names = append(names, c.Name)
				break
			}
		}
	}
	return names
}

// findOverlaps sets r.Overlaps, and returns the endorsed studies. A study that is among them has no
// overlaps, because the issuer has already accepted those.
func (r *Review) findOverlaps(shared *Folder) (endorsed []endorsedStudy, err error) {
	r.Overlaps = nil
	if _, err := shared.ReadJSON(endorsedFile, &endorsed); err != nil || r.among(endorsed) {
		return endorsed, err
	}
	for _, e := range endorsed {
		earlier, err := study.Parse(e.File)
		if err != nil {
			return nil, fmt.Errorf("%w: %s is corrupt: %w", client.ErrStore, shared.path(endorsedFile), err)
		}
		if text := r.overlap(earlier, e.Eligible); text != "" {
			r.Overlaps = append(r.Overlaps, Ref(earlier.Name, e.Study)+" "+text)
		}
	}
	return endorsed, nil
}

func (r *Review) among(endorsed []endorsedStudy) bool {
	return slices.ContainsFunc(endorsed, func(e endorsedStudy) bool {
		return e.Study == r.Study.Digest
	})
}

// overlap describes how the study relates to an earlier one of some of the same members. Since the
// owner can reword a question, it does so for any questions if the two groups are nearly equal.
func (r *Review) overlap(earlier *study.Study, eligible int) string {
	file, own := r.Study.File, r.roll.Count(r.roll.ranges)
	questions := sameQuestions(file, questionsOf(earlier))
	text := "also asks " + strings.Join(questions, ", ")
	if len(questions) == 0 {
		text = "asks nearly the same members (" + strings.Join(earlier.Releases(), "; ") + ")"
	}
	other, err := r.roll.Ranges(whereOf(earlier))
	if earlier.Members != file.Members || err != nil {
		if len(questions) == 0 && max(own-eligible, eligible-own) >= file.Minimum {
			return ""
		}
		return fmt.Sprintf("%s: %d members of another list may join it, and %d this one.", text,
			eligible, own)
	}
	both := other
	for i, mine := range r.roll.ranges {
		both[i] = [2]uint32{max(mine[0], other[i][0]), min(mine[1], other[i][1])}
	}
	common := r.roll.Count(both)
	if common == 0 || len(questions) == 0 && eligible+own-2*common >= file.Minimum {
		return ""
	}
	return fmt.Sprintf("%s: %d members may join both, %d only that study, and %d only this one.", text,
		common, eligible-common, own-common)
}

// Err returns [ErrOverlap] if the study overlaps another and again is false.
func (r *Review) Err(again bool) error {
	if again || len(r.Overlaps) == 0 {
		return nil
	}
	return refusal(ErrOverlap, "study %s overlaps studies that you endorsed; if a question recurs, "+
		"the difference of two results can show the answers of the members who joined only one; "+
		"pass --again to endorse it anyway", r.Study.Ref())
}

// Endorse publishes the list, and lets its members join the study. It records the study before its
// signature leaves, and can be repeated.
func (s *Session) Endorse(ctx context.Context, r *Review, again bool) error {
	st := r.Study
	keys, err := s.rollKeys(r.roll)
	if err != nil {
		return err
	}
	endorsement, err := st.Endorse(s.Signer(), keys.Policy(r.roll.ranges).Bytes())
	if err != nil {
		return stepError(st, err)
	}
	if err := s.recordEndorsement(ctx, r, again); err != nil {
		return err
	}
	err = s.Retry(ctx, func() error {
		if _, err := s.Client.UploadMembers(ctx, r.list); err != nil {
			return err
		}
		return s.Client.EndorseStudy(ctx, &cerberusv1.EndorseStudyRequest{
			Study: st.Digest[:], MembersDigest: endorsement.Members[:], Policy: endorsement.Policy,
			Signature: endorsement.Signature[:],
		})
	})
	if err != nil {
		return err
	}
	return s.Refresh(ctx, st)
}

// recordEndorsement looks for overlaps again under the lock, so that two studies that are endorsed
// at once do not overlook each other.
func (s *Session) recordEndorsement(ctx context.Context, r *Review, again bool) error {
	shared, err := s.Store.Shared(ctx)
	if err != nil {
		return err
	}
	defer shared.Unlock()
	endorsed, err := r.findOverlaps(shared)
	if err != nil || r.among(endorsed) {
		return err
	}
	if err := r.Err(again); err != nil {
		return err
	}
	return shared.WriteJSON(endorsedFile, append(endorsed, endorsedStudy{
		Study: r.Study.Digest, File: r.Study.File.File(), Eligible: r.roll.Count(r.roll.ranges),
	}))
}
