package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// timesWanted is the sample size for medians, and timesLooked the number of recent tasks, of
	// all Brains, that are searched for it.
	timesWanted, timesLooked = 15, 4096
)

// UsualTimes returns how long the newest tasks of a Brain took, in milliseconds: from asking to the
// result, and from there to the proof. These are medians, and 0 where nothing is known.
func (v *View) UsualTimes(brain abi.BrainID) (resultMS, proofMS int64) {
	var results, proofs []int64
	order := v.s.order
	for _, r := range slices.Backward(order[max(0, len(order)-timesLooked):]) {
		if len(proofs) == timesWanted {
			break
		}
		t := v.s.tasks[r.id]
		if t.Brain != brain || t.State != TaskDone {
			continue
		}
		if len(results) < timesWanted {
			results = append(results, t.EndedMS-t.SubmittedMS)
		}
		if t.Attestation.ProvedMS != 0 && !t.Attestation.ByRerun && !t.ProofLater {
			proofs = append(proofs, t.Attestation.ProvedMS-t.EndedMS)
		}
	}
	return median(results), median(proofs)
}

// median returns the lower median, or 0 for an empty list.
func median(list []int64) int64 {
	if len(list) == 0 {
		return 0
	}
	slices.Sort(list)
	return list[(len(list)-1)/2]
}
