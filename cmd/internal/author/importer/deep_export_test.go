package importer

import (
	"math/rand/v2"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

func Must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// EncryptedError returns how far the encrypted scores of a request are from those of the twin, as a
// share of their bound.
func (d *Draft) EncryptedError(t *testing.T, request []byte) float64 {
	t.Helper()
	ctx, random, w := t.Context(), rand.NewChaCha8([32]byte{1}), Must(draft.NewTwin(d.examined))
	parsed := Must(hostcall.ParseRequest(w.Manifest, request))
	run := Must(hostcall.NewEncode(abi.Digest{}, w.Manifest, nil, parsed))
	Must(0, nativerun.Run(run, follow.New(d.examined.Recipe.Text), brain.RunEncode))
	p, blob, options, err := d.examined.Program()
	c := Must(squeeze.CompileWith(Must(p, err), blob, encode.New(), options))
	secret := Must(lattigo.GenerateSecret(p.Params, random))
	set := Must(lattigo.GenerateKeysFor(ctx, secret, c.Plan.KeyNeed(), random, nil))
	x := Must(run.Inputs())[inputs.VectorName]
	in := Must(lattigo.EncryptVector(secret, c.Plan.Inputs[0], x, random))
	engine := Must(native.New(native.Options{}))
	plan, keys := Must(engine.LoadPlan(ctx, c)), Must(engine.LoadKeys(ctx, set))
	out := Must(fhe.Execute(ctx, plan, keys, in, fhe.RunOptions{}))
	scores := Must(lattigo.DecryptVector(secret, c.Plan.Outputs[0], out[0]))
	num.AddScaled(scores, -1, Must(w.Results(request))[draft.ScoreVector])
	return num.MaxAbs(scores) / draft.ScoreSize
}

// UpperEnds returns the upper end of each column's range.
func UpperEnds(model, table []byte) (ends []float64) {
	t := Must(inputs.ReadTable(table, Must(onnx.Read(model)), spec.Options{}))
	for _, col := range t.Client.Columns {
		ends = append(ends, col.High)
	}
	return ends
}
