package output

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

// A rowSet has one bit for each row up to its last member.
type rowSet struct {
	bits  []byte
	count int
}

// add adds a row that follows all members.
func (s *rowSet) add(row int) {
	s.bits = append(s.bits, make([]byte, row/8+1-len(s.bits))...)
	s.bits[row/8] |= 1 << (row % 8)
	s.count++
}

func (s *rowSet) has(row int) bool { return row/8 < len(s.bits) && s.bits[row/8]>>(row%8)&1 != 0 }

// correctable reports whether the log lists a row that has no answer.
func (f *File) correctable() bool { return f.state.Refused > 0 && f.state.Log.Bytes > 0 }

// Corrections returns the number of refused rows that [Open] found changed, and a function that
// recognizes their indices in the output. That function is safe for concurrent use.
func (f *File) Corrections() (count int, has func(row int) bool) {
	return f.corrected.count, f.corrected.has
}

// CorrectionsID is [File.ID] for the corrected rows. Those of all runs form one stream, which
// continues at [Progress.Corrected].
func (f *File) CorrectionsID() string { return f.state.ID + "corrected" }

// Correct is [File.Append] for the next rows of [File.Corrections]. They are kept in the log until
// the output is closed or opened again. Append must not be called after it.
func (f *File) Correct(answers []csvask.Answer) error {
	var records []byte
	for _, a := range answers {
		for f.nextRow < f.state.Rows && !f.corrected.has(f.nextRow) {
			f.nextRow++
		}
		r := f.newRecord(f.nextRow, a)
		r.Data = f.encoder.row(a)
		records = append(records, r.encode()...)
		f.nextRow++
	}
	next, n := f.state, len(answers)
	next.Rows, next.Refused, next.Corrected = next.Rows-n, next.Refused-n, next.Corrected+n
	next.Add(answers)
	next.Log.Pending += int64(len(records))
	return f.write(next, nil, records)
}

// merge replaces the data file with a copy that has the pending corrections.
//
// The data file and the checkpoint cannot be replaced together, so the checkpoint first gets its
// successor as Next. After a crash, [Open] takes the one that matches the data file. The log serves
// both, because the new list of refusals is written after the old one.
func (f *File) merge() error {
	if f.state.Log.Pending == 0 {
		return nil
	}
	path, err := filepath.EvalSymlinks(f.dataPath())
	info, failed := f.data.Stat()
	if err = cmp.Or(err, failed); err != nil {
		return err
	}
	err = atomicfile.WriteFunc(path, info.Mode().Perm(), func(out *os.File) (err error) {
		if f.state.Next, err = f.copyCorrected(out); err == nil {
			err = cmp.Or(out.Sync(), f.save())
		}
		if err == nil && runtime.GOOS == "windows" { // It cannot replace an open file.
			err = f.data.Close()
		}
		return err
	})
	if err == nil {
		err = f.openData()
	}
	if err != nil {
		return fmt.Errorf("write the corrected rows to %s: %w", f.path, err)
	}
	f.state = *f.state.Next
	return f.save()
}

// copyCorrected writes the data file with the pending corrections to out, and its list of refusals
// to the log. It returns their checkpoint.
func (f *File) copyCorrected(out io.Writer) (*checkpoint, error) {
	next, old := f.state, f.state.Log
	next.Next, next.FirstError, next.Log = nil, "", logState{Offset: old.Offset + old.Bytes}
	f.written.Reset()
	f.logged.Reset()
	// Flush returns the errors of these writers.
	data := bufio.NewWriter(io.MultiWriter(out, f.written))
	log := bufio.NewWriter(io.MultiWriter(io.NewOffsetWriter(f.log, next.Log.Offset), f.logged))
	refusals := f.readLog(0, old.Bytes-old.Pending)
	corrections := f.readLog(old.Bytes-old.Pending, old.Pending)
	var copied int64
	copyUpTo := func(end int64) error {
		if end < copied {
			return f.corruptLog()
		}
		_, err := io.CopyN(data, io.NewSectionReader(f.data, copied, end-copied), end-copied)
		return err
	}
	for ; refusals.head != nil; refusals.advance() {
		r := *refusals.head
		offset := r.Offset + next.Bytes - f.state.Bytes
		if c, ok := corrections.take(r.Row); ok {
			if err := copyUpTo(r.Offset); err != nil {
				return nil, err
			}
			_, _ = data.Write(c.Data)
			c.Length, c.Data = int64(len(c.Data)), nil
			next.Bytes += c.Length - r.Length
			copied, r = r.Offset+r.Length, c
		}
		r.Offset, next.FirstError = offset, cmp.Or(next.FirstError, r.Error)
		n, _ := log.Write(r.encode())
		next.Log.Bytes += int64(n)
	}
	err := cmp.Or(refusals.err, corrections.err, copyUpTo(f.state.Bytes), data.Flush(), log.Flush(),
		f.log.Sync())
	next.Data, next.Log.Digest = sum(f.written), sum(f.logged)
	return &next, err
}
