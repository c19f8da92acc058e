package main

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/plugins/emotion/internal/message"
	"github.com/cerberus-host/cerberus/plugins/internal/wordmodel"
)

const dataDir = "../../../../shared/data"

func read(t *testing.T, dir, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func TestReportDescribesTheCommittedModel(t *testing.T) {
	var r report
	if err := json.Unmarshal(read(t, "..", "report.json"), &r); err != nil {
		t.Fatal(err)
	}
	if abi.SumDigest(read(t, "..", "dictionary.txt")) != r.Dictionary ||
		abi.SumDigest(read(t, "..", "model.bin")) != r.Model {
		t.Fatal("report.json is of another dictionary or model")
	}
	if !strings.Contains(string(read(t, "..", "README.md")), r.tables()) {
		t.Error("README.md has other scores than report.json")
	}
	if r.Dev.Accuracy < 0.638 || r.Dev.MacroF1 < 0.527 {
		t.Errorf("the model is worse than TF-IDF with logistic regression: %+v", r.Dev)
	}

	m, err := wordmodel.Read("..", message.Length, r.Frac)
	if err != nil {
		t.Fatal(err)
	}
	got, err := judgeDev(dataDir, m)
	if errors.Is(err, fs.ErrNotExist) {
		t.Skipf("the data set is not there: %v", err)
	}
	if err != nil || !reflect.DeepEqual(got, r.Dev) {
		t.Errorf("got %+v, %v; the report has %+v", got, err, r.Dev)
	}
}

func TestTrainingIsReproducible(t *testing.T) {
	slowtest.Only(t)
	out := t.TempDir()
	err := os.WriteFile(filepath.Join(out, "README.md"), read(t, "..", "README.md"), 0o600)
	if err == nil {
		err = run(dataDir, out, false)
	}
	if errors.Is(err, fs.ErrNotExist) {
		t.Skipf("the data set is not there: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{"dictionary.txt", "dictionary.index", "model.bin", "manifest.json"} {
		if abi.SumDigest(read(t, out, name)) != abi.SumDigest(read(t, "..", name)) {
			t.Errorf("training gives another %s", name)
		}
	}
}
