package convert

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	sentenceModel  = "config_sentence_transformers.json"
	sentenceModule = "sentence_bert_config.json"
)

func TestStoredHeadIsUsed(t *testing.T) {
	dir := copyModel(t, "llama")
	change(t, dir, ConfigFile, `"tie_word_embeddings": true`)
	load(t, dir, interpreted).checkOutputs(t, readReferences[[]reference](t, "llama/reference.json"))
}

func TestFurtherTensors(t *testing.T) {
	for _, test := range []struct{ model, tensor string }{
		{"llama", "lm_head.weight_scale"},
		{"qwen2", "model.lm_head.weight"},
		{"mistral", "model.layers.0.self_attn.q_norm.weight"},
		{"gpt2", "transformer.h.0.attn.bias_k"},
		{"bert-classifier", "bert.pooler.attention.weight"},
		{"distilbert", "vocab_adapter.weight"},
	} {
		dir := copyModel(t, test.model)
		file, _ := os.ReadFile(filepath.Join(dir, "model.safetensors"))
		size := binary.LittleEndian.Uint64(file)
		end := uint64(len(file)) - 8 - size
		entry := fmt.Sprintf(`{%q:{"dtype":"F32","shape":[1],"data_offsets":[%d,%d]},`, test.tensor, end,
			end+4)
		head := binary.LittleEndian.AppendUint64(nil, size+uint64(len(entry))-1)
		writeTestFile(t, dir, "model.safetensors", string(head)+entry+string(file[9:])+"0000")
		checkRefused(t, dir, `have the tensor "`+test.tensor)
	}
}

func TestNoSettingIsSkipped(t *testing.T) {
	configs, _ := filepath.Glob("testdata/*/" + ConfigFile)
	for _, name := range configs {
		dir := copyModel(t, filepath.Base(filepath.Dir(name)))
		change(t, dir, ConfigFile, `"logit_scale": 2`)
		checkRefused(t, dir, "config.json: logit_scale is 2")
	}
	for _, test := range []struct{ model, file, key, value string }{
		{"llama", ConfigFile, "rope_scaling", `{"attention_factor": 2}`},
		{"llama", ConfigFile, "is_causal", "false"},
		{"qwen3", ConfigFile, "use_sliding_window", "true"},
		{"gpt2", "generation_config.json", "suppress_tokens", "[5]"},
		{"gpt2", tokeniserConfigFile, "add_prefix_space", "true"},
		{"gpt2", tokeniserConfigFile, "fix_mistral_regex", "true"},
		{"mistral", tokeniserConfigFile, "add_prefix_space", "false"},
		{"llama", tokeniserConfigFile, "split_special_tokens", "true"},
		{"llama", tokeniserConfigFile, "added_tokens_decoder", `{"317": {"content": "<new>"}}`},
		{"bert", tokeniserConfigFile, "truncation_side", `"left"`},
		{"bert", sentenceModel, "truncate_dim", "8"},
		{"bert", sentenceModel, "query_prefix", `"[Q]"`},
		{"bert", sentenceModule, "query_length", "8"},
		{"bert", sentenceModule, "modality_config", `{"text": {"method_output_name": "pooler_output"}}`},
		{"bert", "1_Pooling/config.json", "layer", "1"},
	} {
		dir := copyModel(t, test.model)
		change(t, dir, test.file, fmt.Sprintf("%q: %s", test.key, test.value))
		checkRefused(t, dir, test.file+": "+test.key)
	}
	dir := copyModel(t, "gpt2")
	change(t, dir, "tokenizer.json", `"normalizer": {"type": "BertNormalizer", "lowercase": false}`)
	change(t, dir, tokeniserConfigFile, `"do_lower_case": true`)
	checkRefused(t, dir, "do_lower_case is true")
}

func TestContext(t *testing.T) {
	check := func(dir, file, members string, want int) {
		t.Helper()
		change(t, dir, file, members)
		if m, err := readModel(os.DirFS(dir)); err != nil || m.context != want {
			t.Errorf("%s: got %+v, error %v, want a context of %d", members, m, err, want)
		}
	}
	dir := copyModel(t, "bert")
	check(dir, tokeniserConfigFile, `"model_max_length": 1000000000000000019884624838656`, 128)
	check(dir, tokeniserConfigFile, `"model_max_length": 16`, 16)
	check(dir, sentenceModule, `"max_seq_length": 24`, 24)
	check(copyModel(t, "qwen3"), ConfigFile, `"sliding_window": 8`, 512)

	dir = copyModel(t, "mistral")
	check(dir, ConfigFile, `"max_position_embeddings": 8192`, 256)
	check(dir, ConfigFile, `"sliding_window": null`, 8192)
	text, _ := os.ReadFile(filepath.Join(dir, ConfigFile))
	writeTestFile(t, dir, ConfigFile, string(bytes.ReplaceAll(text, []byte("sliding"), nil)))
	check(dir, ConfigFile, "", 4096)
}

func TestNotices(t *testing.T) {
	for _, test := range []struct{ model, file, members, says string }{
		{"bert", sentenceModel, `"prompts": {"query": "q: ", "document": ""}`, `("q: " for "query")`},
		{"distilbert-encoder", sentenceModel, `"similarity_fn_name": "dot"`, "cosine"},
		{"gpt2", "generation_config.json", `"top_k": 20`, "top_k=20"},
	} {
		dir, cache, said := copyModel(t, test.model), t.TempDir(), ""
		change(t, dir, test.file, test.members)
		for i := range 2 {
			_, err := Cached(t.Context(), cache, dir, Options{Notice: func(s string) { said += s }})
			if err != nil || strings.Count(said, test.says) != i+1 {
				t.Errorf("import %d: error %v, notices %q, want %q", i+1, err, said, test.says)
			}
		}
	}
}

func TestGGUFDirectory(t *testing.T) {
	for dir, want := range map[string]error{t.TempDir(): ErrModel, copyModel(t, "gpt2"): nil} {
		writeTestFile(t, dir, "model-q8.gguf", "GGUF")
		if err := RefuseGGUF(dir); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}
