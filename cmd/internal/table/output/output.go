// Package output writes the answers to a table as they arrive, so that a later run can continue.
//
// Rows are appended to a data file: the output itself for CSV and JSON Lines, and a hidden file for
// Parquet, which is unreadable until it has its footer. After each append is on disk, a hidden
// checkpoint records the rows so far, their cost, and digests of their inputs and of the data file.
// A later run checks both digests, and cuts off the data that was written after the checkpoint.
// Refused rows are listed in a hidden log instead of the digest, so that they can be corrected.
package output

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/filelock"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/safeguard"
	"github.com/cerberus-host/cerberus/cmd/internal/table/parquet"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

const (
	checkpointFormat = "cerberus table checkpoint 2"
	// An output with checkpointFormat1 continues in it: it has no log, and normalizes copied texts.
	checkpointFormat1  = "cerberus table checkpoint 1"
	checkpointBytesMax = 1 << 20
)

// A Run describes the job that an output belongs to.
type Run struct {
	Brain  string `json:"brain"`
	Module string `json:"module"`
	// Version is that of a sealed Brain, whose answers then have the columns "version" and "module".
	Version string `json:"version,omitempty"`
	// Options has the flags that change how the input is read.
	Options string `json:"options"`
	// Columns is the digest of the names of the input's columns, in their order. New outputs replace
	// it with that of the sorted Names, because a correction can reorder the keys of JSON Lines.
	Columns string   `json:"columns"`
	Names   []string `json:"-"`
	// Input names the input in messages. It may be moved between runs.
	Input string `json:"input"`
	// Source, if not nil, is the input's file or directory.
	Source fs.FileInfo `json:"-"`
	// Layout has the columns, and Copied the kinds and types of those that it copies from the input.
	Layout csvask.Layout    `json:"-"`
	Copied []parquet.Column `json:"-"`
	// Separator is that of CSV, or 0 for the default.
	Separator rune `json:"-"`
	// Required are the safeguards under which the run accepts answers.
	Required safeguard.Set `json:"-"`
}

// Progress counts the rows of an output.
type Progress struct {
	Rows    int `json:"rows"`
	Refused int `json:"refused"`
	// Declined counts the refusals by the Brain, which were paid for, including corrected ones.
	Declined int `json:"declined,omitempty"`
	// Cost is in millionths of a unit. Lost counts the questions in it whose replies were lost.
	Cost typed.Amount `json:"cost"`
	Lost int          `json:"lost"`
	// Corrected counts the times that a refused row was asked again.
	Corrected int `json:"corrected,omitempty"`
	// Controls counts the controls that were checked.
	Controls int `json:"controls,omitempty"`
	// DistinctControls is the most distinct controls of any one run. The counts of several runs
	// cannot be added, because they may have drawn the same known rows.
	DistinctControls int `json:"distinct_controls,omitempty"`
	// Garbled counts the answers that came from garbled rows.
	Garbled int `json:"garbled,omitempty"`
	// FirstError is the reason for the first refused row.
	FirstError string `json:"first_error,omitempty"`
}

// Add counts some rows.
func (p *Progress) Add(answers []csvask.Answer) {
	for _, a := range answers {
		p.Controls += a.Controls
		p.DistinctControls = max(p.DistinctControls, a.DistinctControls)
		price, _ := typed.ParseAmount(a.Paid.Price) // A free row has none.
		if p.Rows, p.Lost = p.Rows+1, p.Lost+a.Paid.Lost; a.Paid.Refund == "" {
			p.Cost += price
		}
		if a.Result == nil {
			if p.Refused++; price > 0 {
				p.Declined++
			}
			p.FirstError = cmp.Or(p.FirstError, a.Refused)
		} else if a.Protocol == client.ProtocolGarbled {
			p.Garbled++
		}
	}
}

// checkpoint is the content of the hidden file NAME.resume.
type checkpoint struct {
	Format string `json:"format"`
	// ID names the run's journal in the client's store.
	ID string `json:"id"`
	Run
	Progress
	// Safeguards hold for all rows. They are nil in the checkpoints of earlier releases.
	Safeguards *safeguard.Set `json:"safeguards,omitempty"`
	// Inputs is the SHA-256 of the cells of the rows that are not in the log, and Data that of the
	// first Bytes of the data file.
	Inputs string   `json:"inputs"`
	Data   string   `json:"data"`
	Bytes  int64    `json:"bytes"`
	Log    logState `json:"log,omitzero"`
	// Next is the checkpoint of a data file that is about to replace this one.
	Next *checkpoint `json:"next,omitempty"`
	// Closed reports that the last run ended in order, so that further data is another program's.
	Closed bool `json:"closed,omitempty"`
	// Complete reports that a Parquet file has all rows. Its data file stays only for corrections.
	Complete bool `json:"complete,omitempty"`
}

