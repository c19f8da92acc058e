package main

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func TestToolchain(t *testing.T) {
	const mod = "module m\n\ngo 1.26.0\n"
	for have, want := range map[string]error{
		"go1.26.8\n": nil, "go1.26.10": nil, "go1.27.0": nil, "go1.26.8 X:nodwarf5": nil,
		"go1.26.7": errOldGo, "go1.26.0": errOldGo, "go1.26rc1": errOldGo, "devel": errOldGo,
	} {
		if err := compareToolchain([]byte(mod+"toolchain go1.26.8\n"), have); !errors.Is(err, want) {
			t.Errorf("%q: error is %v, want %v", have, err, want)
		}
	}
	if err := compareToolchain([]byte(mod), "go1.26.8"); err != nil {
		t.Errorf("a go.mod without a toolchain line: %v", err)
	}
}

func TestUnreachableDatabaseIsReported(t *testing.T) {
	empty := httptest.NewServer(http.NotFoundHandler())
	defer empty.Close()
	b := builder{tools: t.TempDir(), platforms: []platform{{"linux", "amd64"}}}
	for _, database := range []string{"off", empty.URL, "http://127.0.0.1:0"} {
		verdict, err := b.checkVulnerabilities(t.Context(), database)
		if err != nil || !strings.HasPrefix(verdict, "NOT CHECKED") {
			t.Errorf("%s: %q, %v", database, verdict, err)
		}
	}
}

// TestVulnerabilities runs govulncheck with a database that calls hex.EncodeToString vulnerable.
func TestVulnerabilities(t *testing.T) {
	slowtest.Only(t)
	database, err := filepath.Abs("testdata/vulndb")
	if err != nil {
		t.Fatal(err)
	}
	b := builder{
		folder: t.TempDir(), tools: toolsWith(t, "govulncheck"),
		platforms: []platform{{"darwin", "arm64"}},
	}
	check := func(call, database string) (string, error) {
		t.Helper()
		write(t, b.folder, "go.mod", "module example.com/m\n\ngo 1.26.0\n")
		source := "package main\n\nimport \"encoding/hex\"\n\nfunc main() { println(" + call + ") }\n"
		if err := writeFile(filepath.Join(b.folder, "cmd/cerberus/main.go"), []byte(source)); err != nil {
			t.Fatal(err)
		}
		return b.checkVulnerabilities(t.Context(), "file://"+database)
	}
	verdict, err := check("hex.EncodedLen(1)", database)
	if err != nil || !strings.HasPrefix(verdict, "govulncheck found no") {
		t.Errorf("without the call: %q, %v", verdict, err)
	}
	_, err = check("hex.EncodeToString(nil)", database)
	if err == nil || !strings.Contains(err.Error(), "GO-9999-0001") {
		t.Errorf("with the call: %v", err)
	}
	if _, err := check("hex.EncodedLen(1)", database+"-missing"); err == nil {
		t.Error("a missing local database was accepted")
	}
}
