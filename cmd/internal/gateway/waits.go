package gateway

import (
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/phases"
)

// BootstrapTimeout is the time that a frontend allows for one question to a Brain that bootstraps:
// an hour for the keys, and one for each of two members or for a node and the rerun.
const BootstrapTimeout = 3 * time.Hour

const (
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
		case e.Phase == phases.Overdue, e.Phase == phases.Loss: // they neither begin nor end a wait
		case e.Phase == phases.WaitForMachine:
			if !now().Before(stallDue) {
				stallDue = now().Add(waitInterval)
				report("the task waits: " + e.Detail)
			}
		case e.Phase != phases.WaitForNode:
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
	// WarningKeptVersion is the code of the notice that another version is active than the pinned one.
	WarningKeptVersion = "kept_version"
	// WarningMembersChanged is the code of the warning that a seal has other members than before.
	WarningMembersChanged = "members_changed"
)

// WarningOf returns the warning that an event of the client carries, if any.
func WarningOf(e client.Event) (Warning, bool) {
	switch e.Phase {
	case phases.PayAgain:
		return Warning{Code: WarningPayAgain, Text: e.Detail}, true
	case phases.ShortBlocks:
		return Warning{Code: WarningShortBlocks, Text: e.Detail}, true
	case phases.FewControls:
		return Warning{Code: WarningFewControls, Text: e.Detail}, true
	case phases.KeptVersion:
		return Warning{Code: WarningKeptVersion, Text: e.Detail}, true
	case phases.MembersChanged:
		return Warning{Code: WarningMembersChanged, Text: e.Detail}, true
	}
	return Warning{}, false
}
