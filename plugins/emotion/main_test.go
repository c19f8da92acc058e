package main

import (
	"encoding/json"
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/plugins/emotion/internal/message"
	"github.com/cerberus-host/cerberus/sdk-wasm/braintest"
)

func request(t *testing.T, text string) []byte {
	t.Helper()
	document, err := json.Marshal(map[string]string{"text": text})
	if err != nil {
		t.Fatal(err)
	}
	return document
}

func TestProgramIsTheGolden(t *testing.T) {
	bench := braintest.New(t, emotion{}, "manifest.json")
	bench.Golden("testdata/program.golden", goldentest.Update())
}

func TestAnswers(t *testing.T) {
	bench := braintest.New(t, emotion{}, "manifest.json")
	for _, c := range []struct{ text, want string }{
		{"The train leaves at six.", "neutral"},
		{"I hate this stupid printer!", "anger"},
		{"That smell is disgusting.", "disgust"},
		{"I'm scared of the operation.", "fear"},
		{"Thank you, I love it!", "joy"},
		{"I miss her, and I am so sad.", "sadness"},
		{"Wow, I did not expect that!", "surprise"},
		{"❤️", "joy"},
		{"ok😂😂", "joy"},
		{strings.Repeat("I am so sad. ", 600), "sadness"},
	} {
		answer := bench.Ask(string(request(t, c.text)))
		if answer.Label != c.want {
			t.Errorf("%.40q: %s, want %s", c.text, answer.Label, c.want)
		}

		sum := 0.0
		for _, label := range message.Labels() {
			p, _ := answer.Get(label)
			sum += p
		}
		confidence, _ := answer.Get("confidence")
		own, _ := answer.Get(answer.Label)
		if math.Abs(sum-1) > 1e-12 || confidence != own {
			t.Errorf("%.40q: probabilities %v", c.text, answer.Numbers)
		}
	}
}

func TestMessageWithoutKnownWordsIsRefused(t *testing.T) {
	bench := braintest.New(t, emotion{}, "manifest.json")
	for _, text := range []string{"", "?!", "ありがとう!", "Schadenfreudigkeiten...", "12:30"} {
		if trace, err := bench.Trace(request(t, text)); err == nil {
			t.Errorf("%q is %s", text, trace.Answer.Label)
		}
	}
}
