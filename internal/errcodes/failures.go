package errcodes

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
		"the node that had it is gone":      "the node that held the lease is gone",
		"the last node that had it is gone": "the node that held the last lease is gone",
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
