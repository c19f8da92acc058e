package library

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/scan"
)

// ErrFormat is returned when bytes are no collection, or part of one, of this version.
var ErrFormat = errors.New("invalid collection")

// Limits of a collection.
const (
	// PassagesMax bounds the passages of a collection.
	PassagesMax = 1 << 20
	// NumbersMax bounds the numbers of a passage's vector.
	NumbersMax = 512
	// RowsMax bounds the rows of a collection.
	RowsMax = 4096
	// RowBytesMax bounds a row as it is sent.
	RowBytesMax = 128 << 10
	// RowTextBytesMax bounds the texts of a row.
	RowTextBytesMax = 1 << 20
	// HeaderBytesMax bounds the text of a header.
	HeaderBytesMax = 8 << 10
	// BlobBytesMax bounds a blob that a header names.
	BlobBytesMax = 256 << 20

	// vectorsOfBlob is how many vectors one blob has.
	vectorsOfBlob = 1 << 16
	// A header begins with titlePrefix and the number of its format. Format 1 uses the built-in
	// embedding, and format 2 a sentence encoder.
	titlePrefix  = "cerberus library "
	builtinTitle = titlePrefix + "1"
	encoderTitle = titlePrefix + "2"
)

// Header identifies all parts of one version of a collection.
type Header struct {
	// Name is that of the collection, see [abi.ValidName].
	Name string
	// Serial rises with every version that is published, from 1.
	Serial uint64
	// Embedding names how texts become vectors.
	Embedding abi.Digest

	// Passages and Numbers are the size of the table that a search reads: a vector for each passage.
	Passages, Numbers int
	// SearchTogether is how many passages lie in one polynomial.
	SearchTogether int
	// Rows and RowBytes are the size of the table that a fetch reads.
	Rows, RowBytes int
	// FetchTogether is how many bytes of a row lie in one polynomial.
	FetchTogether int

	// Vectors are the blobs with the passages' vectors, a byte for each number.
	Vectors []abi.Digest
	// Texts are the blobs with the rows.
	Texts []abi.Digest
	// Index is the blob that [ParseIndex] reads.
	Index abi.Digest
	// Hints is the blob with the hint of searches, then that of fetches.
	Hints abi.Digest

	// Encoder is the name of the sentence encoder, for display. It is empty in format 1, which uses
	// the built-in embedding and has none of the following blobs.
	Encoder string
	// Words is the index of exact words. Module and Model are those of the [Encoder].
	Words, Module, Model Blob
}

// Text returns the header's canonical text.
func (h *Header) Text() string {
	var b strings.Builder
	title := builtinTitle
	if h.Encoder != "" {
		title = encoderTitle
	}
	fmt.Fprintf(&b, "%s\nname %s\nserial %d\nembedding %s\n", title, h.Name, h.Serial, h.Embedding)
	fmt.Fprintf(&b, "passages %d numbers %d together %d\n", h.Passages, h.Numbers, h.SearchTogether)
	fmt.Fprintf(&b, "rows %d bytes %d together %d\n", h.Rows, h.RowBytes, h.FetchTogether)
	for _, d := range h.Vectors {
		fmt.Fprintf(&b, "vectors %s\n", d)
	}
	for _, d := range h.Texts {
		fmt.Fprintf(&b, "texts %s\n", d)
	}
	fmt.Fprintf(&b, "index %s\nhints %s\n", h.Index, h.Hints)
	if h.Encoder != "" {
		fmt.Fprintf(&b, "words %s bytes %d\nencoder %s\n", h.Words.Digest, h.Words.Bytes, h.Encoder)
		fmt.Fprintf(&b, "module %s bytes %d\n", h.Module.Digest, h.Module.Bytes)
		fmt.Fprintf(&b, "model %s bytes %d\n", h.Model.Digest, h.Model.Bytes)
	}
	return b.String()
}

// Digest returns the digest of the header's text, which stands for the whole collection.
func (h *Header) Digest() abi.Digest { return abi.SumDigest([]byte(h.Text())) }

// ParseHeader reads a header's text. It accepts only the output of [Header.Text].
func ParseHeader(text string) (*Header, error) {
	if len(text) > HeaderBytesMax {
		return nil, fmt.Errorf("%w: a header of %d bytes, more than %d", ErrFormat, len(text),
			HeaderBytesMax)
	}
	title, rest, _ := strings.Cut(text, "\n")
	switch {
	case title == builtinTitle || title == encoderTitle:
	case strings.HasPrefix(title, titlePrefix):
		return nil, fmt.Errorf("%w: it begins with %.40q, but this binary reads formats 1 and 2: "+
			"install a newer release", ErrFormat, title)
	default:
		return nil, errNoTitle()
	}
	h := new(Header)
	for line := range strings.Lines(rest) {
		if err := h.parseLine(strings.TrimSuffix(line, "\n")); err != nil {
			return nil, err
		}
	}
	if err := h.Check(); err != nil {
		return nil, err
	}
	if h.Text() != text {
		return nil, fmt.Errorf("%w: the header is not in canonical form", ErrFormat)
	}
	return h, nil
}

func errNoTitle() error {
	return fmt.Errorf("%w: it does not begin with %q", ErrFormat, strings.TrimSpace(titlePrefix))
}

