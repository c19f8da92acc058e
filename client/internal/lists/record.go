package lists

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// A record of screenings has these files, none of which is ever changed:
//
//	screenings/NUMBER.json        the seal and the answers of one screening
//	editions/HEADER/header        a list's header
//	editions/HEADER/digests       its row digests
//	editions/HEADER/rows/DIGEST   rows, each after its number in four bytes
//	proofs/PUBLIC-KEY/DIGEST      keys, blinds and the reply of one call to a member
const (
	screeningsDir = "screenings"
	// recordFormat is the version of a screening's file, and thresholdFormat that with a threshold.
	recordFormat    = "cerberus screening 1"
	thresholdFormat = "cerberus screening 2"
	rowNumberBytes  = 4
	// rowsFileBytes is the size after which a new file of rows begins.
	rowsFileBytes = 32 << 20
)

// recordedScreening is the file of one screening.
type recordedScreening struct {
	Format string `json:"format"`
	// Seal is the author's signed record.
	Seal      string           `json:"seal"`
	Time      string           `json:"time"`
	Answers   []recordedAnswer `json:"answers"`
	Threshold int              `json:"threshold,omitempty"`
}

// recordedAnswer is an answer without the other columns of its row.
type recordedAnswer struct {
	Answer

	// Bytes replaces Key if a cell is not UTF-8, which a JSON string cannot hold.
	Bytes [][]byte `json:"key_bytes,omitempty"`
}

func newRecordedAnswer(a *Answer) recordedAnswer {
	r := recordedAnswer{Answer: *a}
	r.Columns = nil
	if slices.ContainsFunc(a.Key, func(cell string) bool { return !utf8.ValidString(cell) }) {
		r.Key = nil
		for _, cell := range a.Key {
			r.Bytes = append(r.Bytes, []byte(cell))
		}
	}
	return r
}

// key returns the cells of the answer's key.
func (r *recordedAnswer) key() []string {
	key := append([]string{}, r.Key...)
	for _, cell := range r.Bytes {
		key = append(key, string(cell))
	}
	return key
}

// recordReader is the part of a [base.Store] that verification needs.
type recordReader interface {
	Read(name string) ([]byte, error)
	List(prefix string) ([]string, error)
}

func editionFile(header abi.Digest, name string) string {
	return path.Join("editions", base.HexName(header), name)
}

func proofsDir(key list.PublicKey) string { return fmt.Sprintf("proofs/%x", key[:]) }

// changedRecord reports a file of a record that fails its check.
func changedRecord(name string, err error) error {
	return fmt.Errorf("%w: the record's file %s was changed or damaged: %w", base.ErrVerification,
		base.Clean(name), err)
}

// tooLargeForRecord reports whether a JSON file has too many values to decode. Every value but the
// first of an array or object follows a comma.
func tooLargeForRecord(data []byte) bool {
	return len(data) >= recordFileBytesMax || bytes.Count(data, []byte(",")) > recordValuesMax
}

func decodeRecordFile(data []byte, to any) error {
	if tooLargeForRecord(data) {
		return errors.New("it has too many values")
	}
	return json.Unmarshal(data, to)
}

// recordFiles lists the files of a directory, without the hidden ones that file managers add.
func recordFiles(from recordReader, dir string) ([]string, error) {
	names, err := from.List(dir)
	if err != nil {
		return nil, fmt.Errorf("read the record: %w", err)
	}
	return slices.DeleteFunc(names, func(name string) bool {
		return strings.HasPrefix(path.Base(name), ".")
	}), nil
}

// knownOutputs are the OPRF outputs that the proofs of a record establish for one public key.
type knownOutputs map[string]list.Output

// readOutputs verifies all proofs for a public key. The record stores no outputs, because a changed
// one would turn a listed key into one that is not listed.
func readOutputs(from recordReader, key list.PublicKey) (knownOutputs, error) {
	names, err := recordFiles(from, proofsDir(key))
	if err != nil {
		return nil, err
	}
	known := make(knownOutputs)
	for _, name := range names {
		data, err := from.Read(name)
		if err != nil {
			return nil, fmt.Errorf("read the record: %w", err)
		}
		transcript := new(list.Transcript)
		if err := decodeRecordFile(data, transcript); err != nil {
			return nil, changedRecord(name, err)
		}
		outputs, err := transcript.Verify(key)
		if err != nil {
			return nil, changedRecord(name, err)
		}
		known.add(transcript.Keys, outputs)
	}
	return known, nil
}

func (k knownOutputs) add(keys [][]byte, outputs []list.Output) {
	for i, key := range keys {
		k[string(key)] = outputs[i]
	}
}

// of returns the outputs for all keys of a question, or nil. Sending only the missing ones would
// tell a member that two names share a word.
func (k knownOutputs) of(q *list.Question) (outputs []list.Output) {
	for _, key := range q.Keys {
		y, ok := k[string(key)]
		if !ok {
			return nil
		}
		outputs = append(outputs, y)
	}
	return outputs
}

