package list

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/scan"
)

// Limits of a list.
const (
	// HeaderBytesMax bounds the text of a header.
	HeaderBytesMax = 8 << 10
	// KeyColumnsMax and ValueColumnsMax bound the columns, and ColumnBytesMax their names.
	KeyColumnsMax   = 8
	ValueColumnsMax = 16
	ColumnBytesMax  = 128
	// ValueBytesMax bounds the values of an entry, with one byte between each two.
	ValueBytesMax = 256
	// EntriesPerKeyMax bounds the entries that one key opens, except under the rule [Party].
	EntriesPerKeyMax = 16
	// TextBytesMax bounds the title and the source.
	TextBytesMax = 256
	// RowsMax bounds the rows, RowBytesMax a row, and TableBytesMax all rows together. A row has at
	// most 2^14 tags of 64 bits, so a key is found wrongly with a probability of at most 2^-50.
	RowsMax       = 1 << 12
	RowBytesMax   = 128 << 10
	TableBytesMax = RowsMax * RowBytesMax

	// blobBytesMax bounds a blob of rows.
	blobBytesMax = 64 << 20
	titlePrefix  = "cerberus list "
)

// Column is a column of a list's key.
type Column struct {
	Name string `json:"name"`
	Rule Rule   `json:"rule"`
}

// Header is the public description of one edition of a list. Except for [Header.Check] and
// [Header.Text], its methods require a header that passes Check.
type Header struct {
	// Name is the list's name, see [abi.ValidName].
	Name string
	// Title and Source describe the list and the origin of its entries. Both may be empty.
	Title, Source string
	// Edition rises with every build, from 1.
	Edition   uint64
	PublicKey PublicKey
	// Salt is random for each edition, so that editions with one secret key cannot be compared.
	Salt [32]byte

	// Keys are the columns that together form a key, and Values the names of the value columns.
	Keys   []Column
	Values []string
	// HashDigits is the length of all keys with the rule [Hash], or 0 if they differ.
	HashDigits int
	// Entries is the number of entries, and ValueBytes the length to which their values are padded.
	Entries, ValueBytes int
	// Rows, a power of two, and RowBytes are the size of the table. Together is that of [scan.Shape].
	Rows, RowBytes, Together int

	// Table has the digests of the blobs with the rows.
	Table []abi.Digest
	// Digests names the blob with the digest of each row, and Hint the hint of private fetches.
	Digests, Hint abi.Digest
}

// ParseHeader parses a header. It accepts only the text that [Header.Text] writes.
func ParseHeader(text string) (*Header, error) {
	if len(text) > HeaderBytesMax {
		return nil, fmt.Errorf("%w: its header is longer than %d bytes", ErrFormat, HeaderBytesMax)
	}
	first, rest, _ := strings.Cut(text, "\n")
	switch {
	case !strings.HasPrefix(first, titlePrefix):
		return nil, fmt.Errorf("%w: it does not begin with %q", ErrFormat, titlePrefix)
	case first != titlePrefix+"1" && first != titlePrefix+"2":
		return nil, fmt.Errorf("%w: it begins with %.40q, but this binary reads formats 1 and 2: "+
			"install a newer release", ErrFormat, first)
	}
	h := new(Header)
	for line := range strings.Lines(rest) {
		if err := h.parseLine(strings.TrimSuffix(line, "\n")); err != nil {
			return nil, fmt.Errorf("%w: line %.80q: %w", ErrFormat, line, err)
		}
	}
	if err := h.Check(); err != nil {
		return nil, err
	}
	if h.Text() != text {
		return nil, fmt.Errorf("%w: its header is not in canonical form", ErrFormat)
	}
	return h, nil
}

// parseLine parses one line. The comparison with the canonical text rejects lines that are missing,
// repeated or out of order, and byte strings of the wrong length.
func (h *Header) parseLine(line string) (err error) {
	var data []byte
	switch word, value, _ := strings.Cut(line, " "); word {
	case "name":
		h.Name = value
	case "title":
		h.Title = value
	case "source":
		h.Source = value
	case "edition":
		h.Edition, err = strconv.ParseUint(value, 10, 64)
	case "public-key":
		data, err = hex.DecodeString(value)
		copy(h.PublicKey[:], data)
	case "salt":
		data, err = hex.DecodeString(value)
		copy(h.Salt[:], data)
	case "key":
		rule, name, _ := strings.Cut(value, " ")
		h.Keys = append(h.Keys, Column{name, Rule(rule)})
	case "value":
		h.Values = append(h.Values, value)
	case "hash-digits":
		h.HashDigits, err = strconv.Atoi(value)
	case "entries":
		_, err = fmt.Sscanf(value, "%d value-bytes %d", &h.Entries, &h.ValueBytes)
	case "rows":
		_, err = fmt.Sscanf(value, "%d bytes %d together %d", &h.Rows, &h.RowBytes, &h.Together)
	case "table":
		h.Table = append(h.Table, abi.Digest{})
		h.Table[len(h.Table)-1], err = abi.ParseDigest(value)
	case "digests":
		h.Digests, err = abi.ParseDigest(value)
	case "hint":
		h.Hint, err = abi.ParseDigest(value)
	default:
		err = errors.New("unknown line")
	}
	return err
}

