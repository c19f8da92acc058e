package main

import (
	"bytes"
	"encoding/json"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestSealedNetwork imports a trained network with --sealed, publishes it, and compares another
// account's encrypted answers with those of the trained model.
func TestSealedNetwork(t *testing.T) {
	slowtest.Only(t)
	// The probabilities of "malignant" that ONNX Runtime gives for the first rows.
	want := []float64{
		0.0520, 0.0103, 0.9013, 0.9738, 0.0089, 0.9626, 0.7612, 0.0270, 0.0141, 0.9618, 0.5761, 0.9605,
	}
	const tolerance = 0.05 // the default limit of an import
	work, home := t.TempDir(), t.TempDir()
	trained := os.DirFS("../internal/author/importer/testdata/trained/tumour")
	if err := os.CopyFS(work, trained); err != nil {
		t.Fatal(err)
	}
	lines := func(name string) []string {
		data, err := os.ReadFile(filepath.Join(work, name))
		if err != nil {
			t.Fatal(err)
		}
		return strings.Split(string(data), "\n")
	}
	labels, first := lines("answers.txt"), strings.Join(lines("rows.csv")[:1+len(want)], "\n")
	if err := os.WriteFile(filepath.Join(work, "first.csv"), []byte(first), 0o600); err != nil {
		t.Fatal(err)
	}
	node := launch(t, []string{"CERBERUS_HOME=" + home}, "dev", "--listen", "127.0.0.1:0",
		"--data-dir", filepath.Join(t.TempDir(), "node"), "--setup-dir=")
	if err := node.await(); err != nil {
		node.stop(t)
		t.Fatalf("start node: %v\n%s", err, node.log)
	}
	cli := func(line string) []byte {
		var stderr bytes.Buffer
		cmd := exec.CommandContext(t.Context(), "cerberus", strings.Fields(line)...)
		cmd.Dir, cmd.Stderr = work, &stderr
		cmd.Env = append(os.Environ(), "CERBERUS_HOME="+home, "CERBERUS_NODE="+node.URL)
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("cerberus %s: %v\n%s", line, err, &stderr)
		}
		return out
	}
	report := cli("brain import model.onnx --data rows.csv --name tumour --sealed")
	if !bytes.Contains(report, []byte("one layer with curves")) {
		t.Errorf("the model was not imported as a network:\n%s", report)
	}
	cli("seal publish tumour.wasm --allow anybody=12")
	answers := json.NewDecoder(bytes.NewReader(cli("--home stranger ask tumour @first.csv --json")))
	for i, probability := range want {
		var row struct {
			Answer      map[string]any `json:"answer"`
			Attestation map[string]any `json:"attestation"`
		}
		if err := answers.Decode(&row); err != nil {
			t.Fatalf("row %d: %v", i+1, err)
		}
		got, ok := row.Answer["malignant"].(float64)
		if !ok || math.Abs(got-probability) > tolerance || row.Answer["label"] != labels[i] ||
			row.Attestation["state"] != "members" {
			t.Errorf("row %d: got %v, want %s and %v", i+1, row, labels[i], probability)
		}
		t.Logf("row %d: %.4f under encryption, %.4f in clear", i+1, got, probability)
	}
}
