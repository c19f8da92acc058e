package ckks

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

func readFaces(t *testing.T, changes ...func(*blindtest.Brain)) *face.Module {
	t.Helper()
	faces, err := face.Read(blindtest.New(t, changes...).Module)
	if err != nil {
		t.Fatal(err)
	}
	return faces
}

// limitedProtocols returns the protocols of a forest that has so many scores, with a limit on keys.
func limitedProtocols(t *testing.T, faces face.Module, scores int) []exchange.Protocol {
	t.Helper()
	manifest := *faces.Manifest
	manifest.Outputs = slices.Clone(manifest.Outputs)
	manifest.Outputs[0].Length = scores
	faces.Manifest = &manifest

	m, err := Load(&faces, Options{LimitKeyUse: true, Params: fhe.ParamsByName})
	if err != nil {
		t.Fatal(err)
	}
	return NewTable(Config{Module: &m}).Protocols()
}

func TestLimitKeyUseShortensBlocks(t *testing.T) {
	faces := readFaces(t, blindtest.WithForest(t))
	slowLong, slowBlock := *faces, *faces
	slowLong.Long, slowBlock.Block = new(*faces.Long), new(*faces.Block)
	slowLong.Long.Cost.Steps = 5 * faces.Block.CallSteps()
	slowBlock.Block.Cost.Steps = 500 * faces.Row.CallSteps()

	for name, tt := range map[string]struct {
		faces  *face.Module
		scores int
		want   map[string]int
	}{
		"one score":       {faces, 1, map[string]int{"row": 1, "block": 1024, "long": 4096}},
		"ten scores":      {faces, 10, map[string]int{"row": 1, "block": 409, "long": 409}},
		"slow long block": {&slowLong, 1, map[string]int{"row": 1, "block": 1024}},
		"slow block":      {&slowBlock, 10, map[string]int{"row": 1}},
	} {
		got := make(map[string]int)
		for _, p := range limitedProtocols(t, *tt.faces, tt.scores) {
			if l := p.Limits(); !l.ResumeOnly {
				got[l.Name] = l.MaxRows
			}
		}
		if !maps.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

// A run without the limit may have written the journal.
func TestLimitKeyUseResumesOnlySmallBlocks(t *testing.T) {
	protocols := limitedProtocols(t, *readFaces(t, blindtest.WithForest(t)), 8)
	key := abi.Digest{1}
	for _, tt := range []struct {
		entry journal.Entry
		want  bool
	}{
		{journal.Entry{Size: 512, Rows: 512, Key: key, Long: true}, true},
		{journal.Entry{Size: 513, Rows: 513, Key: key, Long: true}, false},
		{journal.Entry{Size: 512, Rows: 512, Key: key}, true},
		{journal.Entry{Size: 513, Rows: 513, Key: key}, false},
		{journal.Entry{Size: 20, Rows: 20}, false},
		{journal.Entry{Size: 1, Key: key}, true},
		{journal.Entry{Size: 1}, false},
	} {
		resumes := func(p exchange.Protocol) bool { return p.CanResume(tt.entry) }
		if got := slices.ContainsFunc(protocols, resumes); got != tt.want {
			t.Errorf("%+v: got %t", tt.entry, got)
		}
	}
}

func TestLimitKeyUseRefusesLastingKey(t *testing.T) {
	opts := Options{LimitKeyUse: true, Params: fhe.ParamsByName}
	faces := readFaces(t, blindtest.WithLastingKey(t))
	if _, err := Load(faces, opts); !errors.Is(err, ErrKeyNotRenewed) {
		t.Errorf("got %v", err)
	}
}

// withKeyBytes returns a copy of a face with the fewest rotation keys that exceed a size.
func withKeyBytes(t *testing.T, f face.Face, size int64) *face.Face {
	t.Helper()
	var err error
	if f.Params, err = fhe.ParamsByName("ckks-14"); err != nil {
		t.Fatal(err)
	}

	f.Keys = fhe.KeyNeed{Relin: true}
	for element := uint64(5); f.Keys.Bytes(f.Params) <= size; element += 4 {
		f.Keys.Galois = append(f.Keys.Galois, element)
	}
	return &f
}

func TestRenewalDependsOnSize(t *testing.T) {
	small := readFaces(t, blindtest.WithBlock(t))
	large := withKeyBytes(t, *small.Row, renewedKeyBytesMax)
	largest := *large
	largest.Keys.Galois = large.Keys.Galois[1:]
	forest := withKeyBytes(t, *readFaces(t, blindtest.WithForest(t)).Row, renewedKeyBytesMax)

	for name, tt := range map[string]struct {
		faces face.Module
		want  bool
	}{
		"small keys":         {*small, true},
		"at the limit":       {face.Module{Row: &largest}, true},
		"beyond the limit":   {face.Module{Row: large}, false},
		"only in the block":  {face.Module{Row: small.Row, Block: large}, false},
		"a forest beyond it": {face.Module{Row: forest}, true},
	} {
		if got := RenewsKeys(&tt.faces); got != tt.want {
			t.Errorf("%s: got %t", name, got)
		}
	}

	m, err := Load(small, Options{Params: fhe.ParamsByName})
	if err != nil || m.HasControls() {
		t.Errorf("renewal alone permits controls; %v", err)
	}
}
