package main

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

const (
	// bootstrapRuns is the number of bootstraps in each library. The first also pays for page faults.
	bootstrapRuns = 2
	// bootstrapBitsMin is the precision that every value must keep.
	bootstrapBitsMin = 8
)

// bootstraps is the content of peers.bootstrap.json. The first row is ours.
type bootstraps struct {
	Machine string         `json:"machine"`
	Date    string         `json:"date"`
	Slots   int            `json:"slots"`
	Rows    []bootstrapRow `json:"rows"`
}

type bootstrapRow struct {
	Library     string    `json:"library"`
	ModulusBits int       `json:"modulus_bits"`
	Complex     bool      `json:"complex"`
	Seconds     []float64 `json:"cpu_seconds"`
	// RMSBits and WorstBits are -log2 of the root mean square error and of the largest error.
	RMSBits   float64 `json:"rms_bits"`
	WorstBits float64 `json:"worst_bits"`
	// Levels is the multiplicative depth between two bootstraps.
	Levels    int   `json:"levels"`
	ScaleBits int   `json:"scale_bits"`
	KeyBytes  int64 `json:"key_bytes"`
}

// outcome is a row with the decrypted values. Imaginary parts, if any, follow the real ones.
type outcome struct {
	bootstrapRow
	Values []float64 `json:"values"`
}

// measureBootstraps runs one library at a time in the ring of p, on one core.
func measureBootstraps(ctx context.Context, p *fhe.Params, python string) (*bootstraps, error) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	x := make([]float64, 2*p.Slots())
	for i := range x {
		hash := sha256.Sum256(fmt.Append(nil, i))
		x[i] = float64(binary.LittleEndian.Uint32(hash[:]))/(1<<31) - 1
	}
	header, reals := benchfile.New("peers", time.Now()), x[:p.Slots()]
	f := &bootstraps{Machine: header.Machine, Date: header.Date, Slots: p.Slots()}
	for _, library := range []struct {
		name string
		want []float64
		run  func(*outcome) error
	}{
		{"cerberus", reals, func(o *outcome) error { return o.runNative(ctx, p, reals) }},
		{"OpenFHE", reals, func(o *outcome) error { return o.runOpenFHE(ctx, python, reals) }},
		{"Lattigo", x, func(o *outcome) error { return o.runLattigo(ctx, p.LogN(), x) }},
	} {
		runtime.GC() // a sync.Pool survives one collection
		debug.FreeOSMemory()
		var o outcome
		err := library.run(&o)
		if err == nil {
			err = o.check(library.want)
		}
		if err != nil {
			return nil, fmt.Errorf("bootstrap with %s: %w", library.name, err)
		}
		fmt.Printf("%+v\n", o.bootstrapRow)
		f.Rows = append(f.Rows, o.bootstrapRow)
	}
	return f, nil
}

// measure records the CPU time of each of [bootstrapRuns] calls.
func (o *outcome) measure(ctx context.Context, call func() error) error {
	for i := 0; i < bootstrapRuns && ctx.Err() == nil; i++ {
		took, err := cpuTimeOf(call)
		if err != nil {
			return err
		}
		o.Seconds = append(o.Seconds, took.Seconds())
	}
	return ctx.Err()
}

// check sets the precision. It rejects a bootstrap that lost the values or gained no level.
func (o *outcome) check(want []float64) error {
	if len(o.Values) != len(want) || o.Levels < 1 {
		return fmt.Errorf("%w: %d of %d values, and %d levels", errResult, len(o.Values),
			len(want), o.Levels)
	}
	var squares, worst float64
	for i, x := range want {
		e := math.Abs(o.Values[i] - x)
		squares, worst = squares+e*e, max(worst, e)
	}
	o.RMSBits, o.WorstBits = -math.Log2(squares/float64(len(want)))/2, -math.Log2(worst)
	if o.WorstBits >= bootstrapBitsMin {
		return nil
	}
	return fmt.Errorf("%w: a value is off by %.3g", errResult, worst)
}