// readRecordedRows verifies and returns the rows that a record has of an edition.
func readRecordedRows(
	from recordReader, edition abi.Digest, h *list.Header, digests *list.Digests,
) (map[int]list.Row, error) {
	names, err := recordFiles(from, editionFile(edition, "rows"))
	if err != nil {
		return nil, err
	}
	rows, size := make(map[int]list.Row), rowNumberBytes+h.RowBytes
	for _, name := range names {
		data, err := from.Read(name)
		if err != nil {
			return nil, fmt.Errorf("read the record: %w", err)
		}
		if len(data)%size != 0 {
			return nil, changedRecord(name, errors.New("it ends within a row"))
		}
		for item := range slices.Chunk(data, size) {
			number := int(binary.BigEndian.Uint32(item))
			if rows[number], err = digests.Row(number, item[rowNumberBytes:]); err != nil {
				return nil, changedRecord(name, err)
			}
		}
	}
	return rows, nil
}

// listRecord adds the screenings of one edition to a record.
type listRecord struct {
	store  base.Store
	seal   *seal.Signed
	header *list.Header

	mu sync.Mutex
	// known and rows are nil until they are first needed.
	known knownOutputs
	rows  map[int]bool
}

// recall returns the outputs for a question, or nil if members have to be asked.
func (r *listRecord) recall(q *list.Question) (_ []list.Output, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.known == nil {
		if r.known, err = readOutputs(r.store, r.header.PublicKey); err != nil {
			return nil, err
		}
	}
	return r.known.of(q), nil
}

// addEdition stores the header and the row digests, and reads which rows the record has.
func (r *listRecord) addEdition(index []byte, digests *list.Digests) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.rows != nil {
		return nil
	}
	rows, err := readRecordedRows(r.store, r.seal.Subject, r.header, digests)
	if err != nil {
		return err
	}
	if err := errors.Join(
		r.store.Write(editionFile(r.seal.Subject, "header"), []byte(r.header.Text())),
		r.store.Write(editionFile(r.seal.Subject, "digests"), index),
	); err != nil {
		return fmt.Errorf("write the record: %w", err)
	}
	r.rows = make(map[int]bool)
	for number := range rows {
		r.rows[number] = true
	}
	return nil
}

// addProof stores a verified call to a member.
func (r *listRecord) addProof(t *list.Transcript, outputs []list.Output) error {
	data, err := json.Marshal(t)
	if err == nil {
		err = r.add(proofsDir(r.header.PublicKey), data)
	}
	if err != nil {
		return fmt.Errorf("write the record: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.known.add(t.Keys, outputs)
	return nil
}

// add stores a file under its digest.
func (r *listRecord) add(dir string, data []byte) error {
	return r.store.Write(path.Join(dir, base.HexName(abi.SumDigest(data))), data)
}

// addScreening stores the answers, after the rows that they rest on.
func (r *listRecord) addScreening(s *Screening, rows map[int]listRow) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	err := r.addRows(rows)
	if err == nil {
		err = r.addAnswers(s)
	}
	if err != nil {
		return fmt.Errorf("write the record: %w", err)
	}
	return nil
}

func (r *listRecord) addRows(rows map[int]listRow) error {
	missing := slices.DeleteFunc(slices.Sorted(maps.Keys(rows)), func(n int) bool { return r.rows[n] })
	for numbers := range slices.Chunk(missing, 1+rowsFileBytes/r.header.RowBytes) {
		data := make([]byte, 0, len(numbers)*(rowNumberBytes+r.header.RowBytes))
		for _, number := range numbers {
			data = append(binary.BigEndian.AppendUint32(data, uint32(number)), rows[number].data...)
		}
		if err := r.add(editionFile(r.seal.Subject, "rows"), data); err != nil {
			return err
		}
		for _, number := range numbers {
			r.rows[number] = true
		}
	}
	return nil
}

// addAnswers stores the answers under the next free number.
func (r *listRecord) addAnswers(s *Screening) error {
	answers := make([]recordedAnswer, len(s.Answers))
	for i := range answers {
		answers[i] = newRecordedAnswer(&s.Answers[i])
	}
	recorded := recordedScreening{recordFormat, string(r.seal.Text()), s.Time, answers, s.Threshold}
	if s.Threshold > 0 {
		recorded.Format = thresholdFormat
	}
	data, err := json.Marshal(recorded)
	if err != nil {
		return err
	}
	if tooLargeForRecord(data) {
		return fmt.Errorf("%w: the answers are too many for one screening: split the table", base.ErrUsage)
	}
	earlier, err := recordFiles(r.store, screeningsDir)
	if err != nil {
		return err
	}
	for number := len(earlier) + 1; ; number++ {
		err := r.store.Create(fmt.Sprintf("%s/%06d.json", screeningsDir, number), append(data, '\n'))
		if !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
}
