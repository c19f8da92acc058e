package toolchain

import (
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// secretMode is the mode of the file of a sealed model.
const secretMode = 0o600

// randomise ends a sealed model with new random bytes, and pins the result. It drops all bytes that
// followed the tensors, since they need not be random.
func randomise(b *brainsrc.Brain) error {
	m := b.Manifest
	if !m.IsSealed() {
		return nil
	}
	if int64(len(b.Model)) < m.Model.TensorsEnd() {
		return fmt.Errorf("%w: a sealed Brain cannot be built without its model: put it beside the "+
			"manifest as model.bin", ErrSource)
	}
	random := make([]byte, abi.SealedRandomBytes)
	if _, err := rand.Read(random); err != nil {
		return err
	}
	b.Model = slices.Concat(b.Model[:m.Model.TensorsEnd()], random)
	m.Model.Digest, m.Model.Bytes = abi.SumDigest(b.Model), int64(len(b.Model))
	return m.Check()
}

// faceOf returns the encoded face of a sealed Brain, if members can blind its answers.
func faceOf(m *abi.Manifest, c *fhe.Compiled) ([]byte, error) {
	f, err := face.New(m, c)
	if err != nil {
		return nil, err
	}
	if _, err := blind.New(f.Params, f.Outputs, m.Outputs, f.AnswerBits); err != nil {
		return nil, fmt.Errorf("%w: model.sealed: %w", ErrSource, err)
	}
	return f.Encode(), nil
}
