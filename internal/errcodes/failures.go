package errcodes

import "strings"

// The stored messages of attempts that were lost with their machine, and the start of a miner's
// message about a proof that it could not replicate.
const (
	nodeGone        = "the node that had it is gone"
	lastNodeGone    = "the last node that had it is gone"
	workerGone      = "the worker that had it is gone"
	BundleNotStored = "the bundle could not be stored: "
)

// LostToNetwork reports whether a failure message, in its stored or displayed wording, says that
// machines of the cluster could not reach each other. The log has no code for that cause.
func LostToNetwork(message string) bool {
	for _, stored := range []string{nodeGone, lastNodeGone, workerGone} {
		if message == stored || message == FailureText(stored) {
			return true
		}
	}
	return strings.HasPrefix(message, BundleNotStored+"too_few_copies") ||
		strings.HasPrefix(message, BundleNotStored+"not_ready")
}

// FailureTexts maps the failure messages that the state machine stores with a task to the wording
// that users see. The keys are part of the replicated state and never change; the values may.
func FailureTexts() map[string]string {
	const (
		busy   = "the nodes that may run it had others to run, "
		isBusy = "the eligible nodes were busy, "
	)
	return map[string]string{
		"too few verdicts came in time":     "too few verdicts arrived before the deadline",
		"the proof did not come in time":    "the proof did not arrive before the deadline",
		"no node had time for the proof":    "no node generated the proof before the deadline",
		"what the proof needs was revoked":  "a blob that the proof needs was revoked",
		"its client removed the task":       "the client removed the task",
		nodeGone:                            "the node that held the lease is gone",
		lastNodeGone:                        "the node that held the last lease is gone",
		"no node in its regions runs tasks": "no node in the task's regions runs tasks",

		"more proofs were asked for than nodes can make": "too many deferred proofs are pending",
		"the nodes that may run it are silent":           "the eligible nodes are not responding",

		busy + "or cannot run its Plan": isBusy + "or cannot run the task's Plan",
		busy + "cannot run its Plan, or have no bond that covers its price": isBusy +
			"cannot run the task's Plan, or have no bond that covers its price",
	}
}

// FailureText returns the wording to display for a task's stored failure message. A message that
// is not in [FailureTexts], such as a miner's own, is returned unchanged.
func FailureText(stored string) string {
	if text, ok := FailureTexts()[stored]; ok {
		return text
	}
	return stored
}
