package list

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"iter"
	"math"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/cores"
)

const (
	// entriesMax bounds the entries of a header.
	entriesMax = math.MaxInt32
	// batchEntries is how many entries the cores share at a time.
	batchEntries = 2048
)

// Entry is a row of the author's table.
type Entry struct {
	// Keys and Values have one text for each column of the [Options].
	Keys, Values []string
	// File and Line are the entry's position in its source, for errors and the report.
	File string
	Line int
}

// Options describe the edition to build.
type Options struct {
	// Name, Title, Source, Edition, Keys and Values are those of the [Header].
	Name, Title, Source string
	Edition             uint64
	Keys                []Column
	Values              []string
	Key                 *SecretKey

	// ValueBytes is the length to which values are padded or truncated. If it is 0, the longest value
	// sets the length, and one above [ValueBytesMax] is invalid.
	ValueBytes int
	// PadTo adds random entries until the list has this many.
	PadTo int
	// Invalid is called once for each invalid entry. If it returns nil, the entry is left out. If
	// Invalid is nil, the first invalid entry ends the build.
	Invalid func(*CellError) error
	// Progress, if not nil, is called from the goroutine of Build. total is 0 if it is unknown.
	Progress func(done, total int, phase string)
}

// Validate returns an error if no list can have these options.
func (o *Options) Validate() error {
	switch {
	case o.ValueBytes < 0 || o.ValueBytes > ValueBytesMax:
		return fmt.Errorf("values can have at most %d bytes, not %d", ValueBytesMax, o.ValueBytes)
	case o.PadTo < 0 || o.PadTo > TableBytesMax/tagBytes:
		return fmt.Errorf("a list cannot be padded to %d entries", o.PadTo)
	}
	return o.newHeader().checkSchema()
}

func (o *Options) newHeader() *Header {
	return &Header{
		Name: o.Name, Title: o.Title, Source: o.Source, Edition: o.Edition, Keys: o.Keys,
		Values: o.Values,
	}
}

// Report describes a build.
type Report struct {
	Header *Header
	// Bytes is the size of the file.
	Bytes int64
	// Entries counts the distinct valid entries, and Keys the tags that they have in the table.
	Entries, Keys int
	// Duplicates counts the entries that repeat the key and the values of an earlier one.
	Duplicates int
	// Crowded counts the complete keys with more than [Header.EntriesPerKey] entries, of which only
	// the first are stored.
	Crowded int
	// Truncated counts the entries whose values were cut to [Options.ValueBytes].
	Truncated int
	// LongestLine is the line of the longest value, and MeanValueBytes the mean length.
	LongestLine, MeanValueBytes int
}

// Build writes a new edition to the file at path, which it replaces only if it succeeds. It uses
// all cores, and memory that does not grow with the entries.
//
// Build iterates over entries twice: first to validate them, which is fast, and then to evaluate
// the OPRF. It returns their errors, a [*CellError], [ErrEmpty] and [ErrTooLarge].
func Build(ctx context.Context, path string, entries iter.Seq2[Entry, error], o Options,
) (*Report, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	if o.Key == nil || o.Edition == 0 {
		return nil, errors.New("a list needs a secret key and an edition")
	}
	if o.Progress == nil {
		o.Progress = func(int, int, string) {}
	}
	if o.Invalid == nil {
		o.Invalid = func(err *CellError) error { return err }
	}
	s, err := newSpool(filepath.Dir(path), spoolBlockBytes)
	if err != nil {
		return nil, err
	}
	defer s.close()
	h := o.newHeader()
	h.PublicKey = o.Key.Public()
	_, _ = rand.Read(h.Salt[:]) // it never fails
	b := &builder{Options: o, header: h, report: &Report{Header: h}, spool: s, pool: cores.New(0)}
	defer b.pool.Close()
	err = atomicfile.WriteFunc(path, 0o600, func(f *os.File) error {
		if err := b.validate(ctx, entries); err != nil {
			return err
		}
		if err := b.evaluate(ctx, entries); err != nil {
			return err
		}
		if err := b.arrange(ctx); err != nil {
			return err
		}
		return b.write(ctx, f)
	})
	if err != nil {
		return nil, err
	}
	return b.report, nil
}

type builder struct {
	Options
	header *Header
	report *Report
	spool  *spool
	pool   *cores.Pool
	// valid and invalid count the entries of the first pass.
	valid, invalid int
}

// prepared is an entry with its keys and its encoded value, or with the reason why it is invalid.
type prepared struct {
	Entry
	keys       [][]byte
	value      []byte
	truncated  bool
	hashDigits int
	invalid    *CellError
	// seeds and err are set by the second pass.
	seeds []keySeed
	err   error
}

// pass prepares the entries and calls work for the valid ones on all cores. It then calls use for
// each entry in order.
func (b *builder) pass(ctx context.Context, entries iter.Seq2[Entry, error], work func(*prepared),
	use func(*prepared) error, progress func(done int),
) error {
	batch, done := make([]prepared, 0, batchEntries), 0
	flush := func() error {
		b.pool.Each(len(batch), func(i int) {
			if p := &batch[i]; b.prepare(p) {
				work(p)
			}
		})
		for i := range batch {
			if err := use(&batch[i]); err != nil {
				return err
			}
		}
		done, batch = done+len(batch), batch[:0]
		progress(done)
		return ctx.Err()
	}
	for e, err := range entries {
		if err == nil && (len(e.Keys) != len(b.Keys) || len(e.Values) != len(b.Values)) {
			err = fmt.Errorf("line %d: the entry does not have one cell for each column", e.Line)
		}
		if err != nil {
			if earlier := flush(); earlier != nil {
				return earlier
			}
			return err
		}
		if batch = append(batch, prepared{Entry: e}); len(batch) == batchEntries {
			if err := flush(); err != nil {
				return err
			}
		}
	}
	return flush()
}

