package garble_test

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"os"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

const vectorsPath = "testdata/vectors-v1.json"

// These are the outcomes of a vector, in the order of a client's checks.
const (
	invalidOffer   = "invalid offer"
	invalidAnswer  = "invalid answer"
	wrongStatement = "wrong statement"
	damaged        = "damaged"
	success        = "success"
)

// A vectorFile has a valid row and changes to it, as docs/FORMATS.md describes them.
type vectorFile struct {
	Base    sample   `json:"base"`
	Vectors []vector `json:"vectors"`
}

type vector struct {
	Name    string         `json:"name"`
	Expect  string         `json:"expect"`
	Replace map[string]any `json:"replace,omitempty"`
	Grow    int            `json:"grow,omitempty"`
	Flip    []flip         `json:"flip,omitempty"`
}

// A flip is added to the answer with XOR.
type flip struct {
	Offset int    `json:"offset"`
	Hex    string `json:"hex"`
}

// apply returns the row that a vector describes.
func (v *vector) apply(t *testing.T, base *sample) *sample {
	t.Helper()
	s := new(sample)
	for _, fields := range []any{base, v.Replace} {
		text, err := json.Marshal(fields)
		noError(t, err)
		noError(t, json.Unmarshal(text, s))
	}

	for _, f := range v.Flip {
		mask, err := hex.DecodeString(f.Hex)
		noError(t, err)
		for i, b := range mask {
			s.Answer[f.Offset+i] ^= b
		}
	}

	resized := make([]byte, len(s.Answer)+v.Grow)
	copy(resized, s.Answer)
	s.Answer = resized
	return s
}

func (s *sample) shape() *forest.Shape {
	shape := &forest.Shape{Scores: s.Outputs}
	for _, c := range s.Columns {
		shape.Columns = append(shape.Columns, forest.Column{Bits: c.Bits, Weight: c.Weight})
	}
	return shape
}

// receive takes a client's steps, and returns their outcome.
func (s *sample) receive(t *testing.T) (outcome string, scores []float64) {
	t.Helper()
	sizes := garble.Sizes{Wires: s.Wires, Nodes: s.Nodes, Steps: s.Steps}
	face, err := garble.NewFace(s.Module, s.shape(), s.Outputs, s.AnswerBits, sizes)
	if err != nil {
		return invalidOffer, nil
	}
	if face.CheckAnswer(s.Answer) != nil {
		return invalidAnswer, nil
	}

	row := face.Hide(s.Keys, s.Seed)
	question := garble.QuestionDigest(row.Question())
	if garble.Statement(s.Seal, question, abi.SumDigest(s.Answer)) != s.Statement {
		return wrongStatement, nil
	}

	walk, err := row.Evaluate(s.Answer)
	noError(t, err)
	scores, intact := walk.Run()
	if !intact {
		return damaged, nil
	}
	return success, scores
}

// TestVectors runs the public vectors, as python/tests/models/test_garbled_format.py does with the
// second client. The flag -update writes them only if they are missing.
func TestVectors(t *testing.T) {
	if goldentest.Missing(vectorsPath) {
		writeVectors(t)
	}
	text, err := os.ReadFile(vectorsPath)
	noError(t, err)
	var file vectorFile
	noError(t, json.Unmarshal(text, &file))

	seen := make(map[string]bool)
	for _, v := range file.Vectors {
		s := v.apply(t, &file.Base)
		got, scores := s.receive(t)
		if got != v.Expect || got == success && !slices.Equal(scores, s.Scores) {
			t.Errorf("%s: got %s %v, want %s", v.Name, got, scores, v.Expect)
		}
		seen[v.Expect] = true
	}
	if len(seen) != 5 {
		t.Errorf("the vectors have only the outcomes %v", seen)
	}
}

// These are offsets in the answer for a single test of four bits, whose row has the key 9.
const (
	aesKeyAt, pointAt = 32, 48
	entriesAt         = 80
	entryBytes        = 64
	ownEntryAt        = entriesAt + 9*entryBytes
	gatesAt           = entriesAt + 16*entryBytes
	firstEdgeAt       = gatesAt + 19*16
	slotAt, wireAt    = firstEdgeAt + 16, firstEdgeAt + 20
	valueAt, spareAt  = firstEdgeAt + 24, firstEdgeAt + 28
	edgeBytes         = 32
	answerBytes       = firstEdgeAt + 3*edgeBytes
)

