package planning

import (
	"encoding/json"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

// doubled decrypts an array of some length, and one more number.
func doubled(length int) planner {
	return nativePlanner(func(b *calc.Brain) {
		x := calc.Encrypt(b.Array("x", length, 0, 1, "")).Mul(2).Decrypt(0.1)
		b.Answer("y", x.Sum().Add(encrypted(b, "z", 0, 1).Mul(2).Decrypt(0.1)), "")
	})
}

func TestOneKeyOpensAllScoresOfAnAnswer(t *testing.T) {
	var larger *Brain
	for length, want := range map[int]string{1023: "ckks-13", 1024: "ckks-14"} {
		b := sure(doubled(length).planBrain(t.Context(), Sources{}))
		if b.Manifest.Params != want {
			t.Fatalf("%d scores get %s, want %s", length+1, b.Manifest.Params, want)
		}
		if length == 1024 {
			larger = b
		}
	}

	// Earlier releases chose the smaller set, in which such an answer has a key of its own.
	earlier := new(choices)
	if err := json.Unmarshal(larger.Choices, earlier); err != nil {
		t.Fatal(err)
	}
	earlier.Params = "ckks-13"

	b := sure(doubled(1024).planBrain(t.Context(), Sources{Choices: sure(earlier.file())}))
	if b.Manifest.Params != "ckks-13" {
		t.Errorf("stored choices give %s", b.Manifest.Params)
	}
}

func TestTooManyScoresAreRefusedAtOnce(t *testing.T) {
	var runs int
	got := adviceOf(t, counting(doubled(8192), &runs), Sources{})

	mustName(t, got, "main.go:N: an answer would decrypt 8193 numbers, and one key may open 8192; ")
	if runs != 2 {
		t.Errorf("the planner runs %d times", runs)
	}
}
