package client_test

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestRecordings compares the client's exchanges with the members of a seal with the transcripts in
// testdata/recordings. It observes the client only through its Config and its results.
//
// A transcript has the calls, the changes of the journal and the events in their order, followed by
// the costs and the error. Its digests are those of the real keys and ciphertexts: a table resumes
// without a second payment only if the client reproduces those bytes. The notation is:
//
//	m1, m2, m3   the members, in the order in which the client ranks them
//	node         the node of Config.Node, which is not a member
//	s1, s2, ...  the sessions of vouchers
//	a=1 -b       the fields that a write sets in a journal entry, and those that it drops
//	*            a value that is not compared
//	~            a line that has no fixed place within its step
func TestRecordings(t *testing.T) {
	slowtest.Heavy(t)
	rig := newRecordingRig(t)
	for _, s := range slices.Concat(basicRecordings, faultRecordings, transformedRecordings) {
		t.Run(s.name, func(t *testing.T) { s.check(t, rig) })
	}
}

var basicRecordings = []recordingScenario{
	{name: "row", members: 2, play: (*recording).singleRows},
	{name: "block-stored-key", members: 2, play: (*recording).block},
	{name: "block-renewed-key", members: 2, renew: true, play: (*recording).block},
	{name: "remainder", members: 2, play: (*recording).remainder},
	{name: "long-block", members: 1, long: squeeze.VersionLong, play: (*recording).longBlock},
	{name: "controls", members: 2, renew: true, play: (*recording).controls},
	{name: "resumed-stored-key", members: 2, play: (*recording).resumed},
	{name: "resumed-renewed-key", members: 2, renew: true, play: (*recording).resumed},
	{
		name: "resumed-long-block", members: 1, long: squeeze.VersionLong,
		play: (*recording).resumedLongBlock,
	},
	{name: "session", members: 2, renew: true, play: (*recording).preparedSession},
}

// transformedRecordings come last, because a new seal would renumber the slots of the others.
var transformedRecordings = []recordingScenario{{
	name: "resumed-transformed-block", members: 1, long: squeeze.VersionLong2,
	play: (*recording).resumedLongBlock,
}}

// singleRows asks one row without a journal, and one with a journal.
func (r *recording) singleRows() {
	r.ask()
	r.stream(r.table(1))
}

func (r *recording) block() {
	r.stream(r.table(40))
}

// remainder has one row more than a block, which is too few for a second one.
func (r *recording) remainder() {
	r.stream(r.table(65), deliveryLines...)
}

// longBlock has enough rows for an answer in two parts.
func (r *recording) longBlock() {
	x := func(row int) float64 { return float64(row%64) / (1 << 32) }
	table := new(tally).stream(r.t, 4000, x)
	table.Journal = "run"
	table.OnAnswers = func([]client.RowAnswer) error { return nil } // The tally expects no forest.
	r.stream(table, deliveryLines...)
}

func (r *recording) resumedLongBlock() {
	table := new(tally).forestStream(r.t, 30, 0)
	r.interrupt(table)
	r.stream(table, deliveryLines...)
}

func (r *recording) controls() {
	table := r.table(70)
	table.Controls = knownRows(40)
	r.stream(table, deliveryLines...)
}

// resumed fetches the first block again without a payment, and then pays for the second.
func (r *recording) resumed() {
	r.interrupt(r.table(100))
	r.stream(r.table(100), deliveryLines...)
}

// preparedSession uses half of the key for blocks, so the last Prepare uploads its successor.
func (r *recording) preparedSession() {
	session := r.brain.NewSession()
	for _, rows := range []int{64, 64, 1} {
		r.log.step("Session.Prepare")
		r.must(session.Prepare(r.t.Context()))

		table := r.table(rows)
		table.Journal = ""
		table.Session = session
		r.stream(table)
	}

	r.log.step("Session.Close", "RevokeBlob")
	session.Close(r.t.Context())
}