// newBase returns a row for a tree with one test. Its first edge has the slot 0 and the wire 0,
// which a client also substitutes for those that are out of range.
func newBase(t *testing.T) *sample {
	t.Helper()
	s := &sample{
		Module: abi.SumDigest([]byte("module")), Columns: []sampleColumn{{Bits: 4}}, Outputs: 1,
		AnswerBits: 8, Keys: []uint64{9},
		Seed: abi.SumDigest([]byte("seed")), Seal: abi.SumDigest([]byte("seal")),
	}
	tree := &forest.Tree{
		Set: forest.Set{5},
		No:  &forest.Tree{Values: []int64{-1 << 26}}, Yes: &forest.Tree{Values: []int64{1 << 26}},
	}

	program, err := garble.Compile(s.shape(), []*forest.Tree{tree}, []int{0})
	noError(t, err)
	s.Wires, s.Nodes, s.Steps = program.Wires, program.Nodes, program.Steps
	face, err := garble.NewFace(s.Module, s.shape(), s.Outputs, s.AnswerBits, program.Sizes)
	noError(t, err)
	garbler, err := garble.NewGarbler(face, program, [abi.SealedRandomBytes]byte{1, 2, 3})
	noError(t, err)

	s.Question = face.Hide(s.Keys, s.Seed).Question()
	question, err := face.ParseQuestion(s.Question, 1)
	noError(t, err)
	for s.Answer == nil || s.Answer[wireAt] != 0 {
		s.Answer, _, err = garbler.Answer(question)
		noError(t, err)
	}

	s.Statement = s.computeStatement()
	_, s.Scores = s.receive(t)
	return s
}

func offerVectors() []vector {
	type fields = map[string]any

	// Each further node adds two edges to the answer.
	const nodesMax = 1 + (garble.RowBytesMax-answerBytes)/(2*edgeBytes)

	return []vector{
		{Name: "no outputs", Expect: invalidOffer, Replace: fields{"outputs": 0}},
		{Name: "17 outputs", Expect: invalidOffer, Replace: fields{"outputs": 17}},
		{Name: "scores of 7 bits", Expect: invalidOffer, Replace: fields{"answer_bits": 7}},
		{Name: "scores of 17 bits", Expect: invalidOffer, Replace: fields{"answer_bits": 17}},
		{Name: "one wire", Expect: invalidOffer, Replace: fields{"wires": 1}},
		{
			Name: "fewer wires than comparators", Expect: invalidOffer,
			Replace: fields{"wires": 3, "columns": []sampleColumn{{Bits: 4, Weight: 1}}},
		},
		{Name: "no steps", Expect: invalidOffer, Replace: fields{"steps": 0}},
		{Name: "more steps than nodes", Expect: invalidOffer, Replace: fields{"steps": 2}},
		{Name: "more steps than wires", Expect: invalidOffer, Replace: fields{"steps": 3, "nodes": 3}},
		{Name: "negative nodes", Expect: invalidOffer, Replace: fields{"nodes": -1}},
		{Name: "2^31 - 1 wires", Expect: invalidOffer, Replace: fields{"wires": 1<<31 - 1}},
		{Name: "one node beyond 64 MiB", Expect: invalidOffer, Replace: fields{"nodes": nodesMax + 1}},
		{Name: "a valid offer with the most nodes", Expect: invalidAnswer, Replace: fields{"nodes": nodesMax}},

		{Name: "another row", Expect: wrongStatement, Replace: fields{"keys": []int{8}}},
		{Name: "another seed", Expect: wrongStatement, Replace: fields{"seed": abi.Digest{1}}},
		{Name: "another module", Expect: wrongStatement, Replace: fields{"module": abi.Digest{1}}},
		{Name: "another seal", Expect: wrongStatement, Replace: fields{"seal": abi.Digest{1}}},
	}
}

