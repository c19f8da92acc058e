package convert

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/cerberus-host/cerberus/internal/language/spec"
)

func copyModel(t *testing.T, name string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join("testdata", name))); err != nil {
		t.Fatal(err)
	}
	return dir
}

func writeTestFile(t *testing.T, dir, name, content string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// change sets members of the object in a JSON file, which need not exist.
func change(t *testing.T, dir, name, members string) {
	t.Helper()
	var object map[string]json.RawMessage
	old, _ := os.ReadFile(filepath.Join(dir, name))
	json.Unmarshal(old, &object)
	if err := json.Unmarshal([]byte("{"+members+"}"), &object); err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(object)
	if err != nil {
		t.Fatal(err)
	}
	writeTestFile(t, dir, name, string(text))
}

func checkRefused(t *testing.T, dir, says string) {
	t.Helper()
	out := t.TempDir()
	_, err := Import(t.Context(), dir, Options{Out: out})
	if !errors.Is(err, ErrModel) || !strings.Contains(err.Error(), says) {
		t.Errorf("error %v, want a refusal with %q", err, says)
	}
	if left, _ := os.ReadDir(out); len(left) > 0 {
		t.Errorf("the refusal with %q left %v", says, left)
	}
}

func TestRefusedSettings(t *testing.T) {
	for _, test := range []struct{ model, members, says string }{
		{"llama", `"architectures": ["GemmaForCausalLM"]`, `architectures is ["GemmaForCausalLM"]`},
		{"llama", `"model_type": "gemma"`, "model_type"},
		{"llama", `"num_local_experts": 8`, "mixture of experts"},
		{"llama", `"auto_map": {}`, "auto_map"},
		{"llama", `"quantization_config": {"bits": 4}`, "quantization_config"},
		{"llama", `"hidden_act": "relu2"`, `hidden_act is "relu2"`},
		{"llama", `"rope_scaling": {"type": "yarn"}`, `rope_scaling.type is "yarn"`},
		{"llama", `"rope_parameters": {"rope_type": "linear"}`, "rope_parameters.factor is missing"},
		{"llama", `"partial_rotary_factor": 0.5`, "partial_rotary_factor"},
		{"llama", `"rope_interleaved": true`, "rope_interleaved"},
		{"llama", `"num_key_value_heads": 3`, "num_key_value_heads"},
		{"llama", `"hidden_size": "32"`, "expected an integer"},
		{"llama", `"num_hidden_layers": 1000000000`, "num_hidden_layers"},
		{"llama", `"num_hidden_layers": 3`, "lack the tensor layers.2."},
		{"llama", `"num_hidden_layers": 1`, `have the tensor "model.layers.1.`},
		{"llama", `"mlp_bias": false`, "mlp.down_proj.bias"},
		{"llama", `"intermediate_size": 40`, "has the shape [48 32]"},
		{"llama", `"eos_token_id": [2, 320]`, "eos_token_id"},
		{"qwen2", `"use_sliding_window": true`, "use_sliding_window"},
		{"qwen2", `"layer_types": ["full_attention", "sliding_attention"]`, "layer_types"},
		{"qwen2", `"tie_word_embeddings": false`, "lack the tensor lm_head.weight"},
		{"gpt2", `"scale_attn_weights": false`, "scale_attn_weights"},
		{"gpt2", `"scale_attn_by_inverse_layer_idx": true`, "scale_attn_by_inverse_layer_idx"},
		{"gpt2", `"add_cross_attention": true`, "add_cross_attention"},
		{"gpt2", `"n_head": 5`, "n_head"},
		{"bert", `"position_embedding_type": "relative_key"`, "position_embedding_type"},
		{"bert", `"is_decoder": true`, "is_decoder"},
		{"bert", `"pruned_heads": {"0": [1]}`, "pruned_heads"},
		{"distilbert", `"problem_type": "multi_label_classification"`, "problem_type"},
		{"distilbert", `"id2label": {"0": "score"}`, "2 to 1024 labels"},
		{"distilbert", `"id2label": {"0": "a", "1": "b", "2": "\u001b[2J"}`, "class 2"},
	} {
		dir := copyModel(t, test.model)
		change(t, dir, ConfigFile, test.members)
		checkRefused(t, dir, test.says)
	}
}

func TestRefusedFiles(t *testing.T) {
	const modules = `[{"type": "sentence_transformers.Transformer"},
		{"type": "sentence_transformers.Pooling"`
	vocabulary, _ := os.ReadFile("testdata/bert/vocab.txt")
	for _, test := range []struct{ file, content, says string }{
		{ConfigFile, "{\n\"a\": 1,\n}", "line 3"},
		{ConfigFile, "\xff\xfe{\x00}\x00", "UTF-8"},
		{"modules.json", modules + `}, {"type": "sentence_transformers.Dense"}]`, "Dense"},
		{"modules.json", modules + `, "path": "../x"}]`, "subdirectory"},
		{"modules.json", `[{"type": "custom.Transformer"}]`, "custom.Transformer"},
		{"adapter_config.json", `{}`, "merge_and_unload"},
		{"1_Pooling/config.json", `{"pooling_mode_max_tokens": true}`, "max_tokens"},
		{"1_Pooling/config.json", `{"pooling_mode_cls_token": true, "pooling_mode_mean_tokens": true}`, " and "},
		{"sentence_bert_config.json", `{"do_lower_case": true}`, "do_lower_case"},
		{"config_sentence_transformers.json", `{"default_prompt_name": "query"}`, "default_prompt_name"},
		{"vocab.txt", string(vocabulary) + "more\n", "97 tokens"},
	} {
		dir := copyModel(t, "bert")
		writeTestFile(t, dir, test.file, test.content)
		checkRefused(t, dir, test.says)
	}
	dir := copyModel(t, "bert")
	os.Rename(filepath.Join(dir, "model.safetensors"), filepath.Join(dir, "pytorch_model.bin"))
	checkRefused(t, dir, "pickle")
	checkRefused(t, t.TempDir(), "no config.json")
}

// TestEditedFiles imports files as an editor on Windows saves them.
func TestEditedFiles(t *testing.T) {
	dir, o := copyModel(t, "distilbert"), Options{Name: "tone", Out: t.TempDir()}
	want, err := Import(t.Context(), dir, o)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{ConfigFile, "vocab.txt"} {
		text, _ := os.ReadFile(filepath.Join(dir, name))
		writeTestFile(t, dir, name, "\ufeff"+strings.ReplaceAll(string(text)+" \n\n", "\n", "\r\n"))
	}
	if got, err := Import(t.Context(), dir, o); err != nil || !bytes.Equal(got.Module, want.Module) {
		t.Errorf("the edited files give another module: error %v", err)
	}
}

// TestOlderConfig reads the rotary embedding as version 4 of transformers writes it.
func TestOlderConfig(t *testing.T) {
	dir := copyModel(t, "llama")
	want, err := readModel(os.DirFS(dir))
	if err != nil {
		t.Fatal(err)
	}
	change(t, dir, ConfigFile, `"rope_parameters": null, "rope_theta": 500, "rope_scaling": {
		"rope_type": "llama3", "factor": 8, "low_freq_factor": 1, "high_freq_factor": 4,
		"original_max_position_embeddings": 64}`)
	if got, err := readModel(os.DirFS(dir)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, error %v, want %+v", got, err, want)
	}
}

// FuzzConfig checks that every accepted configuration reaches the guest unchanged.
func FuzzConfig(f *testing.F) {
	names, _ := filepath.Glob("testdata/*/" + ConfigFile)
	for _, name := range names {
		text, _ := os.ReadFile(name)
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		m, err := readModel(fstest.MapFS{ConfigFile: {Data: text}})
		if err != nil {
			return
		}
		if got, _, err := spec.Unpack(spec.Pack(&m.Spec, nil)); err != nil ||
			!reflect.DeepEqual(*got, m.Spec) {
			t.Errorf("got %+v, error %v, want %+v", got, err, m.Spec)
		}
	})
}
