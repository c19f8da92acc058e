package face

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
)

const (
	// version is the version of the format; do not renumber.
	version = 1
	// versionFlag is that of a Plan that bootstraps. Its readers must check the range flag.
	versionFlag = 2
	// versionForest is that of a Plan with a forest. Its readers must spread the keys.
	versionForest = 3
	// versionLong is that of a Plan for a long block.
	versionLong = 4
	// bytesMax bounds an encoded face.
	bytesMax = 64 << 10
)

// document is the JSON form of a face.
type document struct {
	Face       int      `json:"face"`
	Compiler   string   `json:"compiler"`
	Params     string   `json:"params"`
	Inputs     []input  `json:"inputs"`
	Outputs    []vector `json:"outputs"`
	Relin      bool     `json:"relin"`
	Galois     []uint64 `json:"galois,omitempty"`
	KeyLevels  int      `json:"key_levels"`
	AnswerBits int      `json:"answer_bits"`
	Linear     bool     `json:"linear"`
	Rows       int      `json:"rows,omitempty"`
	Stride     int      `json:"stride,omitempty"`
	Cost       Cost     `json:"cost,omitzero"`
	Forest     []int64  `json:"forest,omitempty"`
	Noise      int      `json:"noise,omitempty"`
}

type vector struct {
	Name    string      `json:"name"`
	Packing abi.Packing `json:"packing"`
	Length  int         `json:"length"`
	Period  int         `json:"period"`
	Level   int         `json:"level"`
	Scale   string      `json:"scale"`
}

type input struct {
	vector

	Bound int `json:"bound"`
	Run   int `json:"run,omitempty"`
	Block int `json:"block,omitempty"`
}

// Encode returns the face as canonical JSON.
func (f *Face) Encode() []byte {
	d := document{
		Face: version, Compiler: f.Compiler, Params: f.Params.Name(), Relin: f.Keys.Relin,
		Galois: f.Keys.Galois, KeyLevels: f.Keys.Levels, AnswerBits: f.AnswerBits, Linear: f.Linear,
		Rows: f.Block.Rows, Stride: f.Block.Stride, Cost: f.Cost,
	}
	if f.Params.Bootstraps() {
		d.Face = versionFlag
	}
	if f.Forest != nil {
		d.Face, d.Forest = versionForest, f.Forest.Encode()
	}
	if f.IsLong() {
		d.Face, d.Noise = versionLong, f.Noise
	}
	for _, in := range f.Inputs {
		d.Inputs = append(d.Inputs, input{
			vector: vector{in.Name, in.Packing, in.Length, in.Period, in.Level, in.Scale.String()},
			Bound:  in.Bound, Run: in.Spread.Run, Block: in.Spread.Block,
		})
	}
	for _, o := range f.Outputs {
		d.Outputs = append(d.Outputs,
			vector{o.Name, o.Packing, o.Length, o.Period, o.Level, o.Scale.String()})
	}
	encoded, _ := json.Marshal(d) //nolint:errchkjson // It has only strings, integers and booleans.
	return encoded
}

// Parse reads the result of [Face.Encode] and nothing else. It holds the face to the rules of a
// Plan; [Face.Check] compares it with a manifest. Errors wrap [ErrFace].
func Parse(encoded []byte) (*Face, error) {
	f, err := parse(encoded)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFace, err)
	}
	return f, nil
}

func parse(encoded []byte) (*Face, error) {
	if len(encoded) > bytesMax {
		return nil, fmt.Errorf("%d bytes, more than %d", len(encoded), bytesMax)
	}
	var d document
	if err := json.Unmarshal(encoded, &d); err != nil {
		return nil, err
	}
	if err := d.checkHeader(); err != nil {
		return nil, err
	}
	p, err := fhe.ParamsByName(d.Params)
	if err != nil {
		return nil, err
	}
	f := &Face{
		Compiler: d.Compiler, Params: p, AnswerBits: d.AnswerBits, Linear: d.Linear,
		Keys:  fhe.KeyNeed{Relin: d.Relin, Galois: d.Galois, Levels: d.KeyLevels},
		Block: squeeze.Block{Rows: d.Rows, Stride: d.Stride}, Cost: d.Cost, Noise: d.Noise,
	}
	for _, in := range d.Inputs {
		parsed, err := in.parse(p)
		if err != nil {
			return nil, fmt.Errorf("input %.64q: %w", in.Name, err)
		}
		f.Inputs = append(f.Inputs, parsed)
	}
	for _, o := range d.Outputs {
		parsed, err := o.parse(p)
		if err == nil && o.Length > max(1, o.Period) {
			err = fmt.Errorf("length %d with packing %s and period %d", o.Length, o.Packing, o.Period)
		}
		if err != nil {
			return nil, fmt.Errorf("output %.64q: %w", o.Name, err)
		}
		f.Outputs = append(f.Outputs, parsed)
	}
	checkVectors := f.checkBlock
	if d.Face == versionForest || p.Forests() || f.IsLong() {
		if f.Forest, err = forest.ParseShape(d.Forest); err != nil {
			return nil, err
		}
		checkVectors = f.checkForest
	}
	if err := cmp.Or(checkKeys(p, f.Keys), checkVectors(), f.Cost.check(p)); err != nil {
		return nil, err
	}
	if !bytes.Equal(f.Encode(), encoded) {
		return nil, errors.New("not in canonical form")
	}
	return f, nil
}

