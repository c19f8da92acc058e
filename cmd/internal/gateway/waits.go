package gateway

import (
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/client"
)

// BootstrapTimeout is the time that a frontend allows for one question to a Brain that bootstraps:
// an hour for the keys, and one for each of two members or for a node and the rerun.
const BootstrapTimeout = 3 * time.Hour

const (
	// waitPhase is the event that the client repeats while no node answers.
	waitPhase = "wait for the node"
	// stallPhase is the event of a task that no miner or validator takes.
	stallPhase = "wait for a machine"
	// waitDelay is how long a wait goes unreported, and waitInterval the time between two reports.
	waitDelay    = 8 * time.Second
	waitInterval = 30 * time.Second
)

// ReportWaits returns a receiver of events that reports a long wait for a node, a miner or a
// validator as a line of text, for frontends that show no progress.
func ReportWaits(now func() time.Time, report func(line string)) func(client.Event) {
	var mu sync.Mutex
	var due time.Time // zero while the client does not wait
	var stallDue time.Time
	return func(e client.Event) {
		mu.Lock()
		defer mu.Unlock()
		switch {
		case e.Phase == "rerun": // local work says nothing about the node
		case e.Phase == stallPhase:
			if !now().Before(stallDue) {
				stallDue = now().Add(waitInterval)
				report("the task waits: " + e.Detail)
			}
		case e.Phase != waitPhase:
			due = time.Time{}
		case due.IsZero():
			due = now().Add(waitDelay)
		case now().After(due):
			due = now().Add(waitInterval)
			report("waiting for a node: " + e.Detail)
		}
	}
}

const (
	// WarningPayAgain is the code of the warning before rows are paid for a second time.
	WarningPayAgain = "pay_again"
	// WarningShortBlocks is the code of the warning that a table cannot use long blocks.
	WarningShortBlocks = "short_blocks"
	// WarningFewControls is the code of the warning that a table has too few known rows.
	WarningFewControls = "few_controls"
)

// WarningOf returns the warning that an event of the client carries, if any.
func WarningOf(e client.Event) (Warning, bool) {
	switch e.Phase {
	case "pay again":
		return Warning{Code: WarningPayAgain, Text: e.Detail}, true
	case "short blocks":
		return Warning{Code: WarningShortBlocks, Text: e.Detail}, true
	case "few controls":
		return Warning{Code: WarningFewControls, Text: e.Detail}, true
	}
	return Warning{}, false
}
