package output

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash"
	"io"
	"io/fs"
	"iter"
	"os"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

// readCheckpoint returns the zero value if there is none.
func (f *File) readCheckpoint() (c checkpoint, _ error) {
	file, err := os.Open(f.hidden(".resume"))
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	} else if err != nil {
		return c, usagef("--out: %w", err)
	}
	defer func() { _ = file.Close() }()
	if json.NewDecoder(io.LimitReader(file, checkpointBytesMax)).Decode(&c) != nil || !c.valid() {
		return c, usagef("%s is corrupt, or from a later release; choose another --out", file.Name())
	}
	return c, nil
}

func (c *checkpoint) valid() bool {
	return (c.Format == checkpointFormat || c.Format == checkpointFormat1) && abi.ValidName(c.ID) &&
		min(c.Rows, c.Corrected) >= 0 && min(c.Bytes, c.Log.Offset, c.Log.Bytes, c.Log.Pending) >= 0 &&
		c.Log.Pending <= c.Log.Bytes && (c.Log.Pending == 0 || !c.Complete) &&
		(c.Next == nil || c.Next.valid())
}

// resume checks that a run continues the output, and finds its corrected rows.
func (f *File) resume(run Run, rows func(n int) iter.Seq2[client.Row, error]) error {
	if f.state.Format != checkpointFormat1 {
		run = f.sortColumns(run)
	}
	run.Version = f.state.Version // The output keeps the columns with which it was begun.
	f.encoder = newEncoder(f.path, run, f.state.Format)
	err := cmp.Or(f.checkRun(run), f.checkSafeguards(run.Required), f.checkData(), f.checkLog())
	if err != nil {
		return err
	}
	if err := f.merge(); err != nil {
		return err
	}
	if f.log != nil { // Its digests depend on the requests.
		return f.checkInputs(run, rows(0))
	}
	return f.checkInputs(run, rows(f.state.Rows+1))
}

// sortColumns makes the digests of the columns and rows independent of the order of the columns.
func (f *File) sortColumns(run Run) Run {
	for i := range run.Names {
		f.order = append(f.order, i)
	}
	slices.SortStableFunc(f.order, func(a, b int) int {
		return cmp.Compare(run.Names[a], run.Names[b])
	})
	run.Columns = abi.SumDigest(f.cells(client.Row{Cells: run.Names})).String()
	return run
}

// checkOwner refuses an output that no run has begun. It reports whether the output is a Parquet
// file of the run with the given ID, which is in its footer.
func (f *File) checkOwner(id string) (published bool, _ error) {
	file, err := os.Open(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, usagef("--out: %w", err)
	}
	defer func() { _ = file.Close() }()
	size, _ := file.Seek(0, io.SeekEnd)
	tail := make([]byte, min(size, 1<<14))
	_, _ = file.ReadAt(tail, size-int64(len(tail))) // An unreadable file is another run's.
	isParquet := f.encoder.format == formatParquet
	if size > 0 && (id == "" || isParquet && !strings.Contains(string(tail), id)) {
		return false, usagef("%s exists, and is not the output of this run; remove it, or choose another "+
			"--out", f.path)
	}
	return size > 0 && isParquet, nil
}

// restart returns the end of an error about a run that cannot continue.
func (f *File) restart() string {
	files := f.path
	if _, err := os.Stat(f.dataPath()); err == nil && f.dataPath() != f.path {
		files += " and " + f.dataPath()
	}
	return "choose another --out, or remove " + files + " to ask all rows again"
}

func (f *File) checkRun(run Run) error {
	switch old := f.state.Run; {
	case old.Brain != run.Brain && old.Module != run.Module: // A model can get a new name.
		return usagef("%s has the answers of %s, not of %s; %s", f.path, old.Brain, run.Brain, f.restart())
	case old.Module != run.Module:
		return usagef("the model has changed: %s has the answers of %s at %s, which now runs %s; %s",
			f.path, old.Brain, old.Module, run.Module, f.restart())
	case old.Options != run.Options:
		return usagef("%s was begun with %s, not with %s; use the same flags, or %s", f.path,
			cmp.Or(old.Options, "no table flags"), cmp.Or(run.Options, "none"), f.restart())
	case old.Columns != run.Columns:
		return usagef("the input has changed: the columns of %s are not those of %s that %s answers; %s",
			run.Input, old.Input, f.path, f.restart())
	}
	return nil
}

// hasData reports whether the data file begins with the bytes of the checkpoint.
func (f *File) hasData() bool {
	return hasDigest(f.written, f.data, 0, f.state.Bytes, f.state.Data)
}

// hasDigest resets h to n bytes of a file from an offset on, and compares its sum with want.
func hasDigest(h hash.Hash, file *os.File, offset, n int64, want string) bool {
	h.Reset()
	_, err := io.CopyN(h, io.NewSectionReader(file, offset, n), n)
	return err == nil && sum(h) == want
}

// beginsAsOutput reports whether the data file begins as this run would write it.
func (f *File) beginsAsOutput() bool {
	want := f.encoder.header()
	if want == nil {
		want = append([]byte("{"), marshal(f.encoder.columns[0].Name)...)
	}
	start := make([]byte, len(want))
	n, _ := f.data.ReadAt(start, 0) // It may be shorter.
	return slices.Equal(start[:n], want[:n])
}

func (f *File) changed() error {
	return usagef("%s was changed after its answers were written; %s", f.dataPath(), f.restart())
}

// checkData compares the data file with the checkpoint, and its header with that of this run.
func (f *File) checkData() error {
	if f.data == nil {
		return nil
	}
	if !f.hasData() {
		return f.changed()
	}
	header := f.encoder.header()
	start := make([]byte, len(header))
	if _, err := f.data.ReadAt(start, 0); err != nil || !slices.Equal(start, header) {
		return usagef("the input has changed: its columns are not those in %s; %s", f.path, f.restart())
	}
	return nil
}

// checkInputs compares the rows that have answers with the checkpoint, and notes the refused ones
// that have changed. Later rows may have changed too.
func (f *File) checkInputs(run Run, rows iter.Seq2[client.Row, error]) error {
	n, same, refusals := 0, true, f.readLog(0, f.state.Log.Bytes)
	for row, err := range rows {
		if n == f.state.Rows {
			break
		} else if err != nil {
			return err
		}
		switch r, logged := refusals.take(n); {
		case !logged:
			f.inputs.Write(f.cells(row))
		case r.Input == f.rowDigest(row):
		case r.Answered || f.data == nil:
			same = false
		default:
			f.corrected.add(n)
		}
		n++
	}
	if refusals.err != nil || same && n == f.state.Rows && sum(f.inputs) == f.state.Inputs {
		return refusals.err
	}
	advice := "restore them, and ask about corrected rows in a table of their own"
	if f.correctable() && f.data != nil {
		advice = "change only refused rows, and remove none"
	}
	return usagef("the input has changed: the first %d rows of %s differ from those that %s has from "+
		"%s; %s; or %s", f.state.Rows, run.Input, f.path, f.state.Input, advice, f.restart())
}

// cells encodes the cells of a row for a digest.
func (f *File) cells(row client.Row) []byte {
	text := binary.AppendUvarint(nil, uint64(len(row.Cells)))
	for i, cell := range row.Cells {
		if f.order != nil {
			cell = row.Cells[f.order[i]]
		}
		text = append(binary.AppendUvarint(text, uint64(len(cell))), cell...)
	}
	return text
}
