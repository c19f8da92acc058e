package bench

import (
	"bytes"
	"context"
	_ "embed" // for the passages and the baseline
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/language/hub"
	"github.com/cerberus-host/cerberus/cmd/internal/library/build"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/language/encoder"
	"github.com/cerberus-host/cerberus/plugins"
)

const (
	// pythonVariable names a Python that has onnxruntime, tokenizers and huggingface_hub.
	pythonVariable = "CERBERUS_PYTHON"
	// onnxEncoder is [build.English] in ONNX, with float32 weights.
	onnxEncoder = "Xenova/all-MiniLM-L6-v2"
	// encoderRuns is the number of times that each figure of an encoder is measured.
	encoderRuns = 15
)

// The passages have 1 KB of prose. Synthetic words would take twice as many tokens.
var (
	//go:embed library_english.txt
	englishPassage string
	//go:embed library_japanese.txt
	japanesePassage string
	//go:embed library_onnxruntime.py
	onnxScript string
)

// measureEncoders measures the default sentence encoders, unless they cannot be downloaded.
func (b *bench) measureEncoders(ctx context.Context, f *benchfile.File) error {
	for _, source := range []string{build.English, build.Multilingual} {
		module, model, err := b.getEncoder(ctx, source)
		if errors.Is(err, build.ErrOffline) {
			b.sayf("skip the encoder: %v", err)
			continue
		}
		if err == nil && source == build.English {
			err = compareEncoders(ctx, f, module, model)
		}
		if err == nil {
			err = b.measureEncoder(ctx, f, source, module, model)
		}
		if err != nil {
			return fmt.Errorf("encoder %s: %w", source, err)
		}
	}
	return nil
}

// getEncoder returns an encoder from the user's cache, and downloads it first if necessary.
func (b *bench) getEncoder(ctx context.Context, source string) (module, model []byte, err error) {
	if b.home == "" {
		return nil, nil, errors.New("there is no directory for encoders; use --home")
	}
	return build.GetEncoder(ctx, source, build.EncoderOptions{
		Home: b.home,
		Announce: func(s hub.Snapshot) error {
			b.sayf("download %s (%d MB)", source, s.Bytes/1e6)
			return nil
		},
	})
}

func (b *bench) measureEncoder(
	ctx context.Context, f *benchfile.File, source string, module, model []byte,
) error {
	e, err := encoder.Open(module, model)
	if err != nil {
		return err
	}
	name := path.Base(source)
	row, vector, err := measurePassage(ctx, e, name+", English", englishPassage)
	if err != nil {
		return err
	}
	if python := os.Getenv(pythonVariable); python != "" && source == build.English {
		baseline, err := runONNX(ctx, python, englishPassage)
		if err != nil {
			return err
		}
		row.Reference += fmt.Sprintf("; onnxruntime %s in float32 on one thread: %.3g ms for %d "+
			"tokens, cosine %.4f", baseline.Version, baseline.MS, baseline.Tokens,
			cosine(vector, baseline.Vector))
	}
	f.Add(row)
	if source == build.Multilingual {
		if row, _, err = measurePassage(ctx, e, name+", Japanese", japanesePassage); err != nil {
			return err
		}
		f.Add(row)
	}
	return b.measureQuestion(ctx, f, name, module, model)
}

// measurePassage returns the median processor time for a passage, and its vector.
func measurePassage(
	ctx context.Context, e *encoder.Encoder, name, text string,
) (benchfile.Row, []int16, error) {
	var works samples
	var vectors [][]int16
	for range encoderRuns {
		_, work, err := worked(func() (err error) {
			vectors, err = e.Passages(ctx, []string{text}, nil)
			return err
		})
		if err != nil {
			return benchfile.Row{}, nil, err
		}
		works = append(works, work)
	}
	return benchfile.Row{
		Figure: name + " passage of 1 KB: processor time", Value: millis(works.median()), Unit: "ms",
		Asked: "<= 150 ms", Reference: works.spread(),
	}, vectors[0], nil
}

// measureQuestion measures a question with an open encoder, and with one that must first be read.
func (b *bench) measureQuestion(
	ctx context.Context, f *benchfile.File, name string, module, model []byte,
) error {
	base := filepath.Join(b.scratch, "encoder")
	err := errors.Join(os.WriteFile(base+".wasm", module, 0o600),
		os.WriteFile(base+".model", model, 0o600))
	if err != nil {
		return err
	}
	var questions samples
	all, err := repeat(ctx, encoderRuns, 0, func() error {
		files, err := plugins.ReadBrain(base + ".wasm")
		if err != nil {
			return err
		}
		_, _ = abi.SumDigest(files.Module), abi.SumDigest(files.Model)
		e, err := encoder.Open(files.Module, files.Model)
		if err != nil {
			return err
		}
		start := time.Now()
		_, _, err = e.Question(ctx, "How do I get my files back?")
		questions = append(questions, time.Since(start))
		return err
	})
	if err != nil {
		return err
	}
	f.Add(benchfile.Row{
		Figure: name + ", padded question: p50", Value: millis(questions.median()), Unit: "ms",
		Reference: questions.spread(),
	})
	f.Add(benchfile.Row{
		Figure: name + ", read, hash, open and question: p50", Value: millis(all.median()), Unit: "ms",
		Reference: all.spread(),
	})
	return nil
}

// onnxResult is the output of the script.
type onnxResult struct {
	Version string    `json:"version"`
	MS      float64   `json:"ms"`
	Tokens  int       `json:"tokens"`
	Vector  []float64 `json:"vector"`
}

func runONNX(ctx context.Context, python, text string) (r onnxResult, err error) {
	var diagnostics bytes.Buffer
	//nolint:gosec // the user names the interpreter
	cmd := exec.CommandContext(ctx, python, "-I", "-c", onnxScript, onnxEncoder,
		fmt.Sprint(encoderRuns), text)
	cmd.Stderr = &diagnostics
	out, err := cmd.Output()
	if err != nil {
		last := bytes.TrimSpace(diagnostics.Bytes())
		last = last[bytes.LastIndexByte(last, '\n')+1:]
		return r, fmt.Errorf("run $%s, which needs onnxruntime, tokenizers and huggingface_hub: "+
			"%w: %.300q", pythonVariable, err, last)
	}
	if err := json.Unmarshal(out, &r); err != nil {
		return r, fmt.Errorf("$%s printed %.200q instead of a result", pythonVariable, out)
	}
	return r, nil
}

// cosine returns the cosine between an encoder's vector and another, or 0 if their sizes differ.
func cosine(a []int16, b []float64) float64 {
	if len(a) != len(b) {
		return 0
	}
	product, square := 0.0, 0.0
	for i, x := range b {
		product += float64(a[i]) * x
		square += x * x
	}
	return product / math.Sqrt(square) / encoder.Length
}
