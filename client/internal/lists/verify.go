package lists

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

const (
	// recordFileBytesMax bounds a file of a record, and recordValuesMax its JSON values, which is
	// enough for a million keys of one column.
	recordFileBytesMax = 256 << 20
	recordValuesMax    = 4 << 20
	// recordClockSkew is how far a client's clock may lag behind the author's.
	recordClockSkew = time.Hour
)

// VerifyScreenings repeats the answers in a record, oldest screening first, and contacts no node.
func VerifyScreenings(ctx context.Context, record fs.FS) ([]*Screening, error) {
	v := &recordVerifier{from: recordFS{record}, known: map[list.PublicKey]knownOutputs{}}
	names, err := recordFiles(v.from, screeningsDir)
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("%w: the directory has no screening; `cerberus ask LIST --record DIR` "+
			"makes one", base.ErrUsage)
	}
	var all []*Screening
	for _, name := range names {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		s, err := v.verify(name)
		if errors.Is(err, fs.ErrNotExist) {
			err = fmt.Errorf("%w: the record is incomplete: %w", base.ErrVerification, err)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

// recordVerifier keeps the outputs of each public key, and the rows of the latest edition.
type recordVerifier struct {
	from  recordReader
	known map[list.PublicKey]knownOutputs

	edition abi.Digest
	header  *list.Header
	rows    map[int]list.Row
}

func (v *recordVerifier) verify(name string) (*Screening, error) {
	data, err := v.from.Read(name)
	if err != nil {
		return nil, fmt.Errorf("read the record: %w", err)
	}
	var recorded recordedScreening
	if err := decodeRecordFile(data, &recorded); err != nil {
		return nil, changedRecord(name, err)
	}
	if recorded.Format != recordFormat && recorded.Format != thresholdFormat {
		return nil, fmt.Errorf("%w: %s has the unknown format %.40q; a newer cerberus may read it",
			base.ErrUsage, base.Clean(name), recorded.Format)
	}
	// A threshold above 100 would hide even the entries that are listed.
	if t := recorded.Threshold; t < 0 || t > 100 || (t > 0) != (recorded.Format == thresholdFormat) {
		return nil, changedRecord(name, errors.New("its threshold is invalid"))
	}
	signed, at, err := recorded.checkSeal()
	if err != nil {
		return nil, changedRecord(name, err)
	}
	if err := v.open(signed.Subject); err != nil {
		return nil, err
	}
	s := &Screening{
		ListInfo: describeList(signed, v.header), Time: at.UTC().Format(time.RFC3339),
		Answers: make([]Answer, len(recorded.Answers)), Threshold: recorded.Threshold,
	}
	for i := range s.Answers {
		if s.Answers[i], err = v.repeat(&recorded.Answers[i], s); err != nil {
			return nil, changedRecord(name, fmt.Errorf("answer %d: %w", i+1, err))
		}
	}
	return s, nil
}

// checkSeal verifies the author's signature, and that the seal was valid at the stated time.
func (r *recordedScreening) checkSeal() (*seal.Signed, time.Time, error) {
	at, err := time.Parse(time.RFC3339, r.Time)
	if err != nil {
		return nil, at, errors.New("its time is invalid")
	}
	signed, err := seal.Parse([]byte(r.Seal))
	if err != nil {
		return nil, at, err
	}
	if signed.Kind != seal.List {
		return nil, at, errors.New("its seal is not that of a list")
	}
	if at.Add(recordClockSkew).Before(signed.Date) {
		return nil, at, errors.New("its time is before the seal was signed")
	}
	return signed, at, signed.Check(signed.Cluster, signed.Name, at)
}

// open verifies the header, the row digests, the rows and the proofs of an edition.
func (v *recordVerifier) open(edition abi.Digest) error {
	if v.edition == edition {
		return nil
	}
	text, err := v.blob(editionFile(edition, "header"), edition)
	if err != nil {
		return err
	}
	if v.header, err = list.ParseHeader(string(text)); err != nil {
		return changedRecord(editionFile(edition, "header"), err)
	}
	index, err := v.blob(editionFile(edition, "digests"), v.header.Digests)
	if err != nil {
		return err
	}
	digests, err := v.header.ParseDigests(index)
	if err != nil {
		return changedRecord(editionFile(edition, "digests"), err)
	}
	if v.rows, err = readRecordedRows(v.from, edition, v.header, digests); err != nil {
		return err
	}
	v.edition = edition
	if key := v.header.PublicKey; v.known[key] == nil {
		v.known[key], err = readOutputs(v.from, key)
	}
	return err
}

func (v *recordVerifier) blob(name string, digest abi.Digest) ([]byte, error) {
	data, err := v.from.Read(name)
	if err != nil {
		return nil, fmt.Errorf("read the record: %w", err)
	}
	if !abi.SumDigest(data).Equal(digest) {
		return nil, changedRecord(name, errors.New("it does not have the signed digest"))
	}
	return data, nil
}

// repeat computes an answer again, and compares it with the recorded one.
func (v *recordVerifier) repeat(recorded *recordedAnswer, s *Screening) (Answer, error) {
	a := Answer{Line: recorded.Line, Key: recorded.key(), Status: NotAsked}
	if recorded.Status == NotAsked {
		a.Cause, a.Reason = base.Clean(recorded.Cause), base.Clean(recorded.Reason)
		return a, nil
	}
	question, err := v.header.QuestionUnchecked(a.Key...)
	if err != nil {
		return a, err
	}
	question.Threshold = s.Threshold
	outputs := v.known[v.header.PublicKey].of(question)
	if outputs == nil {
		return a, errors.New("no proof covers its key")
	}
	rows := make([]list.Row, len(outputs))
	for i, y := range outputs {
		var ok bool
		if rows[i], ok = v.rows[v.header.RowOf(y)]; !ok {
			return a, errors.New("its row is missing")
		}
	}
	found, err := question.Answer(outputs, rows)
	if err != nil {
		return a, err
	}
	a.set(found, s.Values)
	if a.Status != recorded.Status {
		return a, fmt.Errorf("the key is %s, but the record says %.20q", a.Status, recorded.Status)
	}
	// Records from before this caveat was added lack it.
	sameCaveat := a.Caveat == recorded.Caveat ||
		a.Caveat == string(list.NationalPrefix) && recorded.Caveat == ""
	if a.More != recorded.More || a.MayBeListed != recorded.MayBeListed ||
		!sameCaveat || !slices.EqualFunc(a.Entries, recorded.Entries, sameEntry) {
		return a, errors.New("the recorded entries are not those of the list")
	}
	return a, nil
}

func sameEntry(a, b Entry) bool {
	return a.Status == b.Status && a.Name == b.Name && a.Similarity == b.Similarity &&
		a.Date == b.Date && maps.Equal(a.Values, b.Values)
}

// recordFS reads a record whatever the modes of its files, which a copy for an auditor may have
// lost.
type recordFS struct{ fs.FS }

// Read implements recordReader.
func (r recordFS) Read(name string) (_ []byte, err error) {
	info, err := fs.Stat(r.FS, name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > recordFileBytesMax {
		return nil, changedRecord(name, errors.New("it is too large, or not a regular file"))
	}
	f, err := r.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return io.ReadAll(io.LimitReader(f, recordFileBytesMax))
}

// List implements recordReader.
func (r recordFS) List(dir string) (names []string, err error) {
	entries, err := fs.ReadDir(r.FS, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		names = append(names, path.Join(dir, entry.Name()))
	}
	return names, err
}
