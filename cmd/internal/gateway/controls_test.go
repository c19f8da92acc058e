package gateway

import (
	"fmt"
	"strings"
	"testing"
)

// results maps a result's text to its scores, or to a part of the error.
func results() map[string]string {
	return map[string]string{
		"\ufeffline,id,p,module\n2,a,0.25,m\n3,b,,\n":  "[map[p:0.25] map[]]",
		"line;p;p (2)\n2;yes;-0,25\n":                  "[map[p:-0.25]]",
		`{"p":1e-3}` + "\n" + `{"p":null,"error":"x"}`: "[map[p:0.001] map[]]",
		"line,p,module\n2,0.25,other\n":                "from the model",
		"line,q\n2,0.25\n":                             "no column",
		"line,p\n2,high\n":                             "not a score",
		"line,p,attestation\n3,1,a\n2,1,a\n":           "order",
	}
}

func TestReadScores(t *testing.T) {
	for text, want := range results() {
		scores, err := readScores([]byte(text), []string{"p"}, "m")
		if got := fmt.Sprint(scores, err); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func FuzzReadScores(f *testing.F) {
	for text := range results() {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if scores, _ := readScores(text, []string{"p"}, "m"); len(scores) > len(text) {
			t.Errorf("%d bytes have %d rows", len(text), len(scores))
		}
	})
}

func TestRepeatedControlsCountOnce(t *testing.T) {
	var sheet Sheet
	for _, block := range [][]int{{4, 0, 7}, nil, {7, 2, 4}} {
		sheet.noteControls(block)
	}
	if sheet.DistinctControls != 4 {
		t.Errorf("got %d distinct controls, want 4", sheet.DistinctControls)
	}
}
