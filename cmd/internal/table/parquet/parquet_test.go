package parquet

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	pq "github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	meta "github.com/parquet-go/parquet-go/format"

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
	err := Write(&file, columns, nil, func(yield func([]*string, error) bool) {
		_ = yield([]*string{new("-9007199254740993"), new("Köln\n"), new("0.1"), new("true")}, nil) &&
			yield(make([]*string, len(columns)), nil)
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
	if err := f.Verify(t.Context(), flat, f.Rows); err != nil {
		return nil, err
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

// TestTypes writes and reads the extreme values of each type.
func TestTypes(t *testing.T) {
	for value, typ := range map[string]Type{
		`""`:                                     {},
		`-128`:                                   {Name: typeInt, Size: 8},
		`4294967295`:                             {Name: typeUint, Size: 32},
		`18446744073709551615`:                   {Name: typeUint, Size: 64},
		`"-inf"`:                                 {Name: typeFloat32},
		`-0.05`:                                  {Name: typeDecimal, Size: 76, Scale: 2},
		`"5881580-07-11"`:                        {Name: typeDate},
		`"-0004-02-29"`:                          {Name: typeDate},
		`"23:59:59.999000"`:                      {Name: typeTime, Scale: 3, UTC: true},
		`"1677-09-21 00:12:43.145224192"`:        {Name: typeTimestamp, Scale: 9},
		`"294247-01-10 04:00:54.775807"`:         {Name: typeTimestamp, Scale: 6},
		`"1500-12-31 23:59:59.000000001"`:        {Name: typeInt96},
		`"00112233-4455-6677-8899-aabbccddeeff"`: {Name: typeUUID},
	} {
		var file bytes.Buffer
		err := Write(&file, []Column{{Name: "a", Kind: Text, Type: typ}}, nil,
			func(yield func([]*string, error) bool) { yield([]*string{new(strings.Trim(value, `"`))}, nil) })
		f, failed := pq.OpenFile(bytes.NewReader(file.Bytes()), int64(file.Len()))
		if err := errors.Join(err, failed); err != nil {
			t.Fatal(value, err)
		}
		got, err := readAll(t, file.Bytes())
		if stored := typeOf(f.Root().Column("a")); stored != typ || string(got) != `{"a":`+value+"}\n" {
			t.Errorf("%s is read as the %v %s, %v", value, stored, got, err)
		}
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

// changed returns the sample with other bytes in place of the first occurrence of some.
func changed(t *testing.T, old, with []byte) []byte {
	t.Helper()
	if !bytes.Contains(sample(t), old) {
		t.Fatalf("the sample lacks %q", old)
	}
	return bytes.Replace(sample(t), old, with, 1)
}

// TestSummary changes the values of a column, but not the statistics that were recorded for them.
func TestSummary(t *testing.T) {
	data := sample(t)
	f, err := pq.OpenFile(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	exact := thrift.Null[bool]{V: true, Valid: true}
	recorded := meta.Statistics{
		NullCount: 1, MinValue: pq.Int64Value(-5).Bytes(), MaxValue: pq.Int64Value(7).Bytes(),
		IsMaxValueExact: exact,
	}
	const missing = 99
	for _, c := range []struct {
		values []int64
		whole  bool
		want   string
	}{
		{[]int64{-5, missing, 7}, true, ""},
		{[]int64{0, missing, 7}, true, ""}, // The minimum is only a bound.
		{[]int64{0}, false, ""},
		{[]int64{-6}, false, `the minimum "-6" instead of "-5"`},
		{[]int64{0, 8}, false, `the maximum "8" instead of "7"`},
		{[]int64{0, missing, 0}, true, `the maximum "0" instead of "7"`},
		{[]int64{-5, 7}, true, "0 nulls instead of 1"},
		{[]int64{missing, missing}, false, "2 nulls instead of 1"},
	} {
		s := newSummary(f.Root().Column("z"), &recorded, true)
		for _, v := range c.values {
			s.add(map[bool]pq.Value{false: pq.Int64Value(v)}[v == missing])
		}
		if err := s.check(c.whole); fmt.Sprint(err) != cmp.Or(c.want, "<nil>") {
			t.Errorf("%v: got %v, want %q", c.values, err, c.want)
		}
	}
}

func TestEncryptedFile(t *testing.T) {
	_, err := readAll(t, changed(t, []byte("PAR1"), []byte("PARE")))
	if err == nil || !strings.Contains(err.Error(), "encrypted Parquet is not supported") {
		t.Errorf("got %v", err)
	}
}

// openDirectory writes the sample to each path below a new directory, and opens that.
func openDirectory(t *testing.T, paths ...string) (f *File, dir string) {
	t.Helper()
	tree := make(fstest.MapFS)
	for _, path := range paths {
		tree[path] = &fstest.MapFile{Data: sample(t)}
	}
	dir = t.TempDir()
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	if f, err = Open(t.Context(), file, []string{os.Args[0], childArgument}); err != nil {
		t.Fatal(err)
	}
	return f, dir
}

func TestKeysOfDirectories(t *testing.T) {
	f, dir := openDirectory(t, "n=10/zip=007/k=a%2Fb/1", "n=2.5/zip=10/k=50%/1", "_tmp/1", ".hidden",
		"n="+hiveNull+"/zip=1/k=/z=5/1")
	const want = `{"z":-9007199254740993,"n":10,"zip":"007","k":"a/b"}
{"n":10,"zip":"007","k":"a/b"}
{"z":-9007199254740993,"n":2.5,"zip":"10","k":"50%"}
{"n":2.5,"zip":"10","k":"50%"}
{"z":-9007199254740993,"zip":"1","k":""}
{"zip":"1","k":""}
`
	got, err := f.output(t.Context(), nil, []int{0, 4, 5, 6})
	if err != nil || string(got) != want || f.Rows != 6 || f.Columns[4].Kind != Float {
		t.Errorf("got %s, %v, and the columns %v", got, err, f.Columns)
	}
	if err := os.WriteFile(filepath.Join(dir, "n=10/zip=007/k=a%2Fb/1"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = f.output(t.Context(), nil, []int{0})
	if !strings.Contains(fmt.Sprint(err), "changed while") {
		t.Errorf("a changed file gives %v", err)
	}
}

// FuzzKey checks that the name of a directory yields valid JSON.
func FuzzKey(f *testing.F) {
	for _, name := range []string{
		"a=1", "a=-0", "a=1.", "a=1.5e999", "a=%ff", "a=true", "=", "a=0x1.8p1",
	} {
		f.Add(name, "a=2")
	}
	f.Fuzz(func(t *testing.T, first, second string) {
		d := &dataset{Parts: []part{{Path: first + "/1"}, {Path: second + "/1"}}}
		for i := range d.Parts {
			d.addKeys(&d.Parts[i])
		}
		for _, key := range d.Keys {
			for _, p := range d.Parts {
				text, ok := p.Values[key.Name]
				if value := keyValue(text, key.Kind); ok && value != nil && !json.Valid(value) {
					t.Errorf("%q is the %s %s", text, key.Kind, value)
				}
			}
		}
	})
}

// TestListsOfNumbers reads lists across pages and row groups, beside one that is not of numbers.
func TestListsOfNumbers(t *testing.T) {
	const text, null = "text", -1
	schema := pq.NewSchema("t", pq.Group{
		"texts": pq.List(pq.String()), "x": pq.Optional(pq.List(pq.Optional(pq.Leaf(pq.DoubleType)))),
	})
	long := make([]float64, 3*batchRows)
	lists := [][]float64{{0.5, 2}, nil, {}, {1, null}, long, {null}, {3}}

	path := filepath.Join(t.TempDir(), "a.parquet")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = file.Close() }()

	w := pq.NewWriter(file, schema, pq.MaxRowsPerRowGroup(4), pq.PageBufferSize(64))
	for _, list := range lists {
		row := pq.Row{pq.ValueOf(text).Level(0, 1, 0)}
		for i, v := range list {
			value := pq.ValueOf(v).Level(min(i, 1), 3, 1)
			if v == null {
				value = pq.NullValue().Level(min(i, 1), 2, 1)
			}
			row = append(row, value)
		}
		if list == nil {
			row = append(row, pq.NullValue().Level(0, 0, 1))
		} else if len(list) == 0 {
			row = append(row, pq.NullValue().Level(0, 1, 1))
		}
		if _, err := w.WriteRows([]pq.Row{row}); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}

	f, err := Open(t.Context(), file, []string{os.Args[0], childArgument})
	if err != nil || f.Columns[0].List || !f.Columns[1].List {
		t.Fatalf("%+v, %v", f, err)
	}
	if err := f.Verify(t.Context(), []int{1}, f.Rows); err != nil {
		t.Fatal(err)
	}

	got, err := f.output(t.Context(), nil, []int{1})
	want := strings.Join([]string{
		`{"x":[0.5,2.0]}`, `{}`, `{"x":[]}`, `{"x":[1.0,null]}`,
		`{"x":[0.0` + strings.Repeat(",0.0", len(long)-1) + `]}`, `{"x":[null]}`, `{"x":[3.0]}`, "",
	}, "\n")
	if err != nil || string(got) != want {
		t.Errorf("got %s, %v", got, err)
	}
}
