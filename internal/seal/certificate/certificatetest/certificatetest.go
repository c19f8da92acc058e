// Package certificatetest adds a commitment to the Brain of package blindtest.
package certificatetest

import (
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
)

// WithCommitment returns the change that commits to [blindtest.Forest]. It must follow
// [blindtest.WithForest] or [blindtest.WithGarbled].
func WithCommitment(tb testing.TB) func(*blindtest.Brain) {
	tb.Helper()
	return func(b *blindtest.Brain) {
		params, err := fhe.ParamsByName(b.Manifest.Params)
		if err != nil {
			tb.Fatal(err)
		}
		program, _, err := blindtest.Forest().Program(params)
		if err != nil {
			tb.Fatal(err)
		}

		program.Outputs[0].Name = "y"
		table := program.Nodes[program.Outputs[0].Node].B
		program.Nodes[table].Model.Digest = b.Manifest.Model.Digest

		model, err := certificate.NewModel(b.Manifest, program, b.Model)
		if err != nil {
			tb.Fatal(err)
		}
		b.Commitment = model.Commitment()
	}
}