// parseLine reads one line. That lines are there once and in order is for the comparison with the
// canonical text.
func (h *Header) parseLine(line string) (err error) {
	word, value, _ := strings.Cut(line, " ")
	switch word {
	case "name":
		h.Name = value
	case "serial":
		h.Serial, err = strconv.ParseUint(value, 10, 64)
	case "passages":
		_, err = fmt.Sscanf(line, "passages %d numbers %d together %d", &h.Passages, &h.Numbers,
			&h.SearchTogether)
	case "rows":
		_, err = fmt.Sscanf(line, "rows %d bytes %d together %d", &h.Rows, &h.RowBytes,
			&h.FetchTogether)
	case "embedding":
		h.Embedding, err = abi.ParseDigest(value)
	case "vectors":
		err = appendDigest(&h.Vectors, value)
	case "texts":
		err = appendDigest(&h.Texts, value)
	case "index":
		h.Index, err = abi.ParseDigest(value)
	case "hints":
		h.Hints, err = abi.ParseDigest(value)
	case "encoder":
		h.Encoder = value
	case "words":
		h.Words, err = parseBlob(wordsBlob, value)
	case "module":
		h.Module, err = parseBlob(moduleBlob, value)
	case "model":
		h.Model, err = parseBlob(modelBlob, value)
	default:
		err = errors.New("unknown line")
	}
	if err != nil {
		return fmt.Errorf("%w: line %.80q: %w", ErrFormat, line, err)
	}
	return nil
}

func parseBlob(what, value string) (b Blob, err error) {
	digest, size, _ := strings.Cut(value, " bytes ")
	if b.Digest, err = abi.ParseDigest(digest); err == nil {
		b.Bytes, err = strconv.ParseInt(size, 10, 64)
	}
	b.What = what
	return b, err
}

func appendDigest(list *[]abi.Digest, value string) error {
	d, err := abi.ParseDigest(value)
	*list = append(*list, d)
	return err
}

// Check tells whether the header keeps all limits, and names as many blobs as its numbers ask for.
func (h *Header) Check() error {
	for _, c := range []struct {
		what          string
		got, min, max int
	}{
		{"passages", h.Passages, 1, PassagesMax},
		{"numbers", h.Numbers, 1, NumbersMax},
		{"rows", h.Rows, 1, RowsMax},
		{"bytes of a row", h.RowBytes, 1, RowBytesMax},
	} {
		if c.got < c.min || c.got > c.max {
			return fmt.Errorf("%w: %d %s, not %d to %d", ErrFormat, c.got, c.what, c.min, c.max)
		}
	}
	switch {
	case !abi.ValidName(h.Name):
		return fmt.Errorf("%w: %.80q is not a valid name: use up to %d of the letters a to z and A to "+
			"Z, digits, \"_\", \"-\", \".\" and inner spaces", ErrFormat, h.Name, abi.NameBytesMax)
	case h.Serial == 0:
		return fmt.Errorf("%w: serial 0; serials start at 1", ErrFormat)
	case len(h.Vectors) != blobs(h.Passages, vectorsOfBlob):
		return fmt.Errorf("%w: %d blobs of vectors for %d passages", ErrFormat, len(h.Vectors),
			h.Passages)
	case len(h.Texts) != blobs(h.Rows, h.rowsOfBlob()):
		return fmt.Errorf("%w: %d blobs of texts for %d rows", ErrFormat, len(h.Texts), h.Rows)
	}
	for _, s := range []scan.Shape{h.SearchShape(), h.FetchShape()} {
		if err := s.Check(); err != nil {
			return fmt.Errorf("%w: %w", ErrFormat, err)
		}
	}
	return h.checkEncoder()
}

// checkEncoder checks the fields of format 2.
func (h *Header) checkEncoder() error {
	if h.Encoder == "" {
		return nil
	}
	if len(h.Encoder) > abi.NameBytesMax || abi.Printable(h.Encoder, abi.NameBytesMax) != h.Encoder {
		return fmt.Errorf("%w: %.80q is not the name of an encoder", ErrFormat, h.Encoder)
	}
	for _, c := range []struct {
		blob Blob
		max  int64
	}{{h.Words, BlobBytesMax}, {h.Module, abi.ModuleBytesMax}, {h.Model, BlobBytesMax}} {
		if c.blob.Bytes < 1 || c.blob.Bytes > c.max {
			return fmt.Errorf("%w: a blob %q of %d bytes, not 1 to %d", ErrFormat, c.blob.What,
				c.blob.Bytes, c.max)
		}
	}
	return nil
}

// blobs returns how many blobs have count things if one has at most size.
func blobs(count, size int) int { return (count + size - 1) / size }

// rowsOfBlob returns how many rows one blob has at most.
func (h *Header) rowsOfBlob() int { return BlobBytesMax / h.RowBytes }

// The kinds of blobs.
const (
	vectorsBlob = "vectors"
	textsBlob   = "texts"
	indexBlob   = "index"
	hintsBlob   = "hints"
	wordsBlob   = "words"
	moduleBlob  = "encoder"
	modelBlob   = "encoder weights"
)

// Blob is a blob that a header names.
type Blob struct {
	// What names the blob's content, such as "vectors".
	What   string
	Digest abi.Digest
	Bytes  int64
}

// Blobs returns the blobs that the header names, in its order. The header must have been checked.
func (h *Header) Blobs() []Blob {
	var list []Blob
	for i, d := range h.Vectors {
		n := min(vectorsOfBlob, h.Passages-i*vectorsOfBlob)
		list = append(list, Blob{vectorsBlob, d, int64(n) * int64(h.Numbers)})
	}
	for i, d := range h.Texts {
		n := min(h.rowsOfBlob(), h.Rows-i*h.rowsOfBlob())
		list = append(list, Blob{textsBlob, d, int64(n) * int64(h.RowBytes)})
	}
	list = append(list,
		Blob{indexBlob, h.Index, int64(h.Rows) * rowEntryBytes},
		Blob{hintsBlob, h.Hints, int64(h.SearchShape().HintBytes() + h.FetchShape().HintBytes())})
	if h.Encoder != "" {
		list = append(list, h.Words, h.Module, h.Model)
	}
	return list
}
