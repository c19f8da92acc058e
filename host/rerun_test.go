package host_test

import (
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
	"github.com/cerberus-host/cerberus/internal/level"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// imprecise returns a Brain whose inputs are so large that no bit of their fourth power is proven.
func imprecise(t *testing.T, check string) []byte {
	t.Helper()
	m := hosttest.SquareManifest("imprecise")
	m.CheckedBy, m.ToleranceBits, m.Inputs[0].Bound, m.Outputs[0].Bound = check, 0, 1<<19, 8
	const input, mul, output, drop, end = 0, 1, 2, 0x1a, 0x0b
	x := w.Cat(w.I32Const(0), w.I32Const(1), w.Call(input))
	square := w.Cat(x, x, w.Call(mul))
	code := w.Brain(nil, w.Cat(w.I32Const(1), w.I32Const(1), square, square, w.Call(mul),
		w.Call(output), []byte{drop}), nil)
	for _, i := range []w.Import{
		{Name: "input", Params: w.I32 + w.I32, Results: w.I64},
		{Name: "mul", Params: w.I64 + w.I64, Results: w.I64},
		{Name: "output", Params: w.I32 + w.I32 + w.I64, Results: w.I32},
	} {
		i.Module = abi.ImportModule
		code.Import(i)
	}
	names := w.Cat([]byte{1, 0}, w.I32Const(0), []byte{end}, w.Name("xy"))
	code.Extra = append(code.Extra, w.Section(11, names))
	return hosttest.Attach(t, code.Bytes(), m)
}

func tryRegister(t *testing.T, n *hosttest.Node, module []byte) error {
	t.Helper()
	d := n.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODULE, module)
	_, err := n.Admin.Brains.RegisterModule(t.Context(),
		&cerberusv1.RegisterModuleRequest{Brain: 1, ModuleDigest: d[:]})
	return err
}

// TestBrainWithoutProvenPrecision checks that such a Brain registers only if it is checked by a
// rerun, and that each kind of Brain gets only its own kind of attestation.
func TestBrainWithoutProvenPrecision(t *testing.T) {
	n := provingNode(t, hosttest.Setup(t), time.Now, nil, nil)
	want(t, "without check", tryRegister(t, n, imprecise(t, "")), api.PlanImprecise, "module_digest")
	version, c := n.Install(1, imprecise(t, abi.CheckRerun)), n.Stranger()
	q, req := proofRequest(t, c, version)
	_, err := c.Tasks.SubmitTask(t.Context(), req)
	want(t, "a proof", err, api.InvalidArgument, "attestation")

	req = c.Submission(1, version, q)
	req.Attestation = cerberusv1.AttestationPolicy_ATTESTATION_POLICY_RERUN
	a := c.AwaitSettled(submit(t, c, req)).GetAttestation()
	if a.GetState() != settled || !a.GetByRerun() || a.GetSetup() != nil || a.GetProvedMs() != 0 {
		t.Errorf("the attestation is %v", a)
	}

	version = n.Install(2, hosttest.Square(t, "square"))
	req = c.Submission(2, version, c.Encrypt(c.Plan(version), []float64{1}))
	req.Attestation = cerberusv1.AttestationPolicy_ATTESTATION_POLICY_RERUN
	_, err = c.Tasks.SubmitTask(t.Context(), req)
	want(t, "a rerun of a provable Brain", err, api.InvalidArgument, "attestation")
}

// TestModulesOfLevel5 checks that a cluster of a lower level refuses the modules that its older
// members could not read.
func TestModulesOfLevel5(t *testing.T) {
	n := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.LevelsBehind = state.Level - level.Reruns + 1
	})
	importer := w.Brain(nil, nil, nil)
	importer.Import(w.Import{
		Module: abi.ImportModule, Name: "curves", Params: w.I64 + w.I64 + w.I32, Results: w.I64,
	})
	mixed := hosttest.SquareManifest("mixed")
	mixed.Params = "ckks-14m32"
	for name, module := range map[string][]byte{
		"check":         imprecise(t, abi.CheckRerun),
		"curves":        hosttest.Attach(t, importer.Bytes(), hosttest.SquareManifest("curves")),
		"parameter set": hosttest.Attach(t, hosttest.SquareCode(), mixed),
	} {
		want(t, name, tryRegister(t, n, module), api.Unsupported, "module_digest")
	}
}

func TestModulesOfLevel6(t *testing.T) {
	n := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.LevelsBehind = state.Level - level.Bootstrapping + 1
	})
	importer := w.Brain(nil, nil, nil)
	importer.Import(w.Import{
		Module: abi.ImportModule, Name: "bound", Params: w.I64 + w.I32, Results: w.I64,
	})
	deep := hosttest.SquareManifest("deep")
	deep.Params, deep.CheckedBy = "insecure-10b", abi.CheckRerun
	for name, module := range map[string][]byte{
		"bound":         hosttest.Attach(t, importer.Bytes(), hosttest.SquareManifest("bound")),
		"parameter set": hosttest.Attach(t, hosttest.SquareCode(), deep),
	} {
		want(t, name, tryRegister(t, n, module), api.Unsupported, "module_digest")
	}
}
