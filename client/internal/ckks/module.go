package ckks

import (
	"cmp"
	"errors"
	"math"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// The names of the protocols. They also name the stored key counts, and enter the seeds of keys.
const (
	rowName   = "row"
	blockName = "block"
	longName  = "long"
)

// StepTime is roughly the CPU time of a step in a large Plan.
const StepTime = 100 * time.Microsecond

// A Module has the public part of a sealed Brain's Plans. It is immutable. The zero value has no
// Plans.
type Module struct {
	faces    *face.Module
	manifest *abi.Manifest
	// Each of the Plans may be nil, but a module has a row or a block.
	row, block, long *plan
	// usesLong reports that long blocks exist, save time and are allowed.
	usesLong bool
	// all also has the Plans that limitsKeys, which is [Options.LimitKeyUse], rules out.
	all        []*plan
	limitsKeys bool
}

type plan struct {
	name   string
	face   *face.Face
	scheme *blind.Scheme
}

// Options configure [Load].
type Options struct {
	// NoLongBlocks restricts long blocks to those that a journal has recorded.
	NoLongBlocks bool
	// LimitKeyUse shortens blocks, so that no key decrypts more than [KeyScoresMax] scores.
	LimitKeyUse bool
	// Params can refuse the parameter set of a block, which need not be the manifest's.
	Params func(name string) (*fhe.Params, error)
}

// ErrKeyNotRenewed means that [Options.LimitKeyUse] is impossible for a module.
var ErrKeyNotRenewed = errors.New("its key cannot be renewed often enough")

// Load checks the faces of a sealed module.
func Load(faces *face.Module, opts Options) (_ Module, err error) {
	manifest := faces.Manifest
	plans := []*plan{
		{name: rowName, face: faces.Row},
		{name: blockName, face: faces.Block},
		{name: longName, face: faces.Long},
	}
	for i, p := range plans {
		if p.face == nil {
			plans[i] = nil
			continue
		}

		if _, err := opts.Params(p.face.Params.Name()); err != nil && p.face.IsBlock() {
			return Module{}, err
		}
		if p.scheme, err = blind.New(p.face, manifest.Outputs); err != nil {
			return Module{}, err
		}
	}

	m := Module{
		faces: faces, manifest: manifest, row: plans[0], block: plans[1], long: plans[2],
		all: plans, limitsKeys: opts.LimitKeyUse,
	}

	// Members refuse a block with too few rows, and a long block needs more than a short one.
	if least, most := m.BlockSize(); least > most {
		m.block, m.long = nil, nil
	}
	if opts.LimitKeyUse && (!m.RenewsKeys() || cmp.Or(m.row, m.block) == nil) {
		return Module{}, ErrKeyNotRenewed
	}

	m.usesLong = !opts.NoLongBlocks && m.long != nil && faces.LongRowsMin() <= m.rowsMax(m.long)
	return m, nil
}

// rowsMax returns the most rows of a call, which is 0 in the Plan for one row.
func (m *Module) rowsMax(p *plan) int {
	if !m.limitsKeys {
		return p.scheme.Rows()
	}
	return min(p.scheme.Rows(), p.keyScoresMax()/m.scoresPerRow())
}

// mayOpen reports whether the limit on keys allows the answer to a recorded call. An earlier run
// may have had no limit, and an entry without a key of its own has used the stored one.
func (m *Module) mayOpen(p *plan, e journal.Entry) bool {
	return !m.limitsKeys || !e.Key.IsZero() && e.Rows <= m.rowsMax(p)
}

// Face returns the face of the smallest Plan.
func (m *Module) Face() *face.Face { return cmp.Or(m.row, m.block).face }

// Plan returns the part of the smallest Plan that keys and encryption need.
func (m *Module) Plan() *fhe.Plan { return publicPlan(m.Face()) }

func publicPlan(f *face.Face) *fhe.Plan {
	return &fhe.Plan{Params: f.Params, Inputs: f.Inputs, Relin: f.Keys.Relin, Galois: f.Keys.Galois}
}

// BlockSize returns the fewest and the most rows of a short block, or zeros without blocks.
func (m *Module) BlockSize() (least, most int) {
	if m.block == nil {
		return 0, 0
	}
	return m.faces.RowsMin(m.block.scheme.Rows()), m.rowsMax(m.block)
}

// CallSize returns the fewest questions that any call counts, and the most rows of any call.
func (m *Module) CallSize() (least, most int) {
	least, most = m.BlockSize()
	if m.row != nil {
		least = 1
	}
	if m.usesLong {
		most = m.rowsMax(m.long)
	}
	return max(1, least), max(1, most)
}

// TogetherMin returns the fewest rows that a session sends faster together than one by one, or
// [math.MaxInt].
func (m *Module) TogetherMin(s *exchange.Session) int {
	switch least, _ := m.BlockSize(); {
	case m.block == nil || s.Avoids(blockName):
		return math.MaxInt
	case m.row == nil:
		return 2
	default:
		return max(2, least)
	}
}

// BlockMin is like TogetherMin, if another protocol can also answer each row in some steps.
func (m *Module) BlockMin(s *exchange.Session, rowSteps int64) int {
	least := m.TogetherMin(s)
	if least == math.MaxInt {
		return least
	}

	rows := int(m.blockCost()/float64(rowSteps)) + 1
	if _, most := m.BlockSize(); rows > most {
		return math.MaxInt
	}
	return max(least, rows)
}

// LargestErrors returns the largest error that any Plan states for each output.
func (m *Module) LargestErrors(analysis about.Analysis) map[string]float64 {
	bounds := make(map[string]float64)
	for _, p := range m.all {
		if p == nil {
			continue
		}
		for name, bound := range stated.Sealed(m.manifest, analysis, p.scheme) {
			bounds[name] = max(bounds[name], bound)
		}
	}
	return bounds
}

// RenewsKeys reports whether the keys of all Plans are renewed.
func (m *Module) RenewsKeys() bool { return m.faces == nil || RenewsKeys(m.faces) }

// KeyBytes returns the size of the largest key set of any Plan.
func (m *Module) KeyBytes() (size int64) {
	for _, p := range m.all {
		if p != nil {
			size = max(size, p.face.Keys.Bytes(p.face.Params))
		}
	}
	return size
}

// HasControls reports whether blocks can have controls. Those need the secret order that comes with
// a renewed key, and a tight bound on the error, which only forests and linear models state.
func (m *Module) HasControls() bool { return m.block != nil && alwaysRenewed(m.block.face) }

// RenewsKeys is [Module.RenewsKeys] for a module that has not been loaded.
func RenewsKeys(faces *face.Module) bool { return renewable(faces.Row) && renewable(faces.Block) }

// renewable reports whether the keys for a face, which may be nil, are cheap to replace.
// Those for bootstrapping exceed the limit in every secure parameter set.
func renewable(f *face.Face) bool {
	if f == nil || alwaysRenewed(f) {
		return true
	}
	return !f.Params.Bootstraps() && f.Keys.Bytes(f.Params) <= renewedKeyBytesMax
}

// alwaysRenewed reports whether a face has no evaluation keys, or a forest, whose inputs for the
// rows of one key are larger than that key.
func alwaysRenewed(f *face.Face) bool { return f.Forest != nil || f.Keys.IsEmpty() }

// scoresPerRow returns the number of scores that are decrypted for a row.
func (m *Module) scoresPerRow() (n int) {
	for _, o := range m.manifest.Outputs {
		n += o.Length
	}
	return n
}
