package client

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

func TestProvenBitsIncludeTheLoss(t *testing.T) {
	m := &abi.Manifest{LossBits: 4, Outputs: []abi.Output{{Name: "y", Length: 1, Bound: 4}}}
	noise := fhe.Noise{Outputs: []fhe.OutputNoise{
		{Name: "y", HonestBits: 25, ProvenBits: 15, Proven: 0x1p-15},
	}}
	got := withLoss(noise, m, abi.Args{}, &fhe.Compiled{Relaxed: new(fhe.Program)}).Outputs[0]
	want := fhe.OutputNoise{Name: "y", HonestBits: 2, ProvenBits: 1, Proven: 0.25 + 0x1p-15}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := withLoss(noise, m, abi.Args{}, new(fhe.Compiled)).Outputs[0]; got.ProvenBits != 15 {
		t.Errorf("without a loss: got %+v", got)
	}
}
