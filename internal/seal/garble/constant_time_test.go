package garble

import (
	"reflect"
	"testing"

	"filippo.io/edwards25519"

	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
	"github.com/cerberus-host/cerberus/internal/valgrindtest"
)

// curveChecks are the assertions of the curve library, which hold for every valid point and scalar.
var curveChecks = []valgrindtest.Exception{
	// checkInitialized compares x with the zero value, to detect a Point that was never set. That ends
	// at the first limb, unless it is 0: with probability 2^-51, and never for the identity.
	// It is inlined into the methods of Point, and their only comparison of memory.
	{Function: "memeqbody", Caller: "filippo.io/edwards25519.(*Point)."},
	// signedRadix16 checks the top bit of a scalar, which is 0 after any reduction.
	{Function: "filippo.io/edwards25519.(*Scalar).signedRadix16"},
}

// A digit of 0 selects the identity. If its x had zero limbs, the exception for checkInitialized
// would hide a branch on that digit. The library happens to store it as the field's prime.
func TestIdentityHasNonzeroLimbs(t *testing.T) {
	identity := edwards25519.NewIdentityPoint()
	for _, p := range []*edwards25519.Point{identity, new(edwards25519.Point).Negate(identity)} {
		x, _, _, _ := p.ExtendedCoordinates()
		if reflect.ValueOf(*x).Field(0).IsZero() {
			t.Errorf("x has the limbs %v", *x)
		}
	}
}

func TestConstantTime(t *testing.T) {
	valgrindtest.Run(t, func(c *valgrindtest.Checker) {
		// The digits span columns, and an edge has several blocks.
		x := newFixture(t, foresttest.Options{
			Trees: 12, Leaves: 8, Scores: 3, Height: 4, Columns: 2, Bits: []int{5},
		}, 1)
		keys := x.forest.Row()
		question := x.parse(x.hide(keys, 0))

		checkClient(c, x, keys, x.answer(question, 0, 0))
		checkLabels(c, x, question)
		checkModel(c, x, question)
	}, curveChecks...)
}

// checkClient marks the row and its seed. It leaves out [Walk.Run], whose addresses are known to
// depend on the row.
func checkClient(c *valgrindtest.Checker, x *fixture, keys []uint64, answer []byte) {
	seed := make([]byte, 32)
	valgrindtest.Secret(seed)
	valgrindtest.Secret(keys)

	var row *Row
	c.Check("Hide", func() { row = x.face.Hide(keys, [32]byte(seed)) })
	if !valgrindtest.IsSecret(row.digits) || !valgrindtest.IsSecret(row.secrets) {
		x.t.Error("the marks did not reach the digits and the scalars")
	}

	var walk *Walk
	valgrindtest.Public(row.question)
	c.Check("Evaluate", func() { walk = x.evaluate(row, answer) })
	if !valgrindtest.IsSecret(walk.wires) {
		x.t.Error("the marks did not reach the client's wires")
	}
}

// checkLabels runs the stages of [Garbler.garble] with a secret offset, labels, scalar, switches,
// node keys and masks. It cannot mark their seed instead, because that also yields the
// permutations, which are known to determine addresses.
func checkLabels(c *valgrindtest.Checker, x *fixture, question *Question) {
	f := x.face
	public := newGenerator([32]byte{1})
	places := public.permutation(f.Wires)
	records := x.drawRecords(public, public.permutation(f.Nodes), places)
	for record := records; len(record) > 0; record = record[4*f.edgeBlocks():] {
		valgrindtest.Secret(record[:slotWord])
		valgrindtest.Secret(record[valueWord:][:f.scores])
	}

	shuffle := routeShuffle(places)
	for _, settings := range shuffle {
		valgrindtest.Secret(settings)
	}

	seed := make([]byte, 32)
	valgrindtest.Secret(seed)
	circuit := newCircuit(make([]byte, f.AnswerBytes()))
	circuit.garbling = true
	labels := make([]block, f.digits*digitBits)

	c.Check("sendLabels", func() {
		random := newGenerator([32]byte(seed))
		circuit.delta = random.block()
		circuit.delta.lo |= 1
		for i := range labels {
			labels[i] = random.block()
		}

		var r edwards25519.Scalar
		random.scalar(&r)
		circuit.sendLabels(question, 0, labels, &r)
	})

	var wires []block
	c.Check("run", func() {
		wires = circuit.run(f, labels, x.program.tests, x.program.copies, shuffle)
	})
	c.Check("writeNodes", func() { x.writeNodes(circuit, records, wires) })
	if !valgrindtest.IsSecret(labels) || !valgrindtest.IsSecret(wires) {
		x.t.Error("the marks did not reach the member's labels")
	}
}

// checkModel garbles a whole row with secret thresholds, leaves and copies.
func checkModel(c *valgrindtest.Checker, x *fixture, question *Question) {
	valgrindtest.Secret(x.program.tests)
	valgrindtest.Secret(x.program.values)
	for _, settings := range x.program.copies {
		valgrindtest.Secret(settings)
	}

	var answer []byte
	c.Check("garble", func() { answer = x.answer(question, 0, 0) })
	if !valgrindtest.IsSecret(answer) {
		x.t.Error("the marks did not reach the answer")
	}
}
