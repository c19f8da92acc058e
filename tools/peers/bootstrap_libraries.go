package main

import (
	"bytes"
	"context"
	"crypto/rand"
	_ "embed"
	"encoding/json"
	"errors"
	"math"
	"os"
	"os/exec"
	"runtime/debug"
	"strconv"

	"github.com/tuneinsight/lattigo/v5/he/hefloat"               //nolint:depguard // the peer
	"github.com/tuneinsight/lattigo/v5/he/hefloat/bootstrapping" //nolint:depguard // the peer

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/internal/bootstrap/chain"
)

//go:embed bootstrap.py
var bootstrapSource string

func (o *outcome) runNative(ctx context.Context, p *fhe.Params, x []float64) error {
	c, compileErr := chain.Compile(p, 1, 1)
	engine, engineErr := native.New(native.Options{})
	secret, err := lattigo.GenerateSecret(p, rand.Reader)
	if err := errors.Join(compileErr, engineErr, err); err != nil {
		return err
	}
	set, err := lattigo.GenerateKeysFor(ctx, secret, c.Plan.KeyNeed(), rand.Reader, nil)
	if err != nil {
		return err
	}
	keys, keysErr := engine.LoadKeys(ctx, set)
	plan, planErr := engine.LoadPlan(ctx, c)
	in, err := lattigo.EncryptVector(secret, c.Plan.Inputs[0], x, rand.Reader)
	if err := errors.Join(keysErr, planErr, err); err != nil {
		return err
	}
	var out []fhe.Ciphertext
	if err := o.measure(ctx, func() (err error) {
		out, err = fhe.Execute(ctx, plan, keys, in, fhe.RunOptions{})
		return err
	}); err != nil {
		return err
	}
	o.Library, o.ModulusBits, o.KeyBytes = "cerberus "+string(engine.Path()), p.LogQP(), keys.Bytes()
	o.Levels, o.ScaleBits = fhe.BootstrapCeiling-fhe.BootstrapFloor, p.ScaleBits()
	o.Values, err = lattigo.DecryptVector(secret, c.Plan.Outputs[0], out[0])
	return err
}

func (o *outcome) runOpenFHE(ctx context.Context, python string, x []float64) error {
	request, err := json.Marshal(x)
	if err != nil {
		return err
	}
	process := exec.CommandContext(ctx, python, "-c", bootstrapSource, strconv.Itoa(bootstrapRuns))
	// As for a worker, glibc keeps freed memory.
	process.Env = append(os.Environ(), "OMP_NUM_THREADS=1",
		"MALLOC_MMAP_THRESHOLD_=33554432", "MALLOC_TRIM_THRESHOLD_=4294967296")
	process.Stdin, process.Stderr = bytes.NewReader(request), os.Stderr
	reply, err := process.Output()
	if err != nil {
		return err
	}
	return json.Unmarshal(reply, o)
}

// runLattigo is not in package yardstick, which the cerberus binary links.
func (o *outcome) runLattigo(ctx context.Context, logN int, x []float64) error {
	defer debug.SetGCPercent(debug.SetGCPercent(15)) // or garbage would grow as large as the keys
	set, slots := bootstrapping.N16QP1767H32768H32, len(x)/2
	scheme, circuit := set.SchemeParams, set.BootstrappingParams
	scheme.LogN = logN
	circuit.LogN, circuit.Xs, circuit.LogP = &logN, scheme.Xs, scheme.LogP
	p, err := hefloat.NewParametersFromLiteral(scheme)
	if err != nil {
		return err
	}
	full, err := bootstrapping.NewParametersFromLiteral(p, circuit)
	if err != nil {
		return err
	}
	values := make([]complex128, slots)
	for i := range values {
		values[i] = complex(x[i], x[slots+i])
	}
	secret, encoder := hefloat.NewKeyGenerator(p).GenSecretKeyNew(), hefloat.NewEncoder(p)
	plain := hefloat.NewPlaintext(p, 0)
	keys, _, err := full.GenEvaluationKeys(secret)
	if err := errors.Join(err, encoder.Encode(values, plain), ctx.Err()); err != nil {
		return err
	}
	evaluator, evaluatorErr := bootstrapping.NewEvaluator(full, keys)
	in, err := hefloat.NewEncryptor(p, secret).EncryptNew(plain)
	if err := errors.Join(evaluatorErr, err); err != nil {
		return err
	}
	out := in
	if err := o.measure(ctx, func() (err error) {
		out, err = evaluator.Bootstrap(in.CopyNew())
		return err
	}); err != nil {
		return err
	}
	o.Library, o.ModulusBits = "Lattigo 5", int(math.Round(full.BootstrappingParameters.LogQP()))
	o.Levels, o.ScaleBits, o.KeyBytes = out.Level(), p.LogDefaultScale(), int64(keys.BinarySize())
	o.Complex, o.Values = true, make([]float64, len(x))
	err = encoder.Decode(hefloat.NewDecryptor(p, secret).DecryptNew(out), values)
	for i, v := range values {
		o.Values[i], o.Values[slots+i] = real(v), imag(v)
	}
	return err
}
