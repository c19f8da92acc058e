package output

import (
	"errors"
	"iter"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/table/parquet"
)

func row(i int) client.Row { return client.Row{Line: i, Cells: []string{strconv.Itoa(i)}} }

func input(int) iter.Seq2[client.Row, error] {
	return func(yield func(client.Row, error) bool) {
		for i := range 9 {
			if !yield(row(i), nil) {
				return
			}
		}
	}
}

func run(module string) Run {
	return Run{Brain: "risk", Module: module, Layout: csvask.NewLayout([]string{"id"}, nil)}
}

// extend opens an output and adds rows until it has n.
func extend(t *testing.T, path string, n int) *File {
	t.Helper()
	f, err := Open(path, run("a"), input)
	for err == nil && f.Progress().Rows < n {
		i := f.Progress().Rows
		err = f.Append([]csvask.Answer{
			{Line: i, Row: row(i), Result: new(client.Result), Paid: client.Cost{Price: "0.25"}},
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func read(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TestResumeAfterACrash leaves half a row behind the checkpoint.
func TestResumeAfterACrash(t *testing.T) {
	for _, name := range []string{"a.csv", "a.jsonl", "a.parquet"} {
		path, whole := filepath.Join(t.TempDir(), name), filepath.Join(t.TempDir(), name)
		first := extend(t, path, 2)
		_, err := first.data.WriteAt([]byte(strings.Repeat("half a row", 99)), first.state.Bytes)
		if _, locked := Open(path, run("a"), input); !errors.Is(locked, client.ErrUsage) {
			t.Errorf("%s: a second writer gets %v", name, locked)
		}
		if err := errors.Join(err, first.data.Close()); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(path, run("b"), input); err == nil ||
			!strings.Contains(err.Error(), "the model has changed") {
			t.Errorf("%s: another module gets %v", name, err)
		}
		second, reference := extend(t, path, 3), extend(t, whole, 3)
		if second.ID() != first.ID() || second.Progress().Cost.String() != "0.75" ||
			read(t, second.dataPath()) != read(t, reference.dataPath()) {
			t.Errorf("%s: %+v:\n%s", name, second.Progress(), read(t, second.dataPath()))
		}
		if err := errors.Join(second.Close(true), reference.Close(true)); err != nil {
			t.Fatal(err)
		}
	}
}

// TestStoredCheckpoints continues outputs of the format's first version, which have two rows.
func TestStoredCheckpoints(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/1")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"a.csv", "a.parquet"} {
		f := extend(t, filepath.Join(dir, name), 0)
		if p := f.Progress(); p.Rows != 2 || p.Cost.String() != "0.5" {
			t.Errorf("%s has %+v", name, p)
		}
		if name == "a.parquet" {
			for cells := range f.encoder.spooledRows(strings.NewReader(read(t, f.dataPath()))) {
				if cells[len(cells)-1] != nil {
					t.Error("an empty cell is not null")
				}
			}
		}
		err := f.Append([]csvask.Answer{{Line: 2, Row: row(2), Refused: "invalid"}})
		if err := errors.Join(err, f.Close(false)); err != nil {
			t.Fatal(err)
		}
		if err := extend(t, f.path, 4).Close(true); err != nil {
			t.Fatal(err)
		}
	}
}

// TestColumnsStayAsBegun continues an output that has no columns for the model's version.
func TestColumnsStayAsBegun(t *testing.T) {
	path, versioned := filepath.Join(t.TempDir(), "a.csv"), run("a")
	if err := extend(t, path, 2).Close(false); err != nil {
		t.Fatal(err)
	}
	versioned.Version = "2"
	f, err := Open(path, versioned, input)
	if err != nil {
		t.Fatal(err)
	}
	err = f.Append([]csvask.Answer{{Line: 2, Row: row(2), Result: &client.Result{Version: "2"}}})
	if err := errors.Join(err, f.Close(true)); err != nil ||
		strings.Contains(read(t, path), "sha256") {
		t.Errorf("%v:\n%s", err, read(t, path))
	}
}

// TestAReplacedOutputIsKept has another program write the output, with and without earlier answers.
func TestAReplacedOutputIsKept(t *testing.T) {
	for _, name := range []string{"a.csv", "a.jsonl", "a.parquet"} {
		for rows := range 2 {
			path, other := filepath.Join(t.TempDir(), name), strings.Repeat("other data\n", 99)
			err := errors.Join(extend(t, path, rows).Close(false), os.WriteFile(path, []byte(other), 0o600))
			if err != nil {
				t.Fatal(err)
			}
			if _, err := Open(path, run("a"), input); !errors.Is(err, client.ErrUsage) ||
				read(t, path) != other {
				t.Errorf("%s with %d rows: %v", name, rows, err)
			}
		}
	}
}

func TestAnEditedOutputIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.csv")
	err := extend(t, path, 2).Close(false)
	edited := strings.Replace(read(t, path), "1,1", "1,7", 1)
	if err := errors.Join(err, os.WriteFile(path, []byte(edited), 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(path, run("a"), input); !errors.Is(err, client.ErrUsage) {
		t.Errorf("got %v", err)
	}
}

func TestAppendedRowsAreKept(t *testing.T) {
	for rows := range 2 {
		path := filepath.Join(t.TempDir(), "a.jsonl")
		err := extend(t, path, rows).Close(true)
		more := read(t, path) + `{"line":9}` + "\n"
		if err := errors.Join(err, os.WriteFile(path, []byte(more), 0o600)); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(path, run("a"), input); !errors.Is(err, client.ErrUsage) ||
			read(t, path) != more {
			t.Errorf("after %d rows: %v", rows, err)
		}
	}
}

func FuzzCheckpoint(f *testing.F) {
	for _, fields := range []string{
		`"rows": 1`, `"bytes": -1`, `"rows": 9, "complete": true`, `"id": "../x"`,
	} {
		f.Add(`{"format": "` + checkpointFormat + `", "id": "x", "brain": "risk", "module": "a", ` + fields + "}")
	}
	f.Fuzz(func(t *testing.T, checkpoint string) {
		dir := t.TempDir()
		err := os.WriteFile(filepath.Join(dir, ".a.csv.resume"), []byte(checkpoint), 0o600)
		if err != nil {
			t.Fatal(err)
		}
		out, err := Open(filepath.Join(dir, "a.csv"), run("a"), input)
		if err == nil && (out.Progress().Rows != 0 || out.Close(false) != nil) {
			t.Errorf("an empty output has %+v", out.Progress())
		}
	})
}

// TestRefusedBeforeTheFirstRow covers the outputs that would fail only after a payment.
func TestRefusedBeforeTheFirstRow(t *testing.T) {
	dir, wide, inside := t.TempDir(), run("a"), run("a")
	for i := range parquet.ColumnsMax {
		wide.Layout.Numbers = append(wide.Layout.Numbers, strconv.Itoa(i))
	}
	var err error
	if inside.Source, err = os.Stat(filepath.Dir(dir)); err != nil {
		t.Fatal(err)
	}
	for want, r := range map[string]Run{"has at most 65534": wide, "inside the input's": inside} {
		_, err := Open(filepath.Join(dir, "a.parquet"), r, input)
		if !errors.Is(err, client.ErrUsage) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
