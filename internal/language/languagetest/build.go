package languagetest

import (
	"bytes"
	"cmp"
	"context"
	_ "embed" // for the guest's source
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// The tokens that are not bytes, and the number of all tokens.
const (
	End = 256 + iota
	System
	User
	Assistant
	Vocabulary
)

// Options selects a variant of the Brain. The zero value is a chat Brain named "tiny", whose greedy
// answers practically never end.
type Options struct {
	Name string
	// Task is [abi.TaskChat], [abi.TaskClassify] or [abi.TaskEmbed]. A classifier answers "negative"
	// or "positive" and a confidence. Only a chat Brain has causal attention.
	Task string
	// Context is the number of slots. The default is 2048.
	Context int
	// Seed determines the weights.
	Seed uint64
	// PartBytes, if not 0, splits the model into parts of that size. A model has about 42 kB.
	PartBytes int
	// EndScale multiplies the logit of [End], which is as often negative as positive. With 1, End is
	// as likely as any token; with 1000, each token ends the answer with a probability of a half.
	EndScale float32
	// Reply, if not empty, is the answer to every prompt. Its bytes must be distinct.
	Reply string
	// Silent makes every answer end at once.
	Silent bool
	// SharedMatrix makes both layers use the same output matrix.
	SharedMatrix bool
	// Wide adds matrices of 4096 x 32 and 32 x 4096, whose calls and responses need several frames.
	Wide bool
	// LongRow implies Wide, and puts the last row of the tensor "wide.down" beyond the bound.
	LongRow bool
	// Dense gives every byte a token of its own, unless a lower-case letter starts a pair with it.
	Dense bool
	// DropsReasoning removes the text up to "</think>" from earlier answers.
	DropsReasoning bool
	// FixedOpen ignores the text of the role open.
	FixedOpen bool
}

// Build returns the module and the model of a Brain. The model is the concatenation of its parts.
// The first call compiles the guest with the go command.
func Build(t testing.TB, o Options) (module, model []byte) {
	t.Helper()
	code, err := guest()
	if err != nil {
		t.Fatal(err)
	}
	variant := []byte("variant:---")
	for i, set := range []bool{o.Dense, o.DropsReasoning, o.FixedOpen} {
		if set {
			variant[len("variant:")+i] = "DRO"[i]
		}
	}
	code = bytes.Replace(code, []byte("variant:---"), variant, 1)
	o.Task = cmp.Or(o.Task, abi.TaskChat)
	w := newWeights(o)
	m := manifest(o)
	var parts []abi.Part
	for part := range slices.Chunk(w.data, cmp.Or(o.PartBytes, len(w.data))) {
		parts = append(parts, abi.Part{Digest: abi.SumDigest(part), Bytes: int64(len(part))})
	}
	m.Model = &abi.Model{Digest: parts[0].Digest, Bytes: parts[0].Bytes, Tensors: w.tensors}
	m.Model.Parts = append(m.Model.Parts, parts[1:]...)
	if module, err = abi.AttachManifest(code, m); err != nil {
		t.Fatal(err)
	}
	return module, w.data
}

// manifest returns the manifest without its model.
func manifest(o Options) *abi.Manifest {
	m := &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Params: abi.ParamsMasked,
		Name: cmp.Or(o.Name, "tiny"), Version: "1", Task: o.Task, IntendedUse: "Tests.",
		Request: []abi.Field{{Name: abi.MessageText, Type: abi.FieldText, MaxBytes: 1 << 16}},
		Inputs: []abi.Input{{
			Name: abi.InputTokens, Packing: abi.PackTokens, Length: cmp.Or(o.Context, 2048),
			Bound: Vocabulary,
		}},
		Outputs: []abi.Output{{Name: "output", Length: width, Bound: 1 << 20}},
	}
	switch o.Task {
	case abi.TaskChat:
		m.Outputs[0].Length = Vocabulary
		m.Chat = &abi.Chat{End: []int{End}, Texts: "texts"}
	case abi.TaskClassify:
		m.Outputs[0].Length = 2
		m.Answer.Labels = []string{"negative", "positive"}
	}
	return m
}

//go:embed testdata/guest/main.go
var source []byte

//nolint:gochecknoglobals // the guest is compiled once for all tests of a process
var guest = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "guest")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := os.WriteFile(filepath.Join(dir, "main.go"), source, 0o600); err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(context.Background(), "go", "build", "-buildmode=c-shared", "-trimpath",
		"-buildvcs=false", "-ldflags=-s -buildid=", "-o", "guest.wasm", "main.go")
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0", "GOFLAGS=")
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("compile the guest: %w\n%s", err, out)
	}
	return os.ReadFile(filepath.Join(dir, "guest.wasm"))
})
