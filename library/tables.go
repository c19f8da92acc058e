package library

import (
	"bufio"
	"fmt"
	"io"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/scan"
)

// windowBytes is about how much of all rows is read at once to make the table of fetches.
const windowBytes = 4 << 20

// fetchMiddle is subtracted from the bytes of rows, so that they fit numbers with a sign.
const fetchMiddle = 128

// Tables holds the in-memory data with which a node answers questions.
type Tables struct {
	// Search has a vector for every passage.
	Search *scan.Table
	// Fetch has a vector for every byte of a row, a number of it for every row: byte minus 128.
	Fetch *scan.Table
}

// SearchShape returns the shape of the table that a search reads.
func (h *Header) SearchShape() scan.Shape {
	return scan.Shape{Vectors: h.Passages, Numbers: h.Numbers, Together: h.SearchTogether}
}

// FetchShape returns the shape of the table that a fetch reads.
func (h *Header) FetchShape() scan.Shape {
	return scan.Shape{
		Vectors: h.RowBytes, Numbers: h.Rows, Together: h.FetchTogether, Exact: true,
	}
}

// SearchSeed returns the seed of searches, which collections of one embedding share.
func (h *Header) SearchSeed() scan.Seed { return scan.NewSeed("search", h.Embedding) }

// FetchSeed returns the seed of fetches.
func (h *Header) FetchSeed() scan.Seed { return scan.NewSeed("fetch", h.Embedding) }

// RowBytes returns a row from the numbers that a fetch opened.
func RowBytes(numbers []int32) []byte {
	row := make([]byte, len(numbers))
	for i, n := range numbers {
		row[i] = byte(n + fetchMiddle)
	}
	return row
}

// Open gives access to the bytes of a blob.
type Open func(Blob) (io.ReaderAt, error)

// NewTables reads the vectors and texts of a collection. It returns [ErrFormat] if their hints are
// not those that the header names, so the author of the hints need not be trusted.
func NewTables(h *Header, open Open) (*Tables, error) {
	t, err := newTables(h, open)
	if err != nil {
		return nil, err
	}
	if got := abi.SumDigest(t.Hints()); !got.Equal(h.Hints) {
		return nil, fmt.Errorf("%w: the hints computed from its texts are %s, but the header names %s",
			ErrFormat, got, h.Hints)
	}
	return t, nil
}

// newTables makes the tables of a header that does not name its hints yet.
func newTables(h *Header, open Open) (*Tables, error) {
	if err := h.Check(); err != nil {
		return nil, err
	}
	var vectors []io.Reader
	var texts []io.ReaderAt
	for _, b := range h.Blobs() {
		if b.What != vectorsBlob && b.What != textsBlob {
			continue
		}
		from, err := open(b)
		if err != nil {
			return nil, fmt.Errorf("open the %s %s: %w", b.What, b.Digest, err)
		}
		if b.What == textsBlob {
			texts = append(texts, from)
		} else {
			vectors = append(vectors, io.NewSectionReader(from, 0, b.Bytes))
		}
	}
	search, err := scan.NewTable(h.SearchShape(), h.SearchSeed(), readVectors(vectors))
	if err != nil {
		return nil, fmt.Errorf("build the search table: %w", err)
	}
	c := columns{header: h, texts: texts}
	fetch, err := scan.NewTable(h.FetchShape(), h.FetchSeed(), c.read)
	if err != nil {
		return nil, fmt.Errorf("build the fetch table: %w", err)
	}
	return &Tables{search, fetch}, nil
}

// Hints returns the blob of hints: that of searches, then that of fetches.
func (t *Tables) Hints() []byte { return slices.Concat(t.Search.Hint(), t.Fetch.Hint()) }

// readVectors reads one vector after the other.
func readVectors(from []io.Reader) func(int, []int8) error {
	r := bufio.NewReaderSize(io.MultiReader(from...), windowBytes)
	var buffer [NumbersMax]byte
	return func(_ int, numbers []int8) error {
		raw := buffer[:len(numbers)]
		if _, err := io.ReadFull(r, raw); err != nil {
			return err
		}
		for i, b := range raw {
			numbers[i] = int8(b)
		}
		return nil
	}
}

// columns reads the bytes that all rows have at one place, place after place.
type columns struct {
	header *Header
	texts  []io.ReaderAt
	// window has the bytes from first on of all rows, width of each.
	window       []byte
	first, width int
}

func (c *columns) read(at int, numbers []int8) error {
	if at >= c.first+c.width {
		if err := c.fill(at); err != nil {
			return err
		}
	}
	for row := range numbers {
		numbers[row] = int8(int(c.window[row*c.width+at-c.first]) - fetchMiddle)
	}
	return nil
}

func (c *columns) fill(at int) error {
	h := c.header
	c.first, c.width = at, min(max(windowBytes/h.Rows, 1), h.RowBytes-at)
	c.window = make([]byte, h.Rows*c.width)
	for row := range h.Rows {
		blob, i := row/h.rowsOfBlob(), row%h.rowsOfBlob()
		to := c.window[row*c.width:][:c.width]
		if _, err := c.texts[blob].ReadAt(to, int64(i*h.RowBytes+at)); err != nil {
			return fmt.Errorf("read row %d: %w", row, err)
		}
	}
	return nil
}