// File is an open output.
type File struct {
	path    string
	encoder *encoder
	data    *os.File
	state   checkpoint
	// inputs, written and logged are the running digests of the checkpoint.
	inputs, written, logged hash.Hash
	// order has the indices of a row's cells in the order in which they are hashed, or is nil.
	order []int
	// log is nil until a row is refused.
	log *os.File
	// corrected has the refused rows whose input has changed. Those before nextRow were asked again.
	corrected rowSet
	nextRow   int
	// safeguards are those of the output once this run has added a row.
	safeguards safeguard.Set
	warnings   []string
}

// CheckName returns an error unless a path has the extension of a format that [Open] writes.
func CheckName(path string) error {
	if formatOf(path) == "" {
		return usagef("--out %s: the name must end in .csv, .tsv, .jsonl or .parquet", path)
	}
	return nil
}

// Open creates an output, or opens it to continue the same run. rows(n) yields the input from its
// first row on, of which the first n need only their cells. Open checks the rows that the output
// has. It changes no file of another run.
func Open(
	path string, run Run, rows func(n int) iter.Seq2[client.Row, error],
) (_ *File, err error) {
	f := &File{
		path: path, encoder: newEncoder(path, run, checkpointFormat),
		inputs: sha256.New(), written: sha256.New(), logged: sha256.New(),
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, f.closeFiles())
		}
	}()
	if err := f.checkPlace(run.Source); err != nil {
		return nil, err
	}
	old, err := f.readCheckpoint()
	if err != nil {
		return nil, err
	}
	published, err := f.checkOwner(old.ID)
	if err != nil {
		return nil, err
	}
	_, noData := os.Stat(f.dataPath())
	if f.state = old; old.Complete && published && (noData != nil || !f.correctable()) {
		return f, f.resume(run, rows)
	}
	if err := f.openData(); err != nil {
		return nil, err
	}
	if f.state, err = f.readCheckpoint(); err != nil { // That process may have just ended.
		return nil, err
	}
	if next := f.state.Next; next != nil && hasDigest(f.written, f.data, 0, next.Bytes, next.Data) {
		f.state = *next
	}
	info, err := f.data.Stat()
	switch {
	case err != nil:
		return nil, err
	case f.state.ID == "" || !published && (f.state.Complete || f.state.Rows > 0 && info.Size() == 0):
		return f, f.begin(run, rand.Text())
	case f.state.Closed && info.Size() > f.state.Bytes:
		return nil, f.changed()
	case f.state.Rows == 0: // Its first blocks may be in the journal.
		if info.Size() > 0 && (!f.hasData() || f.state.Bytes == 0 && !f.beginsAsOutput()) {
			return nil, f.changed()
		}
		return f, f.begin(run, f.state.ID)
	}
	if err := f.resume(run, rows); err != nil {
		return nil, err
	}
	f.state.Closed = false
	return f, cmp.Or(f.save(), f.data.Truncate(f.state.Bytes))
}

// openData opens and locks the data file, in place of one that it has replaced.
func (f *File) openData() error {
	//nolint:gosec // The umask decides who may read it, as with a redirection.
	data, err := os.OpenFile(f.dataPath(), os.O_RDWR|os.O_CREATE, 0o666)
	if err != nil {
		return usagef("--out: %w", err)
	}
	_ = f.data.Close() // It may be nil or closed.
	if f.data = data; !filelock.TryLock(data) {
		return usagef("another process is writing %s; wait for it, or choose another --out", f.path)
	}
	return nil
}

func (f *File) closeFiles() (err error) {
	for _, file := range []*os.File{f.log, f.data} {
		if file != nil {
			err = errors.Join(err, file.Close())
		}
	}
	return err
}

// checkPlace refuses an output that could not be written, or that would become part of the input.
func (f *File) checkPlace(source fs.FileInfo) error {
	if n := len(f.encoder.columns); f.encoder.format == formatParquet && n > parquet.ColumnsMax {
		return usagef("%s would have %d columns, but a Parquet output has at most %d; choose fewer "+
			"with --keep", f.path, n, parquet.ColumnsMax)
	}
	dir, err := filepath.EvalSymlinks(filepath.Dir(f.path))
	if err != nil {
		return usagef("--out: %w; create that directory", err)
	}
	path, err := filepath.Abs(filepath.Join(dir, filepath.Base(f.path)))
	for ; err == nil && source != nil; path = filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil && os.SameFile(info, source) && source.IsDir() {
			return usagef("%s is inside the input's directory; choose another --out", f.path)
		} else if err == nil && os.SameFile(info, source) {
			return usagef("%s is the input; choose another --out", f.path)
		} else if path == filepath.Dir(path) {
			break
		}
	}
	return err
}

// hidden returns the path of a file beside the output. Readers of a directory of tables skip it.
func (f *File) hidden(suffix string) string {
	return filepath.Join(filepath.Dir(f.path), "."+filepath.Base(f.path)+suffix)
}

func (f *File) dataPath() string {
	if f.encoder.format == formatParquet {
		return f.hidden(".rows")
	}
	return f.path
}

