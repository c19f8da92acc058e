// Package quotetest plays a dishonest vendor of garbled rows, for tests and demos.
package quotetest

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

// A Model has the trees of a sealed module. Its leaves may be changed at any time.
type Model struct {
	*face.SecretForest

	Face *garble.Face
}

// ReadModel reads the files of a sealed Brain with garbled rows.
func ReadModel(ctx context.Context, module, model []byte) (*Model, error) {
	faces, err := face.Read(module)
	if err != nil {
		return nil, err
	}

	sandbox, err := runtime.New(ctx, runtime.Config{Interpreter: true})
	if err != nil {
		return nil, err
	}
	defer func() { _ = sandbox.Close(ctx) }() // It has no files.

	guest, err := sandbox.Load(ctx, module)
	if err != nil {
		return nil, err
	}
	program, err := guest.RunInfer(ctx, nil)
	if err != nil {
		return nil, err
	}

	trees, err := face.ReadForest(faces.Manifest, program, model)
	return &Model{SecretForest: trees, Face: faces.Garbled}, err
}

// DropTree makes a tree add nothing. It keeps the branches, so that answers keep their length.
func (m *Model) DropTree(i int) {
	eachLeaf(m.Trees[i], func(values []int64) { clear(values) })
}

// Shift adds a number of units to one output of all rows.
func (m *Model) Shift(output int, units int64) {
	eachLeaf(m.Trees[0], func(values []int64) { values[m.Outputs[output]] += units })
}

func eachLeaf(t *forest.Tree, change func(values []int64)) {
	if t.IsLeaf() {
		change(t.Values)
		return
	}
	eachLeaf(t.No, change)
	eachLeaf(t.Yes, change)
}

// Answer garbles the present trees for the question of one row.
func (m *Model) Answer(question []byte) ([]byte, garble.Nonce, error) {
	program, err := garble.Compile(m.Shape, m.Trees, m.Outputs)
	if err != nil {
		return nil, garble.Nonce{}, err
	}
	garbler, err := garble.NewGarbler(m.Face, program, m.Secret)
	if err != nil {
		return nil, garble.Nonce{}, err
	}
	parsed, err := m.Face.ParseQuestion(question, 1)
	if err != nil {
		return nil, garble.Nonce{}, err
	}
	return garbler.Answer(parsed)
}

// Sign returns a member's signature of an answer, under the record with a digest.
func Sign(member *identity.Key, record abi.Digest, question, answer []byte) []byte {
	statement := garble.Statement(record, garble.QuestionDigest(question), abi.SumDigest(answer))
	signature := member.Sign(statement)
	return signature[:]
}
