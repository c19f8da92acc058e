package mask

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"math/big"
	"os"
	"slices"
	"testing"
	"testing/iotest"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/goldentest"
)

func TestStoredKeyOpens(tb *testing.T) {
	const path = "testdata/key-1.bin"
	s := Shape{3, 5}
	p := newPair(s, []byte("\x80any\xffweights....\x7f")[:15])
	if goldentest.Missing(path) {
		must(0, os.WriteFile(path, p.key.Append(nil), 0o644))
	}
	key := must(ParseKey(testPublic, testSecret, s, must(os.ReadFile(path))))
	if key.RowSquare() != p.matrix.RowSquare() {
		tb.Errorf("RowSquare is %d, want %d", key.RowSquare(), p.matrix.RowSquare())
	}
	p.Stock = NewStock(key)
	p.expectExact(tb, p.alongRows(2))
}

func TestParseKeyRefuses(tb *testing.T) {
	s := Shape{9, 6}
	key := must(keyOf(s, longRows(s, seeded(12))))
	data := key.Append([]byte("x"))[1:]
	refused := func(name string, public *Public, secret Secret, s Shape, data []byte) {
		if _, err := ParseKey(public, secret, s, data); !errors.Is(err, ErrKey) {
			tb.Errorf("%s: %v", name, err)
		}
	}
	refused("another secret", testPublic, Secret{}, s, data)
	refused("another model", NewPublic(abi.Digest{1}), testSecret, s, data)
	refused("another shape", testPublic, testSecret, Shape{10, 6}, data)
	refused("empty", testPublic, testSecret, s, nil)
	refused("too long", testPublic, testSecret, s, append(bytes.Clone(data), 0))
	for _, at := range []int{0, 1, keyHeaderBytes, len(data) / 2, len(data) - 1} {
		damaged := bytes.Clone(data)
		damaged[at] ^= 1
		refused("damaged", testPublic, testSecret, s, damaged)
	}
	for _, at := range []int{0, 1, keyHeaderBytes, len(data) / 2} {
		invalid := bytes.Clone(data)
		copy(invalid[at:], bytes.Repeat([]byte{0xff}, map[bool]int{true: 8, false: 16}[at < 2]))
		copy(invalid[len(data)-sha256.Size:], key.tag(invalid))
		refused("out of range", testPublic, testSecret, s, invalid)
	}
}

func TestNewKeyReadsExactlyItsRows(tb *testing.T) {
	s := Shape{37, 11}
	weights := longRows(s, seeded(13))
	r := bytes.NewBuffer(append(bytes.Clone(weights), "rest"...))
	key := must(NewKey(testPublic, testSecret, s, iotest.OneByteReader(r)))
	if r.String() != "rest" || !bytes.Equal(key.Append(nil), must(keyOf(s, weights)).Append(nil)) {
		tb.Errorf("it left %q, or made another key", r)
	}
	for _, n := range []int{0, s.tiling().high * s.Cols, len(weights) - 1} {
		if _, err := keyOf(s, weights[:n]); !errors.Is(err, io.ErrUnexpectedEOF) {
			tb.Errorf("%d weights: %v", n, err)
		}
	}
}

// The sums over this many rows would overflow a word unless they were reduced on the way.
func TestKeyOfManyRows(tb *testing.T) {
	s := Shape{400_000, 1}
	key := must(keyOf(s, bytes.Repeat([]byte{0x80}, s.Rows)))
	want := new(big.Int)
	for _, factor := range key.tileFactors[0] {
		want.Sub(want, big.NewInt(128*int64(factor)))
	}
	values := slices.Repeat([]uint64{want.Mod(want, big.NewInt(q)).Uint64()}, tileSize*blockCols)
	key.engine.evaluate(values, tileSize)
	for point, got := range key.tiles[0] {
		if got != values[point*blockCols] {
			tb.Fatalf("value %d is %d, want %d", point, got, values[point*blockCols])
		}
	}
	greatest := slices.Repeat([]uint32{t - 1}, s.Rows)
	got := combineVector(&[narrowChecks][]uint32{greatest, greatest, greatest}, greatest)
	if n := uint64(s.Rows); got != [narrowChecks]uint64{n, n, n} {
		tb.Errorf("%d products of -1 and -1 sum to %d", n, got)
	}
}
