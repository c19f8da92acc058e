package state

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	statement "github.com/cerberus-host/cerberus/internal/study/signed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// Study returns a study without its contributions.
func (v *View) Study(digest abi.Digest) (Study, bool) {
	x, ok := v.s.studies[digest]
	if !ok {
		return Study{}, false
	}
	return *x, true
}

// Studies returns all studies, the oldest first.
func (v *View) Studies() []Study {
	list := make([]Study, 0, len(v.s.studies))
	for _, x := range slices.SortedFunc(maps.Values(v.s.studies), compareStudies) {
		list = append(list, *x)
	}
	return list
}

// Contribution returns the contribution of an address to a study.
func (v *View) Contribution(study abi.Digest, who abi.Address) (Contribution, bool) {
	if x, ok := v.s.studies[study]; ok {
		if n, _ := v.s.contributionOf(x, who); n != nil {
			return *n, true
		}
	}
	return Contribution{}, false
}

// Contributions returns at most limit contributions to a study in the order of the log, beginning
// at position from. Withdrawn contributions keep their positions.
func (v *View) Contributions(study abi.Digest, from, limit int) []Contribution {
	all := v.s.contributions[study]
	if from < 0 || from >= len(all) || limit <= 0 {
		return nil
	}
	page := make([]Contribution, min(limit, len(all)-from))
	for i := range page {
		page[i] = *all[from+i]
	}
	return page
}

// NullifierUsed reports whether a member has contributed to a study, even if they withdrew later.
func (v *View) NullifierUsed(study abi.Digest, nullifier [32]byte) bool {
	index, ok := v.s.studyIndexes[study]
	return ok && index.nullifiers[nullifier]
}

// MayReadStudyBlob reports whether who is a reader of a study that keeps the blob.
func (v *View) MayReadStudyBlob(who abi.Address, study, blob abi.Digest) bool {
	x, ok := v.s.studies[study]
	return ok && x.MayRead(who) &&
		(v.s.studyIndexes[study].blobs[blob] || slices.Contains(x.blobs(), blob))
}

// StudyCost returns the micro-units that opening a study with these terms would set aside.
func (v *View) StudyCost(t *statement.Terms) (uint64, error) {
	_, total, err := v.s.studyCost(t)
	if err != nil {
		return 0, err
	}
	return total, nil
}

// StudiesDue reports whether AdvanceStudies would have work to do at the given time.
func (v *View) StudiesDue(nowMS int64) bool {
	for _, x := range v.s.studies {
		if v.s.choreOf(x, max(nowMS, v.s.nowMS)) != choreNone {
			return true
		}
	}
	return false
}

// CheckStudyCommand returns the refusal that the command of a study's party would get at the given
// time, and changes nothing. It does not require the holders of an enclosed blob, so a node can
// call it before it stores the blob. repeated reports that the state already records the command.
// It also checks the commands that change pools.
func (v *View) CheckStudyCommand(cmd *raftlogv1.Command, nowMS int64) (repeated bool, err error) {
	if !commandIndex().byKind[cmd.GetType()].has(hasDryRun) {
		return false, unknownType(cmd.GetType())
	}
	later := *v.s // shares the tables, which a dry run only reads
	later.nowMS = max(later.nowMS, nowMS)
	entry, err := EncodeCommand(cmd, later.nowMS)
	if err != nil {
		return false, err
	}
	decoded, refused := decodeCommand(entry, later.level)
	if refused != nil {
		return false, refused
	}
	c := &call{State: &later, cmd: &decoded, signer: decoded.key.signer, dryRun: true}
	if refused := c.dispatch(&decoded); refused != nil {
		return false, refused
	}
	return c.resp.Existing, nil
}
