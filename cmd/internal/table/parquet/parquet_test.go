package parquet

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

const childArgument, failArgument = "read-parquet", "fail"

func TestMain(m *testing.M) {
	if len(os.Args) < 2 || os.Args[1] != childArgument {
		os.Exit(m.Run())
	}
	if os.Args[len(os.Args)-1] == failArgument {
		fmt.Fprintln(os.Stderr, "fatal error: runtime: out of memory")
		os.Exit(2)
	}
	if err := Child(os.Stdin, os.Args[2:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
}

func sample(t testing.TB) []byte {
	t.Helper()
	var file bytes.Buffer
	columns := []Column{
		{Name: "z", Kind: Integer},
		{Name: "y", Kind: Text},
		{Name: "x", Kind: Float},
		{Name: "w", Kind: Boolean},
	}
	err := Write(&file, columns, nil, func(yield func([]string, error) bool) {
		_ = yield([]string{"-9007199254740993", "Köln\n", "0.1", "true"}, nil) &&
			yield(make([]string, len(columns)), nil)
	})
	if err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// readAll returns the flat columns of a file.
func readAll(t *testing.T, data []byte) ([]byte, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "a.parquet")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = file.Close() }()
	f, err := Open(t.Context(), file, []string{os.Args[0], childArgument})
	if err != nil {
		return nil, err
	}
	var flat []int
	for i, c := range f.Columns {
		if c.Kind != Unsupported {
			flat = append(flat, i)
		}
	}
	lines, err := f.Read(t.Context(), flat)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = lines.Close() }()
	return io.ReadAll(lines)
}

func TestRoundTrip(t *testing.T) {
	const want = `{"z":-9007199254740993,"y":"Köln\n","x":0.1,"w":true}
{}
`
	if got, err := readAll(t, sample(t)); err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func TestFailedReservation(t *testing.T) {
	command := []string{os.Args[0], childArgument, failArgument}
	if _, err := Open(t.Context(), os.Stdin, command); err == nil || err.Error() != errMemory.Error() {
		t.Errorf("got %v, want %v", err, errMemory)
	}
}

// FuzzRead checks that a file yields whole rows, and no error other than one about the input.
func FuzzRead(f *testing.F) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 40 {
		data := sample(f)
		data[random.IntN(len(data))] ^= byte(1 + random.IntN(255))
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		lines, err := readAll(t, data)
		if err != nil && !errors.As(err, new(*ingest.InputError)) {
			t.Errorf("the error %q is not about the input", err)
		}
		for line := range bytes.Lines(lines) {
			if !json.Valid(line) {
				t.Errorf("the row %q is not JSON", line)
			}
		}
	})
}
