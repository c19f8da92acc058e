package client_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// flagged returns a sealed Brain whose range flag is raised for any text but the empty one.
func flagged(t *testing.T) (module, model []byte) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	m, sealed := hosttest.SquareManifest("flagged"), blindtest.New(t)
	m.Params, m.CheckedBy, m.Model = "insecure-10b", abi.CheckRerun, sealed.Manifest.Model
	m.Outputs = append(m.Outputs, face.FlagOutput())

	const opStoreByte = "\x3a\x00\x00"
	var infer []byte
	for i, c := range face.Flag {
		infer = w.Cat(infer, w.I32Const(freeMemory+i), w.I32Const(int(c)), []byte(opStoreByte))
	}
	infer = w.Cat(infer, w.I32Const(freeMemory), w.I32Const(len(face.Flag)), inputX(), inputX(),
		w.Call(callAdd), w.Call(callOutput), []byte(opDrop), inputX(), inputX(), w.Call(callMul))

	params, err := fhe.ParamsByName(m.Params)
	check(err)
	b := fhe.NewBuilder(params)
	x, err := b.Input(m.Inputs[0])
	check(err)
	flag, err := b.Add(x, x)
	check(errors.Join(err, b.Output(face.Flag, flag)))
	y, err := b.Mul(x, x)
	check(errors.Join(err, b.Output("y", y)))
	prog, err := b.Finish()
	check(err)
	compiled, err := squeeze.CompileWith(prog, fhe.ReadModel(sealed.Model), encode.New(),
		squeeze.Version6.OptionsFor(m, nil))
	check(err)
	f, err := face.New(m, prog, compiled)
	check(err)
	module, err = abi.AppendSection(guestOf(t, m, putLength(constHalf), infer), f.Section(),
		f.Encode())
	check(err)
	return module, sealed.Model
}

func TestRangeFlagWithholdsTheAnswer(t *testing.T) {
	r, ctx := startMembers(t, 1, 1), t.Context()
	module, model := flagged(t)
	terms := publish.SealTerms{Members: r.members, Anybody: new(uint64(3))}
	if _, err := publish.New(r.author).PublishSealedBrain(ctx, module, model, terms); err != nil {
		t.Fatal(err)
	}
	u := newUser(t, "http://"+r.cluster.Endpoint(0))
	u.wire.base = r.transport()
	b := u.open(t, "flagged")
	quiet := func() {
		if _, err := b.Ask(ctx, []byte(`{"text": ""}`)); err != nil {
			t.Fatal(err)
		}
	}
	quiet() // uploads the keys
	usual := u.trailOf(quiet)
	raised := u.trailOf(func() {
		got, err := b.Ask(ctx, []byte("a"))
		p, _ := errors.AsType[client.Problem](err)
		if got != nil || p.Code != client.ProblemWithheld || !errors.Is(err, fhe.ErrRange) ||
			!errors.Is(err, client.ErrNoAnswer) {
			t.Errorf("got %+v and %v with the code %q", got, err, p.Code)
		}
	})
	if !slices.Equal(raised, usual) {
		t.Errorf("the calls differ:\n%q\n%q", raised, usual)
	}
}