// Format returns the oldest format that can express the header, so that older releases read every
// list that uses no newer feature.
func (h *Header) Format() int {
	format := 1
	if h.Title != "" || h.Source != "" || h.HashDigits > 0 {
		format = 2
	}
	for _, c := range h.Keys {
		format = max(format, c.Rule.Format())
	}
	return format
}

// Text returns the header's canonical text.
func (h *Header) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s%d\nname %s\n", titlePrefix, h.Format(), h.Name)
	if h.Title != "" {
		fmt.Fprintf(&b, "title %s\n", h.Title)
	}
	if h.Source != "" {
		fmt.Fprintf(&b, "source %s\n", h.Source)
	}
	fmt.Fprintf(&b, "edition %d\n", h.Edition)
	fmt.Fprintf(&b, "public-key %x\nsalt %x\n", h.PublicKey[:], h.Salt[:])
	for _, c := range h.Keys {
		fmt.Fprintf(&b, "key %s %s\n", c.Rule, c.Name)
	}
	for _, name := range h.Values {
		fmt.Fprintf(&b, "value %s\n", name)
	}
	if h.HashDigits > 0 {
		fmt.Fprintf(&b, "hash-digits %d\n", h.HashDigits)
	}
	fmt.Fprintf(&b, "entries %d value-bytes %d\n", h.Entries, h.ValueBytes)
	fmt.Fprintf(&b, "rows %d bytes %d together %d\n", h.Rows, h.RowBytes, h.Together)
	for _, d := range h.Table {
		fmt.Fprintf(&b, "table %s\n", d)
	}
	fmt.Fprintf(&b, "digests %s\nhint %s\n", h.Digests, h.Hint)
	return b.String()
}

// Digest returns the digest of the header's text, which identifies the whole edition.
func (h *Header) Digest() abi.Digest { return abi.SumDigest([]byte(h.Text())) }

// Check returns [ErrFormat] unless the header is within all limits and consistent.
func (h *Header) Check() error {
	if err := h.checkSchema(); err != nil {
		return fmt.Errorf("%w: %w", ErrFormat, err)
	}
	for _, c := range []struct {
		what          string
		got, min, max int
	}{
		{"bytes of a value", h.ValueBytes, 0, ValueBytesMax},
		{"rows", h.Rows, 1, RowsMax},
		{"bytes of a row", h.RowBytes, tagBytes, RowBytesMax},
		{"entries", h.Entries, 1, entriesMax},
	} {
		if c.got < c.min || c.got > c.max {
			return fmt.Errorf("%w: %d %s, not %d to %d", ErrFormat, c.got, c.what, c.min, c.max)
		}
	}
	switch {
	case h.Edition == 0:
		return fmt.Errorf("%w: edition 0; editions start at 1", ErrFormat)
	case h.Rows&(h.Rows-1) != 0:
		return fmt.Errorf("%w: %d rows, not a power of two", ErrFormat, h.Rows)
	case h.RowBytes%h.slotBytes() != 0:
		return fmt.Errorf("%w: rows of %d bytes for entries of %d", ErrFormat, h.RowBytes, h.slotBytes())
	case len(h.Table) != h.tableBlobCount():
		return fmt.Errorf("%w: %d blobs for %d rows", ErrFormat, len(h.Table), h.Rows)
	}
	if err := h.Shape().Check(); err != nil {
		return fmt.Errorf("%w: %w", ErrFormat, err)
	}
	_, err := h.PublicKey.parse()
	return err
}

