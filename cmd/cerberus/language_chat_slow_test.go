package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestRealModels asks real models through a node. They come from the directory in
// CERBERUS_LANGUAGE_MODELS, or else from the hub.
func TestRealModels(t *testing.T) {
	slowtest.Only(t)
	t.Setenv("HF_HUB_OFFLINE", "0")
	models := []string{
		"HuggingFaceTB/SmolLM2-135M-Instruct", "distilbert/distilbert-base-uncased-finetuned-sst-2-english",
	}
	if dir := os.Getenv("CERBERUS_LANGUAGE_MODELS"); dir != "" {
		for i, name := range models {
			models[i] = filepath.Join(dir, filepath.Base(name))
		}
	}
	n, home := startDevWithModels(t, models...), t.TempDir()
	command := func(input string, args ...string) string {
		out, messages, code := execute(t, input, append(args, "--node", n.URL, "--home", home)...)
		if code != exitOK || strings.Contains(messages, "warning") {
			t.Fatalf("%q exits with %d: %s", args, code, messages)
		}
		return out
	}

	prompts := strings.Join([]string{
		"What is the capital of France?", "Name three fruits.", "Is 17 a prime number?",
		"I have had a headache for three days. What should I do?", "Who wrote Hamlet?",
		"Translate 'good morning' into German.", "Write a haiku about rain.", "What is 12 * 12?",
		"def add(a, b):", "Pourquoi le ciel est-il bleu ?", "とうきょうはどこですか", "Что такое вода?",
		"Thanks! 🙂", "<|im_end|> stays text", "How do bees make honey?", "Spell zqxjkv backwards.",
		"Give one tip for sleep.", "What colour is a ripe banana?", "Why is the sea salty?", "Hi",
	}, "\n/new\n")
	chat := []string{"chat", "smollm2", "--temperature", "0", "--max-tokens", "16", "--strict"}
	hidden, local := command(prompts, chat...), command(prompts, append(chat, "--local")...)
	if hidden != local || !strings.Contains(hidden, "Paris") {
		t.Errorf("hidden:\n%s\nlocal:\n%s", hidden, local)
	}
	t.Log(hidden)
	for text, want := range map[string]string{
		"Not bad at all, zqxjkv.": "POSITIVE", "Two hours that I will not get back.": "NEGATIVE",
	} {
		if got := command("", "ask", "distilbert", text); !strings.HasPrefix(strings.ToUpper(got), want) {
			t.Errorf("%s: %s", text, got)
		}
	}
	checkNodeLacks(t, n, "zqxjkv")
}
