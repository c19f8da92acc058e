package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/library/build"
	"github.com/cerberus-host/cerberus/fhe/scan"
	shelf "github.com/cerberus-host/cerberus/host/library"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/language/encoder"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/embed"
)

const (
	// libraryName is that of made-up collections.
	libraryName = "bench"
	// libraryMemory is enough for the largest of them.
	libraryMemory = 8 << 30
	// million is the size that is measured only if somebody asks for it.
	million = 1_000_000
)

// measureLibraries measures collections of made-up texts, from the smallest on.
func measureLibraries(ctx context.Context, b *bench, f *benchfile.Libraries) (err error) {
	figures := new(benchfile.File)
	figures.OnAdd(func(r benchfile.Row) {
		f.Figures = append(f.Figures, r)
		b.sayf("%v", r)
	})
	if err := compareScans(ctx, figures); err != nil {
		return err
	}
	if err := b.measureEncoders(ctx, figures); err != nil {
		return err
	}
	if err := b.measureQuality(ctx, f); err != nil {
		return err
	}
	synthetic, err := b.syntheticEncoder(ctx)
	if err != nil {
		return err
	}
	rowBytes := 0
	for _, size := range []struct {
		passages int
		asked    string
	}{
		{10_000, ""},
		{100_000, "search <= 50 ms; question <= 1 s; best ten >= 98 %"},
	} {
		row, err := b.measureLibrary(ctx, size.passages, synthetic, size.asked)
		if err != nil {
			return fmt.Errorf("%d passages: %w", size.passages, err)
		}
		f.Add(row)
		// Passages of a million would deflate as those of this size did.
		rowBytes = row.Rows * row.RowBytes * (million / size.passages) / library.RowsMax
	}
	if !b.large {
		return nil
	}
	row, err := b.measureMillion(ctx, million, rowBytes)
	if err != nil {
		return fmt.Errorf("%d passages: %w", million, err)
	}
	row.Asked = "question <= 4 s; best ten >= 98 %"
	f.Add(row)
	return nil
}

// syntheticEncoder returns the default encoder, or nil if it cannot be downloaded. Clients encode
// their questions with it, but passages get synthetic vectors, since real ones would take an hour.
func (b *bench) syntheticEncoder(ctx context.Context) (*library.Encoder, error) {
	module, model, err := b.getEncoder(ctx, build.English)
	if errors.Is(err, build.ErrOffline) {
		return nil, nil //nolint:nilnil // the built-in embedding is measured instead
	}
	vectors := func(ctx context.Context, texts []string) ([][]int16, error) {
		list := make([][]int16, len(texts))
		for i := 0; i < len(texts) && ctx.Err() == nil; i++ {
			numbers := embed.Passage(texts[i])
			list[i] = syntheticVector(numbers[:])
		}
		return list, ctx.Err()
	}
	return &library.Encoder{Module: module, Model: model, Vectors: vectors}, err
}

// syntheticVector repeats a built-in embedding to the size and length of an encoder's vector.
func syntheticVector[T int8 | int32](numbers []T) []int16 {
	const dimensions = 384
	squares := 1.0
	for i := range dimensions {
		squares += float64(numbers[i%len(numbers)]) * float64(numbers[i%len(numbers)])
	}
	vector := make([]int16, dimensions)
	for i := range vector {
		vector[i] = int16(float64(numbers[i%len(numbers)]) * encoder.Length / math.Sqrt(squares))
	}
	return vector
}

// measureLibrary goes the whole way: an author builds a collection, a node loads it, and a client
// asks two nodes.
func (b *bench) measureLibrary(
	ctx context.Context, passages int, e *library.Encoder, asked string,
) (row benchfile.Library, err error) {
	row = benchfile.Library{Passages: passages, Asked: asked}
	var texts []library.Passage
	for i := 0; len(texts) < passages; i++ {
		texts = append(texts, document(i)...)
	}
	var c *library.Collection
	_, work, err := worked(func() (err error) {
		c, err = library.Build(ctx, texts[:passages], library.Options{Name: libraryName, Encoder: e})
		return err
	})
	if err != nil {
		return row, err
	}
	row.BuildS, row.Encoder = work.Seconds(), c.Header.Encoder
	b.sayf("built %d passages in %s of processor time", passages, work.Round(time.Millisecond))
	if err := b.measureShelf(ctx, c, &row); err != nil {
		return row, err
	}
	return row, b.measureClient(ctx, c, &row)
}