// answerVectors returns changed answers. [writeVectors] adds their statements.
func answerVectors(base *sample) []vector {
	xor := func(offset int, mask ...byte) []flip { return []flip{{offset, hex.EncodeToString(mask)}} }
	set := func(offset int, data []byte) []flip {
		mask := slices.Clone(data)
		for i := range mask {
			mask[i] ^= base.Answer[offset+i]
		}
		return xor(offset, mask...)
	}
	point := func(first, middle, last byte) []flip {
		return set(pointAt, slices.Concat([]byte{first}, bytes.Repeat([]byte{middle}, 30), []byte{last}))
	}
	add := func(amount int32) []flip {
		value := binary.LittleEndian.Uint32(base.Answer[valueAt:]) + uint32(amount)
		return set(valueAt, binary.LittleEndian.AppendUint32(nil, value))
	}
	lastKey := func(offset int) []flip {
		at := firstEdgeAt + edgeBytes + offset
		return slices.Concat(xor(at, 0x80), xor(at+edgeBytes, 0x80))
	}
	score := func(value float64) map[string]any { return map[string]any{"scores": []float64{value}} }

	return []vector{
		{Name: "an empty answer", Expect: invalidAnswer, Grow: -answerBytes},
		{Name: "one byte too few", Expect: invalidAnswer, Grow: -1},
		{Name: "one byte too many", Expect: invalidAnswer, Grow: 1},
		{Name: "one block too many", Expect: invalidAnswer, Grow: 16},
		{Name: "R is not on the curve", Expect: invalidAnswer, Flip: point(2, 0, 0)},
		{Name: "R has y = p + 2, which is not on the curve", Expect: invalidAnswer, Flip: point(0xef, 0xff, 0x7f)},

		{Name: "a changed nonce, not signed", Expect: wrongStatement, Flip: xor(0, 1)},
		{Name: "a changed value, not signed", Expect: wrongStatement, Flip: add(1 << 27)},
		{Name: "a changed label, not signed", Expect: wrongStatement, Flip: xor(ownEntryAt, 2)},

		{Name: "R is the identity", Expect: damaged, Flip: point(1, 0, 0)},
		{Name: "R is the identity, with a sign", Expect: damaged, Flip: point(1, 0, 0x80)},
		{Name: "R is the identity, with y = p + 1", Expect: damaged, Flip: point(0xee, 0xff, 0x7f)},
		{Name: "R has the order 4", Expect: damaged, Flip: point(0, 0, 0)},
		{Name: "R is negated", Expect: damaged, Flip: xor(pointAt+31, 0x80)},
		{Name: "another AES key", Expect: damaged, Flip: xor(aesKeyAt, 1)},
		{Name: "a changed label of the row's digit", Expect: damaged, Flip: xor(ownEntryAt, 2)},
		{Name: "changed gates", Expect: damaged, Flip: set(gatesAt, make([]byte, firstEdgeAt-gatesAt))},
		{Name: "another key in the first edge", Expect: damaged, Flip: xor(firstEdgeAt, 1)},
		{Name: "another wire in the first edge", Expect: damaged, Flip: xor(wireAt, 1)},
		{Name: "the last key has a bit in its low half", Expect: damaged, Flip: lastKey(0)},
		{Name: "the last key has a bit in its high half", Expect: damaged, Flip: lastKey(15)},

		{Name: "no change", Expect: success},
		{Name: "a changed nonce", Expect: success, Flip: xor(0, 1)},
		{Name: "a changed label of another digit", Expect: success, Flip: xor(entriesAt, 2)},
		{Name: "changed spare bytes of an edge", Expect: success, Flip: xor(spareAt, 1, 2, 3, 4)},
		{Name: "the first slot beyond the last", Expect: success, Flip: xor(slotAt, 1)},
		{Name: "the slot 2^32 - 1", Expect: success, Flip: xor(slotAt, 0xff, 0xff, 0xff, 0xff)},
		{Name: "the first wire beyond the last", Expect: success, Flip: xor(wireAt, 2)},
		{Name: "the wire 2^32 - 1", Expect: success, Flip: xor(wireAt, 0xff, 0xff, 0xff, 0xff)},
		{Name: "a changed value", Expect: success, Flip: add(-1 << 27), Replace: score(base.Scores[0] - 0.5)},
		{Name: "a sum above 1", Expect: success, Flip: add(1 << 30), Replace: score(1)},
		{Name: "a sum below -1", Expect: success, Flip: add(-1 << 30), Replace: score(-1)},
	}
}

func writeVectors(t *testing.T) {
	t.Helper()
	base := newBase(t)
	file := vectorFile{Base: *base, Vectors: offerVectors()}

	// Dishonest members sign any answer.
	for _, v := range answerVectors(base) {
		if v.Expect != wrongStatement {
			if v.Replace == nil {
				v.Replace = make(map[string]any)
			}
			v.Replace["statement"] = v.apply(t, base).computeStatement()
		}
		file.Vectors = append(file.Vectors, v)
	}

	order := []string{invalidOffer, invalidAnswer, wrongStatement, damaged, success}
	slices.SortStableFunc(file.Vectors, func(a, b vector) int {
		return slices.Index(order, a.Expect) - slices.Index(order, b.Expect)
	})

	text, err := json.MarshalIndent(file, "", "  ")
	noError(t, err)
	goldentest.Equal(t, vectorsPath, string(text)+"\n", "")
}
