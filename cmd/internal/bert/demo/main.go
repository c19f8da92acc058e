// Command demo trains the model of examples/transformer.sh. It downloads BERT-tiny, and fits a
// classifier on its frozen output that tells Go's comments on mathematics from those on networking.
//
// Usage:
//
//	demo GOROOT DIRECTORY
//
// DIRECTORY receives the model, and texts.csv with sentences that it was not trained on.
package main

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/cmd/internal/author/safetensors"
	"github.com/cerberus-host/cerberus/cmd/internal/bert/oneround"
	"github.com/cerberus-host/cerberus/cmd/internal/language/convert"
	"github.com/cerberus-host/cerberus/cmd/internal/language/hub"
	"github.com/cerberus-host/cerberus/internal/learn"
)

const (
	base  = "google/bert_uncased_L-2_H-128_A-2"
	width = 128
	// Each topic has this many sentences for training, and for texts.csv.
	trainingTexts, otherTexts = 300, 150
)

// topics returns the labels, which are directories of the standard library.
func topics() []string { return []string{"math", "net"} }

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1) //nolint:forbidigo // this is main
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) != 2 {
		return errors.New("usage: demo GOROOT DIRECTORY")
	}
	goroot, dir := args[0], args[1]
	if err := download(ctx, dir); err != nil {
		return err
	}
	// Only a model with a classifier can be read.
	if err := setClassifier(dir, make([]float64, width+1)); err != nil {
		return err
	}
	m, err := oneround.ReadModel(dir)
	if err != nil {
		return err
	}
	task, table := learn.Logistic{Dim: width, C: 1}, [][]string{{"text", "label"}}
	all := make([]int32, width)
	for i := range all {
		all[i] = int32(i)
	}
	for class, topic := range topics() {
		texts, err := sentences(filepath.Join(goroot, "src", topic), trainingTexts+otherTexts)
		if err != nil {
			return err
		}
		for _, text := range texts[:trainingTexts] {
			task.Rows = append(task.Rows, learn.Sparse{Index: all, Value: m.Pooled(m.Tokens(text))})
			task.Labels = append(task.Labels, class == 1)
		}
		for _, text := range texts[trainingTexts:] {
			table = append(table, []string{text, topic})
		}
	}
	weights, err := task.Fit()
	if err != nil {
		return err
	}
	var file bytes.Buffer
	if err := csv.NewWriter(&file).WriteAll(table); err != nil {
		return err
	}
	return errors.Join(setClassifier(dir, weights),
		learn.WriteFile(filepath.Join(dir, "texts.csv"), file.Bytes()))
}

// download copies the base model to dir, and configures it as a classifier.
func download(ctx context.Context, dir string) error {
	cache, err := os.MkdirTemp("", "cerberus-demo")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(cache) }()
	snapshot, err := hub.Fetch(ctx, base, hub.Options{CacheDir: cache}.WithEnvironment())
	if err != nil {
		return err
	}
	if err := os.CopyFS(dir, os.DirFS(snapshot.Dir)); err != nil {
		return err
	}
	text, err := os.ReadFile(filepath.Join(snapshot.Dir, convert.ConfigFile))
	if err != nil {
		return err
	}
	config := make(map[string]any)
	if err := json.Unmarshal(text, &config); err != nil {
		return err
	}
	config["architectures"] = []string{"BertForSequenceClassification"}
	config["id2label"] = map[string]string{"0": topics()[0], "1": topics()[1]}
	return learn.WriteJSON(filepath.Join(dir, convert.ConfigFile), config)
}

// setClassifier stores the weights and the bias of a logistic regression as the second logit.
func setClassifier(dir string, weights []float64) error {
	set, err := safetensors.Open(dir)
	if err != nil {
		return err
	}
	defer func() { _ = set.Close() }()
	tensors := make(map[string]safetensors.Tensor)
	for _, name := range set.Names() {
		var t safetensors.Tensor
		t.Shape, _ = set.Shape(name)
		if t.Values, err = set.Read(name); err != nil {
			return err
		}
		tensors[name] = t
	}
	rows, bias := make([]float32, 2*width), []float32{0, float32(weights[width])}
	for i, w := range weights[:width] {
		rows[width+i] = float32(w) //nolint:gosec // rows has two rows of that width
	}
	tensors["classifier.weight"] = safetensors.Tensor{Shape: []int{2, width}, Values: rows}
	tensors["classifier.bias"] = safetensors.Tensor{Shape: []int{2}, Values: bias}
	file, err := safetensors.Encode(tensors)
	if err != nil {
		return err
	}
	return learn.WriteFile(filepath.Join(dir, safetensors.ModelFile), file)
}
