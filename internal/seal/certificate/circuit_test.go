package certificate

import (
	"math/big"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/constraint/solver"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/frontend/cs"

	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var smallCircuit = sync.OnceValue(func() *Circuit { return must(Compile(1, 1)) })

// satisfies reports whether a witness satisfies the circuit under a random challenge.
func satisfies(c *Circuit, w *relation, options ...solver.Option) bool {
	challenge := solver.OverrideHint(solver.GetHintID(cs.Bsb22CommitmentComputePlaceholder),
		func(_ *big.Int, _, out []*big.Int) error {
			new(fr.Element).MustSetRandom().BigInt(out[0])
			return nil
		})
	options = append([]solver.Option{challenge, solver.WithHints(unpackHint, borrowHint)}, options...)
	_, err := c.solvable().Solve(must(frontend.NewWitness(w, fr.Modulus())), options...)
	return err == nil
}

// evaluated returns a prover without keys that has evaluated the pages of some outputs.
func evaluated(rows [][]uint64, outputs ...[]*page) *Prover {
	m, r := new(Model), new(Request)
	for _, pages := range outputs {
		m.addOutput(pages)
	}
	for _, keys := range rows {
		r.Rows = append(r.Rows, Row{Keys: keys})
	}
	subject := &Subject{outputs: len(outputs), step: 10}
	p := &Prover{cert: Certificate{Request: r, Subject: subject, digests: m.digests}, model: m}
	p.evaluate()
	return p
}

// TestConstraints has a wrong witness that only one constraint refuses, for each constraint. The
// page is idle, so a wrong branch changes nothing else.
func TestConstraints(t *testing.T) {
	p := evaluated([][]uint64{{5}}, []*page{idlePage()})
	for name, tt := range map[string]struct {
		change func(*relation)
		valid  bool
	}{
		"lowest sum":     {func(w *relation) { w.Low[0] = 0 }, true},
		"highest sum":    {func(w *relation) { w.Low[0] = -9 }, true},
		"score too high": {func(w *relation) { w.Low[0] = 1 }, false},
		"score too low":  {func(w *relation) { w.Low[0] = -10 }, false},
		"another page":   {func(w *relation) { w.Words[pageNodes-1] = 1 }, false},
		"sum before":     {func(w *relation) { w.Before = link{positions: []position{{0, 1}}}.digest() }, false},
		"slot before":    {func(w *relation) { w.Before = link{positions: []position{{1, 0}}}.digest() }, false},
		"another link":   {func(w *relation) { w.After = link{p.links[0].salt, []position{{1, 0}}}.digest() }, false},
	} {
		w := p.witness(0)
		if tt.change(w); satisfies(smallCircuit(), w) != tt.valid {
			t.Errorf("%s: the result is not %t", name, tt.valid)
		}
	}
	for name, tt := range map[string]struct {
		hint   solver.Hint
		change func(out []*big.Int)
	}{
		"other branch": {borrowHint, func(out []*big.Int) { out[0].SetInt64(0) }},
		"fractional branch": {borrowHint, func(out []*big.Int) {
			out[0].ModInverse(pow2(keyBits), fr.Modulus())
			out[0].Mul(out[0], big.NewInt(5)).Mod(out[0], fr.Modulus())
		}},
		"another word": {unpackHint, func(out []*big.Int) { out[1].SetInt64(1) }},
		"another unpacking": {unpackHint, func(out []*big.Int) {
			out[2].SetInt64(1)
			out[3].Sub(out[3], pow2(valueBits)).Mod(out[3], fr.Modulus())
		}},
	} {
		lie := solver.OverrideHint(solver.GetHintID(tt.hint), func(q *big.Int, in, out []*big.Int) error {
			defer tt.change(out)
			return tt.hint(q, in, out)
		})
		if satisfies(smallCircuit(), p.witness(0), lie) {
			t.Errorf("%s: accepted", name)
		}
	}
}

// TestArbitraryPage checks that a page that holds no trees treats a row alike in both sizes and in
// every place of a batch.
func TestArbitraryPage(t *testing.T) {
	random, p, large := rand.New(rand.NewPCG(1, 2)), new(page), must(Compile(16, 64))
	if small, large := smallCircuit().system, large.system; small.NbConstraints > 1<<14 ||
		large.NbConstraints > 1<<16 {
		t.Errorf("the circuits have %d and %d constraints", small.NbConstraints, large.NbConstraints)
	}
	for slot := range p {
		p[slot] = node{input: random.IntN(128), threshold: random.Uint64()}
		for k := range p[slot].edges {
			p[slot].edges[k] = edge{random.IntN(pageNodes), random.Int64N(2*valueOffset) - valueOffset}
		}
	}
	rows := make([][]uint64, 16)
	for i := range 60 * len(rows) {
		rows[i/60] = append(rows[i/60], random.Uint64()*random.Uint64N(4))
	}
	// The witnesses come from [page.walk], which sees one row at a time.
	check := func(want bool) {
		t.Helper()
		if satisfies(large, evaluated(rows, []*page{p}).witness(0)) != want ||
			satisfies(smallCircuit(), evaluated(rows[7:8], []*page{p}).witness(0)) != want {
			t.Errorf("the result is not %t", want)
		}
	}
	check(true)
	slices.Reverse(rows)
	check(true)
	p[0].input = 128 // In another layout, this would be an input of the next row.
	check(false)
}

// TestBatches solves every page of two outputs for a full and a partial batch of wide rows. It does
// so concurrently, as a prover does.
func TestBatches(t *testing.T) {
	f := foresttest.New(foresttest.Options{
		Trees: 2, Leaves: 120, Scores: 2, Height: 12, Columns: slowtest.Or(65, 1024), Bits: []int{64, 3},
	}, 1)
	rows := make([][]uint64, 18)
	for i := range rows {
		rows[i] = f.Row()
	}
	p := evaluated(rows, newProgram(f.Trees, 0).paginate(), newProgram(f.Trees, 1).paginate())
	for i, got := range p.cert.scores {
		if d := forest.Score(f.Trees, rows[i/2], i%2) - 10*got; d < -5 || d >= 5 {
			t.Errorf("score %d is off by %d", i, d)
		}
	}
	c := must(Compile(len(rows), len(rows[0])))
	var wg sync.WaitGroup
	for i := range p.Proofs() {
		wg.Go(func() {
			if !satisfies(c, p.witness(i)) {
				t.Errorf("witness %d of %d is refused", i, p.Proofs())
			}
		})
	}
	wg.Wait()
}
