package output

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
)

// logSuffix ends the name of the log, which has a [record] in JSON on each line.
const logSuffix = ".refused"

// logState describes the part of the log that is in use. It lists the rows that were ever refused,
// and then, in its last Pending bytes, the corrections that the data file lacks. Both lists are
// sorted by row.
type logState struct {
	Offset  int64  `json:"offset"`
	Bytes   int64  `json:"bytes"`
	Pending int64  `json:"pending,omitempty"`
	Digest  string `json:"digest"`
}

// A record is the outcome of a row that was refused at first.
type record struct {
	// Row is the row's index in the output, and Input the digest of the row that was asked.
	Row      int    `json:"row"`
	Input    string `json:"input"`
	Answered bool   `json:"answered,omitempty"`
	Error    string `json:"error,omitempty"`
	// Offset and Length locate the row in the data file. A pending correction has Data instead.
	Offset int64  `json:"offset,omitempty"`
	Length int64  `json:"length,omitempty"`
	Data   []byte `json:"data,omitempty"`
}

func (f *File) newRecord(row int, a csvask.Answer) record {
	return record{Row: row, Input: f.rowDigest(a.Row), Answered: a.Result != nil, Error: a.Refused}
}

func (r record) encode() []byte { return append(marshal(r), '\n') }

// rowDigest identifies a row's cells, and whether it yields a request. The removal of an extra cell
// changes only the latter.
func (f *File) rowDigest(row client.Row) string {
	return abi.SumDigest(strconv.AppendBool(f.cells(row), row.Request != nil)).String()
}

// checkLog opens the log, if there is one, and compares it with the checkpoint.
func (f *File) checkLog() (err error) {
	s, path := f.state.Log, f.hidden(logSuffix)
	if s.Bytes == 0 {
		return nil
	}
	f.log, err = os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return usagef("--out: %w; restore that file, or %s", err, f.restart())
	}
	if !hasDigest(f.logged, f.log, s.Offset, s.Bytes, s.Digest) {
		return f.corruptLog()
	}
	return nil
}

func (f *File) corruptLog() error { return usagef("%s is corrupt; %s", f.log.Name(), f.restart()) }

// appendLog writes records to disk, and extends s by them.
func (f *File) appendLog(s *logState, records []byte) (err error) {
	if len(records) == 0 {
		return nil
	}
	if f.log == nil {
		if f.log, err = os.OpenFile(f.hidden(logSuffix), os.O_RDWR|os.O_CREATE, 0o600); err != nil {
			return err
		}
	}
	_, err = f.log.WriteAt(records, s.Offset+s.Bytes)
	f.logged.Write(records)
	s.Bytes, s.Digest = s.Bytes+int64(len(records)), sum(f.logged)
	return cmp.Or(err, f.log.Sync())
}

// A logReader reads a sorted list of records.
type logReader struct {
	lines *json.Decoder
	// head is the next record, or nil at the end or after err.
	head *record
	err  error
}

// readLog returns a reader of n bytes of the part in use, from an offset in it.
func (f *File) readLog(offset, n int64) *logReader {
	l := &logReader{lines: json.NewDecoder(io.NewSectionReader(f.log, f.state.Log.Offset+offset, n))}
	l.advance()
	return l
}

func (l *logReader) advance() {
	l.head = new(record)
	if err := l.lines.Decode(l.head); errors.Is(err, io.EOF) {
		l.head = nil
	} else if err != nil {
		l.head, l.err = nil, err
	}
}

// take consumes the next record if it is that of the given row.
func (l *logReader) take(row int) (r record, ok bool) {
	if ok = l.head != nil && l.head.Row == row; ok {
		r = *l.head
		l.advance()
	}
	return r, ok
}