func (d *document) checkHeader() error {
	switch {
	case d.Face < version || d.Face > versionLong:
		return fmt.Errorf("version %d, but this program reads versions up to %d", d.Face, versionLong)
	case d.Compiler == "" || abi.Printable(d.Compiler, abi.NameBytesMax) != d.Compiler:
		return fmt.Errorf("%.64q is not a version of the compiler", d.Compiler)
	case len(d.Inputs) < 1 || len(d.Inputs) > abi.InputsMax:
		return fmt.Errorf("%d inputs, outside 1 to %d", len(d.Inputs), abi.InputsMax)
	case len(d.Outputs) < 1 || len(d.Outputs) > abi.OutputsMax:
		return fmt.Errorf("%d outputs, outside 1 to %d", len(d.Outputs), abi.OutputsMax)
	case d.AnswerBits < abi.AnswerBitsMin || d.AnswerBits > abi.AnswerBitsMax:
		return fmt.Errorf("answers of %d bits, outside %d to %d", d.AnswerBits, abi.AnswerBitsMin,
			abi.AnswerBitsMax)
	}
	return nil
}

// parse checks the fields that inputs and outputs share, and returns them as an output.
func (v vector) parse(p *fhe.Params) (fhe.PlanOutput, error) {
	scale, err := fhe.ParseScale(v.Scale)
	slots := v.Packing == abi.PackSlots && v.Period <= p.Slots() && v.Period&(v.Period-1) == 0 &&
		(v.Length <= v.Period || v.Period == p.Slots() && v.Length%v.Period == 0)
	lengthMax := abi.VectorLengthMax
	if p.Invariant() {
		lengthMax = forest.LongInputMax * p.Slots()
	}
	switch {
	case err != nil:
	case !abi.ValidName(v.Name):
		err = fhe.ErrName
	case v.Length < 1 || v.Length > lengthMax ||
		!slots && (v.Packing != abi.PackCoeffs || v.Period != 0):
		err = fmt.Errorf("length %d and period %d do not suit the packing %.20q", v.Length, v.Period,
			v.Packing)
	case v.Level < 0 || v.Level > p.MaxLevel():
		err = fmt.Errorf("level %d is outside 0 to %d", v.Level, p.MaxLevel())
	case scale.IsZero() || scale.Log2Floor() < 0 || scale.Cmp(modulus(p, v.Level)) >= 0:
		err = fmt.Errorf("the scale is not between 1 and the modulus of level %d", v.Level)
	}
	return fhe.PlanOutput{
		Name: v.Name, Packing: v.Packing, Length: v.Length, Period: v.Period, Level: v.Level,
		Scale: scale,
	}, err
}

func (in input) parse(p *fhe.Params) (fhe.PlanInput, error) {
	v, err := in.vector.parse(p)
	if err != nil {
		return fhe.PlanInput{}, err
	}
	parsed := fhe.PlanInput{
		Name: v.Name, Packing: v.Packing, Length: v.Length, Period: v.Period, Level: v.Level,
		Scale: v.Scale, Bound: in.Bound, Spread: fhe.Spread{Run: in.Run, Block: in.Block},
		Count: fhe.CiphertextCount(p, v.Packing, v.Length),
	}
	return parsed, parsed.CheckSpread()
}

// checkBlock checks that the rows of a block fit into its vectors, and that only a block has slot
// inputs of several ciphertexts.
func (f *Face) checkBlock() error {
	b, packing := f.Block, abi.PackSlots
	if b.Stride != 0 {
		packing = abi.PackCoeffs
	}
	fits := b.Rows >= 2 && b.Rows <= squeeze.BlockScoresMax && b.Stride >= 0 &&
		b.Stride <= f.Params.N()/b.Rows && all(f.Inputs, func(in fhe.PlanInput) bool {
		return in.Packing == packing && in.Spread == fhe.Spread{} &&
			(in.Length <= b.Stride || b.Stride == 0 && in.Period%b.Rows == 0)
	}) && all(f.Outputs, func(o fhe.PlanOutput) bool {
		return o.Packing == packing && o.Period <= squeeze.BlockScoresMax && o.Period%b.Rows == 0
	})
	if f.Compiler != string(squeeze.VersionBlock) {
		fits = b == squeeze.Block{} && all(f.Inputs, func(in fhe.PlanInput) bool {
			return in.Count == 1 || in.Packing == abi.PackCoeffs
		})
	}
	if !fits {
		return fmt.Errorf("its vectors do not suit %d rows with a stride of %d", b.Rows, b.Stride)
	}
	return nil
}

// modulus returns the product of the primes up to a level.
func modulus(p *fhe.Params, level int) fhe.Scale {
	product := fhe.ScaleOfBits(0)
	for _, q := range p.Moduli(level) {
		product = product.MulInt(q)
	}
	return product
}

func checkKeys(p *fhe.Params, keys fhe.KeyNeed) error {
	switch {
	case len(keys.Galois) >= fhe.KeySetKeysMax:
		return fmt.Errorf("%d rotation keys, more than %d", len(keys.Galois), fhe.KeySetKeysMax-1)
	case len(slices.Compact(slices.Clone(keys.Galois))) != len(keys.Galois) ||
		!slices.IsSorted(keys.Galois):
		return errors.New("the rotation keys are not in ascending order")
	case keys.Levels < 0 || keys.Levels > p.MaxLevel()+1 || keys.IsEmpty() != (keys.Levels == 0):
		return fmt.Errorf("the keys cannot have %d levels", keys.Levels)
	}
	// A long block has no valid Galois element. With a rotation key, a member could move parts of the
	// secret key between rows, and so defeat their secret order.
	for _, g := range keys.Galois {
		if p.Bootstraps() && fhe.IsLiftElement(g) {
			continue
		}
		if err := p.CheckGalois(g); err != nil {
			return err
		}
	}
	return nil
}
