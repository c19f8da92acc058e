package garble_test

import (
	"bytes"
	"encoding/json"
	"math"
	"os"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

const samplePath = "testdata/row-v1.json"

// A sample is one row with its answer, as docs/FORMATS.md describes it.
type sample struct {
	Module     abi.Digest     `json:"module"`
	Columns    []sampleColumn `json:"columns"`
	Outputs    int            `json:"outputs"`
	AnswerBits int            `json:"answer_bits"`
	Wires      int            `json:"wires"`
	Nodes      int            `json:"nodes"`
	Steps      int            `json:"steps"`

	Keys      []uint64   `json:"keys"`
	Seed      abi.Digest `json:"seed"`
	Scores    []float64  `json:"scores"`
	Seal      abi.Digest `json:"seal"`
	Statement abi.Digest `json:"statement"`
	Question  []byte     `json:"question"`
	Answer    []byte     `json:"answer"`
}

type sampleColumn struct {
	Bits   int `json:"bits"`
	Weight int `json:"weight"`
}

// sampleTrees returns trees of three heights, with both kinds of test and a set of categories.
func sampleTrees() []*forest.Tree {
	leaf := func(n int64) *forest.Tree {
		return &forest.Tree{Values: []int64{n * 3_000_017, -n * 5_000_011, (n*n - 60) * 700_001}}
	}
	branch := func(column int, set forest.Set, no, yes *forest.Tree) *forest.Tree {
		return &forest.Tree{Column: column, Set: set, No: no, Yes: yes}
	}

	categories := branch(2, forest.Set{4, 5, 76, 77, 100}, leaf(1), leaf(2))
	within := branch(2, forest.Set{0, 90}, leaf(3), branch(1, forest.Set{2}, leaf(4), leaf(5)))
	return []*forest.Tree{
		branch(0, forest.Set{98_765_432_100}, leaf(6), categories),
		branch(1, forest.Set{1}, leaf(7), within),
		branch(0, forest.Set{0, 98_765_432_101}, leaf(8), leaf(9)),
		leaf(-2),
	}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// compile returns both sides of the protocol for the sample's trees.
func (s *sample) compile(t *testing.T) (*garble.Face, *garble.Garbler) {
	t.Helper()
	shape := s.shape()
	program, err := garble.Compile(shape, sampleTrees(), []int{0, 1, 2})
	noError(t, err)
	face, err := garble.NewFace(s.Module, shape, s.Outputs, s.AnswerBits, program.Sizes)
	noError(t, err)
	garbler, err := garble.NewGarbler(face, program, [abi.SealedRandomBytes]byte{1, 2, 3})
	noError(t, err)
	return face, garbler
}

// open returns the scores in the sample's answer, after comparing them with those of the trees.
func (s *sample) open(t *testing.T, face *garble.Face) []float64 {
	t.Helper()
	walk, err := face.Hide(s.Keys, s.Seed).Evaluate(s.Answer)
	noError(t, err)

	scores, intact := walk.Run()
	for i, score := range scores {
		want := math.Ldexp(float64(forest.Score(sampleTrees(), s.Keys, i)), -forest.Frac)
		if !intact || math.Abs(score-want) > face.ErrorBound() {
			t.Fatalf("score %d is %v (intact: %t), want %v", i, score, intact, want)
		}
	}
	return scores
}

func (s *sample) computeStatement() abi.Digest {
	return garble.Statement(s.Seal, garble.QuestionDigest(s.Question), abi.SumDigest(s.Answer))
}

// writeSample writes a new sample. Its digits span columns, its last digit is incomplete, and its
// second column has several batches of comparators.
func writeSample(t *testing.T) {
	t.Helper()
	s := &sample{
		Module: abi.SumDigest([]byte("module")), Outputs: 3, AnswerBits: 14,
		Columns: []sampleColumn{{Bits: 37, Weight: 1}, {Bits: 2, Weight: 5}, {Bits: 7, Weight: 2}},
		Keys:    []uint64{98_765_432_101, 2, 77},
		Seed:    abi.SumDigest([]byte("seed")), Seal: abi.SumDigest([]byte("seal")),
	}
	face, garbler := s.compile(t)
	s.Wires, s.Nodes, s.Steps = face.Wires, face.Nodes, face.Steps

	s.Question = face.Hide(s.Keys, s.Seed).Question()
	question, err := face.ParseQuestion(s.Question, 1)
	noError(t, err)
	s.Answer, _, err = garbler.Answer(question)
	noError(t, err)
	s.Scores = s.open(t, face)
	s.Statement = s.computeStatement()

	text, err := json.MarshalIndent(s, "", "  ")
	noError(t, err)
	goldentest.Equal(t, samplePath, string(text)+"\n", "")
}

// TestStoredSample pins the bytes of version 1 for clients and members. The flag -update writes the
// sample only if it is missing.
func TestStoredSample(t *testing.T) {
	if goldentest.Missing(samplePath) {
		writeSample(t)
	}
	text, err := os.ReadFile(samplePath)
	noError(t, err)
	var s sample
	noError(t, json.Unmarshal(text, &s))

	face, garbler := s.compile(t)
	if face.Sizes != (garble.Sizes{Wires: s.Wires, Nodes: s.Nodes, Steps: s.Steps}) {
		t.Fatalf("the sizes have changed to %+v", face.Sizes)
	}
	if !bytes.Equal(face.Hide(s.Keys, s.Seed).Question(), s.Question) {
		t.Error("the question has changed, so stored journals cannot be resumed")
	}
	if scores := s.open(t, face); !slices.Equal(scores, s.Scores) {
		t.Errorf("got the scores %v, want %v", scores, s.Scores)
	}
	if s.computeStatement() != s.Statement {
		t.Error("the statement has changed")
	}

	question, err := face.ParseQuestion(s.Question, 1)
	noError(t, err)
	digest, err := garbler.Digest(question, garble.Nonce(s.Answer))
	noError(t, err)
	if digest != abi.SumDigest(s.Answer) {
		t.Error("the garbling has changed, so members of different releases would disagree")
	}
}