// checkSchema checks the part of a header that the author chooses.
func (h *Header) checkSchema() error {
	name, keys, values := h.Name, h.Keys, h.Values
	switch {
	case !isLine(h.Title, TextBytesMax) || !isLine(h.Source, TextBytesMax):
		return fmt.Errorf("the title and the source must each be one line of at most %d bytes",
			TextBytesMax)
	case !abi.ValidName(name):
		return fmt.Errorf("%.80q is not a valid name: use up to %d of the letters a to z and A to Z, "+
			"digits, \"_\", \"-\", \".\" and inner spaces", name, abi.NameBytesMax)
	case len(keys) == 0 || len(keys) > KeyColumnsMax:
		return fmt.Errorf("%d key columns, not 1 to %d", len(keys), KeyColumnsMax)
	case len(values) > ValueColumnsMax:
		return fmt.Errorf("%d value columns, more than %d", len(values), ValueColumnsMax)
	}
	var names []string
	for i, c := range keys {
		if _, err := ParseRule(string(c.Rule)); err != nil {
			return err
		}
		if first, _ := tolerantColumn(keys); (c.Rule == Alike || c.Rule == Party) && first != i {
			return fmt.Errorf("only one key column can have the rule %s: join parts of a name with --key "+
				"%.80q, or match either column with --key %.80q", c.Rule, keys[first].Name+"+"+c.Name,
				keys[first].Name+","+c.Name)
		}
		names = append(names, c.Name)
	}
	return errors.Join(checkColumnNames(names), checkColumnNames(values))
}

func isLine(text string, bytesMax int) bool {
	control := func(r rune) bool { return r < ' ' || r >= 0x7f && r < 0xa0 }
	return len(text) <= bytesMax && utf8.ValidString(text) && !strings.ContainsFunc(text, control)
}

func checkColumnNames(names []string) error {
	for i, name := range names {
		if name == "" || !isLine(name, ColumnBytesMax) {
			return fmt.Errorf("the column name %.80q is not one line of 1 to %d bytes", name,
				ColumnBytesMax)
		}
		if slices.Contains(names[:i], name) {
			return fmt.Errorf("the column %q is named twice", name)
		}
	}
	return nil
}

// Rules returns the key columns with their rules, as in "name=alike, born=digits".
func (h *Header) Rules() string {
	rules := make([]string, len(h.Keys))
	for i, c := range h.Keys {
		rules[i] = c.Name + "=" + string(c.Rule)
	}
	return strings.Join(rules, ", ")
}

// KeysPerQuestion returns how many keys every question has, and so how much quota it costs.
func (h *Header) KeysPerQuestion() int {
	switch _, rule := tolerantColumn(h.Keys); rule { //nolint:exhaustive // The others have one key.
	case Alike:
		return alikeKeys
	case Party:
		return partyKeys
	case Phone:
		return phoneKeys
	case Domain:
		return domainKeys
	}
	return 1
}

// EntriesPerKey returns how many entries one key can open.
func (h *Header) EntriesPerKey() int {
	if _, rule := tolerantColumn(h.Keys); rule == Party {
		return partyEntriesPerKey
	}
	return EntriesPerKeyMax
}

// Threshold returns the default for [Question.Threshold].
func (h *Header) Threshold() int {
	if _, rule := tolerantColumn(h.Keys); rule == Party {
		return PartyThreshold
	}
	return 0
}

// Shape returns the shape of the table that a private fetch reads.
func (h *Header) Shape() scan.Shape {
	return scan.Shape{Vectors: h.RowBytes, Numbers: h.Rows, Together: h.Together, Exact: true}
}

// Seed returns the seed of private fetches.
func (h *Header) Seed() scan.Seed { return scan.NewSeed("list", h.Salt) }

// TableBytes returns the size of all rows.
func (h *Header) TableBytes() int64 { return int64(h.Rows) * int64(h.RowBytes) }

func (h *Header) slotBytes() int      { return tagBytes + h.ValueBytes }
func (h *Header) rowsPerBlob() int    { return blobBytesMax / h.RowBytes }
func (h *Header) tableBlobCount() int { return (h.Rows + h.rowsPerBlob() - 1) / h.rowsPerBlob() }

// Blob is a blob that a header names.
type Blob struct {
	// What describes the content: "table", "digests" or "hint".
	What   string
	Digest abi.Digest
	Bytes  int64
}

// Blobs returns the blobs of the table, that of the rows' digests and the hint, in this order.
func (h *Header) Blobs() []Blob { return append(h.TableBlobs(), h.DigestsBlob(), h.HintBlob()) }

// TableBlobs returns the blobs that hold the rows. Each has whole rows, in their order.
func (h *Header) TableBlobs() []Blob {
	blobs := make([]Blob, len(h.Table))
	for i, d := range h.Table {
		rows := min(h.rowsPerBlob(), h.Rows-i*h.rowsPerBlob())
		blobs[i] = Blob{"table", d, int64(rows) * int64(h.RowBytes)}
	}
	return blobs
}

// DigestsBlob returns the blob that [Header.ParseDigests] reads.
func (h *Header) DigestsBlob() Blob {
	return Blob{"digests", h.Digests, int64(h.Rows) * abi.DigestBytes}
}

// HintBlob returns the blob that [scan.NewAsker] reads.
func (h *Header) HintBlob() Blob { return Blob{"hint", h.Hint, int64(h.Shape().HintBytes())} }