// prepare sets the keys and the value of an entry, and reports whether it is valid.
func (b *builder) prepare(p *prepared) bool {
	key, err := normalise(b.Keys, p.Keys)
	if err == nil {
		err = b.encodeValue(p)
	}
	if p.invalid = err; err != nil {
		err.Entry = p.Entry
		return false
	}
	p.hashDigits = key.hashDigits()
	p.keys, _ = key.keys(pattern.entryForms)
	return true
}

// encodeValue joins the fields of a value: the [storedColumns] and the value columns. The former
// are never truncated, because clients compare them with their question.
func (b *builder) encodeValue(p *prepared) *CellError {
	limit := b.ValueBytes
	if limit == 0 {
		limit = ValueBytesMax
	}
	var value string
	for _, i := range storedColumns(b.Keys) {
		if value += strings.TrimSpace(p.Keys[i]); len(value) > limit {
			return &CellError{Index: i, Column: b.Keys[i].Name, Err: fmt.Errorf("%w: the name has %d "+
				"bytes, but the rule %s stores it in a value of at most %d", ErrKey, len(value),
				b.Keys[i].Rule, limit)}
		}
		value += valueEnd
	}
	for i, text := range p.Values {
		var err error
		if value += text; !utf8.ValidString(text) {
			err = fmt.Errorf("%w: it is not valid UTF-8", ErrValue)
		} else if text != "" && len(value) > limit && b.ValueBytes == 0 {
			err = fmt.Errorf("%w: with this cell the entry's values have %d bytes, more than %d",
				ErrValue, len(value), limit)
		}
		if err != nil {
			return &CellError{Index: len(b.Keys) + i, Column: b.Values[i], Err: err}
		}
		value += valueEnd
	}
	for strings.HasSuffix(value, valueEnd) {
		value = strings.TrimSuffix(value, valueEnd)
	}
	if p.truncated = len(value) > limit; p.truncated {
		for !utf8.RuneStart(value[limit]) {
			limit--
		}
		value = value[:limit]
	}
	p.value = []byte(value)
	return nil
}

// validate is the first pass. It finds invalid entries and sets the length of values.
func (b *builder) validate(ctx context.Context, entries iter.Seq2[Entry, error]) error {
	var keys, valueBytes int64
	longest := 0
	err := b.pass(ctx, entries, func(*prepared) {}, func(p *prepared) error {
		if p.invalid != nil {
			b.invalid++
			return b.Invalid(p.invalid)
		}
		if b.valid++; b.valid == 1 {
			b.header.HashDigits = p.hashDigits
		} else if b.header.HashDigits != p.hashDigits {
			b.header.HashDigits = 0
		}
		keys += int64(len(p.keys))
		valueBytes += int64(len(p.value))
		if p.truncated {
			b.report.Truncated++
		}
		if len(p.value) > longest {
			longest, b.report.LongestLine = len(p.value), p.Line
		}
		return nil
	}, func(done int) { b.Progress(done, 0, "checking entries") })
	if err != nil {
		return err
	}
	if b.valid == 0 {
		return ErrEmpty
	}
	b.report.MeanValueBytes = int(valueBytes / int64(b.valid))
	b.header.ValueBytes = max(longest, b.ValueBytes)
	if keys*int64(b.header.slotBytes()) > TableBytesMax {
		return b.tooLarge(keys)
	}
	return nil
}

func (b *builder) tooLarge(keys int64) error {
	return fmt.Errorf("%w: %d keys with values of %d bytes, and the padding of rows, exceed %d MiB: "+
		"store shorter values, or split the list", ErrTooLarge, keys, b.header.ValueBytes,
		TableBytesMax>>20)
}

// evaluate is the second pass. It adds a record for each key to the spool.
func (b *builder) evaluate(ctx context.Context, entries iter.Seq2[Entry, error]) error {
	changed := errors.New("the entries changed during the build: build the list again")
	valid, invalid := 0, 0
	err := b.pass(ctx, entries, func(p *prepared) {
		for _, key := range p.keys {
			y, err := b.Key.output(key)
			p.seeds, p.err = append(p.seeds, newKeySeed(&b.header.Salt, &y)), errors.Join(p.err, err)
		}
	}, func(p *prepared) error {
		if p.invalid != nil {
			invalid++
			return nil //nolint:nilerr // Invalid entries are counted and skipped.
		}
		if valid++; len(p.value) > b.header.ValueBytes {
			return changed
		}
		for i := 0; i < len(p.seeds) && p.err == nil; i++ {
			p.err = b.spool.add(&record{p.seeds[i], i > 0, p.value})
		}
		return p.err
	}, func(done int) { b.Progress(done, b.valid+b.invalid, "encrypting entries") })
	if err == nil && (valid != b.valid || invalid != b.invalid) {
		return changed
	}
	return err
}
