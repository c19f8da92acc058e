package oneround

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/safetensors"
)

const (
	testSet   = "insecure-10b"
	testLanes = 8
	letters   = "abcdefghijklmnopqrstuvwxyz"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

type shape struct{ layers, width, heads, inner, labels int }

var tiny = shape{2, 16, 2, 64, 3}

// A fixture is a random BERT whose words are letters, with a table of texts that lack the letter z.
type fixture struct {
	config  map[string]any
	tensors map[string]safetensors.Tensor
	lower   bool
	table   string
	options Options
}

func newFixture(s shape) *fixture {
	random, labels := rand.New(rand.NewPCG(1, 2)), make(map[int]string)
	for i := range s.labels {
		labels[i] = fmt.Sprint("class ", i)
	}
	f := &fixture{
		config: map[string]any{
			"architectures": []string{"BertForSequenceClassification"}, "id2label": labels,
			"hidden_size": s.width, "intermediate_size": s.inner, "num_attention_heads": s.heads,
			"num_hidden_layers": s.layers, "max_position_embeddings": 20, "vocab_size": 31,
			"layer_norm_eps": 0.1,
		},
		tensors: make(map[string]safetensors.Tensor), lower: true, table: "text,label\n",
		options: Options{Name: "tiny", Progress: func(string) {}},
	}
	tensor := func(name string, mean, deviation float64, shape ...int) {
		values := make([]float32, shape[0]*append(shape, 1)[1])
		for i := range values {
			values[i] = float32(mean + deviation*random.NormFloat64())
		}
		f.tensors[name] = safetensors.Tensor{Shape: shape, Values: values}
	}
	linear := func(name string, rows, cols int) {
		tensor(name+".weight", 0, 1/math.Sqrt(float64(cols)), rows, cols)
		tensor(name+".bias", 0, 0.2, rows)
	}
	norm := func(name string) {
		tensor(name+".LayerNorm.weight", 1, 0.2, s.width)
		tensor(name+".LayerNorm.bias", 0, 0.2, s.width)
	}
	tensor("embeddings.word_embeddings.weight", 0, 1, 31, s.width)
	tensor("embeddings.position_embeddings.weight", 0, 0.5, 20, s.width)
	tensor("embeddings.token_type_embeddings.weight", 0, 0.5, 2, s.width)
	norm("embeddings")
	for i := range s.layers {
		at := fmt.Sprintf("encoder.layer.%d.", i)
		for _, name := range []string{"self.query", "self.key", "self.value", "output.dense"} {
			linear(at+"attention."+name, s.width, s.width)
		}
		linear(at+"intermediate.dense", s.inner, s.width)
		linear(at+"output.dense", s.width, s.inner)
		norm(at + "attention.output")
		norm(at + "output")
	}
	linear("pooler.dense", s.width, s.width)
	linear("classifier", s.labels, s.width)
	for i := range 60 {
		for range 1 + i%(testLanes-2) {
			f.table += " " + string(letters[random.IntN(25)])
		}
		f.table += fmt.Sprintf(",%d\n", i%2)
	}
	return f
}

func (f *fixture) scale(name string, by float32) {
	for i := range f.tensors[name].Values {
		f.tensors[name].Values[i] *= by
	}
}

func (f *fixture) write(t *testing.T) string {
	dir := t.TempDir()
	words := append(strings.Fields("[PAD] [UNK] [CLS] [SEP] [MASK]"), strings.Split(letters, "")...)
	for name, content := range map[string][]byte{
		"config.json":           must(json.Marshal(f.config)),
		"model.safetensors":     must(safetensors.Encode(f.tensors)),
		"vocab.txt":             []byte(strings.Join(words, "\n")),
		"tokenizer_config.json": fmt.Appendf(nil, `{"do_lower_case": %v}`, f.lower),
		"texts.csv":             []byte(f.table),
	} {
		must(0, os.WriteFile(filepath.Join(dir, name), content, 0o644))
	}
	f.options.Data = filepath.Join(dir, "texts.csv")
	return dir
}

func (f *fixture) build(t *testing.T, lanes int) (*Model, *draft, *Report) {
	t.Helper()
	m := must(ReadModel(f.write(t)))
	d, r, err := build(t.Context(), m, f.options, testSet, lanes)
	if err != nil {
		t.Fatal(err)
	}
	return m, d, r
}