// measureShelf has the part of a node that answers questions load a collection and answer some.
func (b *bench) measureShelf(
	ctx context.Context, c *library.Collection, row *benchfile.Library,
) error {
	s := shelf.New(shelf.Config{
		Blobs: blobsOf{c}, Now: time.Now, MemoryBytesMax: libraryMemory, Patience: time.Hour,
	})
	defer s.Close()
	digest, before := c.Header.Digest(), heap()
	_, work, err := worked(func() error { return s.Ready(ctx, digest) })
	if err != nil {
		return err
	}
	row.LoadS, row.MemoryBytes = work.Seconds(), heap()-before
	d := desk{asks: b.asks, header: c.Header}
	d.answer = func(fetch bool, questions ...[]byte) ([][]byte, error) {
		return s.Answer(ctx, digest, fetch, questions)
	}
	for i, named := range c.Header.Blobs() {
		blob, err := c.Blob(i)
		if err != nil {
			return err
		}
		if i < len(c.Header.Vectors) {
			d.vectors = append(d.vectors, blob...)
		}
		if named.Digest == c.Header.Hints {
			d.hints = blob
		}
	}
	return d.measure(ctx, row)
}

// measureMillion measures a collection that would take very long to build, in the tables that a
// node has of it: with the vectors of its passages, and any bytes in the place of their texts.
func (b *bench) measureMillion(
	ctx context.Context, passages, rowBytes int,
) (benchfile.Library, error) {
	row := benchfile.Library{Passages: passages}
	h := &library.Header{
		Embedding: embed.Digest(), Passages: passages, Numbers: embed.Numbers,
		SearchTogether: scan.Search(passages).Together, Rows: library.RowsMax, RowBytes: rowBytes,
		FetchTogether: scan.Fetch(rowBytes, library.RowsMax).Together,
	}
	vectors := vectorsOf(ctx, passages)
	if err := ctx.Err(); err != nil {
		return row, err
	}
	b.sayf("made the vectors of %d passages", passages)
	before, tables := heap(), new(library.Tables)
	_, work, err := worked(func() (err error) {
		tables.Search, err = scan.NewTable(h.SearchShape(), h.SearchSeed(),
			func(vector int, numbers []int8) error {
				for i := range numbers {
					numbers[i] = int8(vectors[vector*len(numbers)+i])
				}
				return nil
			})
		if err != nil {
			return err
		}
		tables.Fetch, err = scan.NewTable(h.FetchShape(), h.FetchSeed(),
			func(vector int, numbers []int8) error {
				for i := range numbers {
					numbers[i] = int8(uint32(vector*len(numbers)+i) * 2654435761 >> 24)
				}
				return nil
			})
		return err
	})
	if err != nil {
		return row, err
	}
	row.LoadS, row.MemoryBytes = work.Seconds(), heap()-before
	d := desk{asks: b.asks, header: h, vectors: vectors, hints: tables.Hints()}
	d.answer = func(fetch bool, questions ...[]byte) ([][]byte, error) {
		if fetch {
			return tables.Fetch.Answer(ctx, questions...)
		}
		return tables.Search.Answer(ctx, questions...)
	}
	return row, d.measure(ctx, &row)
}

// vectorsOf returns the vectors of made-up passages. It leaves some out if the context ends.
func vectorsOf(ctx context.Context, passages int) []byte {
	vectors := make([]byte, passages*embed.Numbers)
	var next atomic.Int64
	var group sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		group.Go(func() {
			for ctx.Err() == nil {
				number := int(next.Add(1)) - 1
				if number*documentPassages >= passages {
					return
				}
				for i, p := range document(number) {
					at := number*documentPassages + i
					if at >= passages {
						return
					}
					for j, n := range embed.Passage(p.Whole()) {
						vectors[at*embed.Numbers+j] = byte(n)
					}
				}
			}
		})
	}
	group.Wait()
	return vectors
}

// heap is how much memory is in use.
func heap() int64 {
	var m runtime.MemStats
	// Objects in a sync.Pool or with a finalizer survive the first collection.
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// blobsOf are the blobs of a collection with its header, as a node's store has them.
type blobsOf struct{ *library.Collection }

// ReadAll implements the shelf's Blobs.
func (b blobsOf) ReadAll(ctx context.Context, d abi.Digest, _ int64) ([]byte, error) {
	if d == b.Header.Digest() {
		return []byte(b.Header.Text()), nil
	}
	for _, blob := range b.Header.Blobs() {
		if blob.Digest == d {
			return b.ReadRange(ctx, d, 0, int(blob.Bytes))
		}
	}
	return nil, fmt.Errorf("the collection has no blob %s", d)
}

// ReadRange implements the shelf's Blobs.
func (b blobsOf) ReadRange(
	_ context.Context, d abi.Digest, offset int64, limit int,
) ([]byte, error) {
	for _, blob := range b.Header.Blobs() {
		if blob.Digest != d {
			continue
		}
		from, err := b.Open(blob)
		if err != nil {
			return nil, err
		}
		data := make([]byte, min(int64(limit), blob.Bytes-offset))
		if _, err := from.ReadAt(data, offset); err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		return data, nil
	}
	return nil, fmt.Errorf("the collection has no blob %s", d)
}