// begin starts the output with its header. The checkpoint comes first, because an output without
// one would belong to another run.
func (f *File) begin(run Run, id string) error {
	f.written.Reset()
	f.state = checkpoint{Format: checkpointFormat, ID: strings.ToLower(id), Run: f.sortColumns(run)}
	f.state.Inputs, f.state.Data = sum(f.inputs), sum(f.written)
	f.safeguards = run.Required
	f.state.Safeguards = &f.safeguards
	if err := cmp.Or(f.save(), f.data.Truncate(0)); err != nil {
		return err
	}
	_ = os.Remove(f.hidden(logSuffix)) // If an old log stays, it is overwritten.
	return f.write(f.state, f.encoder.header(), nil)
}

// ID returns the name of the run's [client.Stream.Journal].
func (f *File) ID() string { return f.state.ID }

// JournalDir returns the run's [client.Stream.JournalDir], which lies beside the output.
func (f *File) JournalDir() string { return f.hidden(".journal") }

// Progress returns the rows that are on disk, including those of earlier runs.
func (f *File) Progress() Progress { return f.state.Progress }

// Append adds the next rows. They are on disk when it returns; after an error, the File must be
// closed.
func (f *File) Append(answers []csvask.Answer) error {
	var data, records []byte
	next := f.state
	for i, a := range answers {
		row := f.encoder.row(a)
		if a.Result != nil || next.Format == checkpointFormat1 {
			f.inputs.Write(f.cells(a.Row))
		} else {
			r := f.newRecord(next.Rows+i, a)
			r.Offset, r.Length = next.Bytes+int64(len(data)), int64(len(row))
			records = append(records, r.encode()...)
		}
		data = append(data, row...)
	}
	next.Add(answers)
	return f.write(next, data, records)
}

// Extensible returns an error if no rows can be appended.
func (f *File) Extensible() error {
	if f.data != nil {
		return nil
	}
	return usagef("the input has changed: it has more than the %d rows of the finished %s; ask the "+
		"others with --row and another --out", f.state.Rows, f.path)
}

// write appends to the data file and the log, and then saves next as their checkpoint.
func (f *File) write(next checkpoint, data, records []byte) error {
	before := f.state
	next.Safeguards = &f.safeguards
	_, err := f.data.WriteAt(data, next.Bytes)
	if err = cmp.Or(err, f.data.Sync(), f.appendLog(&next.Log, records)); err == nil {
		f.written.Write(data)
		next.Bytes += int64(len(data))
		next.Inputs, next.Data, next.Complete = sum(f.inputs), sum(f.written), false
		f.state = next
		err = f.save()
	}
	if err != nil {
		f.state = before
		return fmt.Errorf("write %s: %w", f.path, err)
	}
	return nil
}

func sum(h hash.Hash) string { return hex.EncodeToString(h.Sum(nil)) }

func (f *File) save() error {
	text, err := json.MarshalIndent(f.state, "", "\t")
	if err != nil {
		return fmt.Errorf("encode the checkpoint: %w", err)
	}
	return atomicfile.WriteVia(f.hidden(".resume.tmp"), f.hidden(".resume"), append(text, '\n'), 0o600)
}

// Close leaves an output with exactly the rows of the checkpoint. complete reports that those are
// all.
func (f *File) Close(complete bool) error {
	if err := f.merge(); err != nil || f.data == nil {
		return errors.Join(err, f.closeFiles())
	}
	err := f.data.Truncate(f.state.Bytes)
	if f.state.Closed = true; err == nil {
		_ = f.save() // On a full disk, the last checkpoint holds as after a crash.
	}
	if err != nil || f.encoder.format != formatParquet || f.state.Complete ||
		f.state.Rows == 0 && !complete {
		return errors.Join(err, f.closeFiles())
	}
	if err = f.publish(); err == nil && complete {
		f.state.Complete = f.state.Rows > 0 // Rows that arrive late may replace an empty table.
		err = f.save()
	}
	if err = errors.Join(err, f.closeFiles()); err == nil && complete && !f.correctable() {
		err = os.Remove(f.dataPath())
	}
	return err
}

// publish replaces the Parquet file with one that has the rows of the data file.
func (f *File) publish() error {
	info, err := f.data.Stat()
	if err != nil {
		return err
	}
	metadata := map[string]string{
		"cerberus.run": f.state.ID, "cerberus.brain": f.state.Brain, "cerberus.module": f.state.Module,
	}
	if f.state.Version != "" {
		metadata["cerberus.version"] = f.state.Version
	}
	err = atomicfile.WriteFunc(f.path, info.Mode().Perm(), func(out *os.File) error {
		return parquet.Write(out, f.encoder.columns, metadata,
			f.encoder.spooledRows(io.NewSectionReader(f.data, 0, f.state.Bytes)))
	})
	if err != nil {
		return fmt.Errorf("write %s: %w", f.path, err)
	}
	return nil
}

// usageError is an error in the choice of files or flags.
type usageError struct{ error }

func (usageError) Is(target error) bool { return target == client.ErrUsage }

func usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }
