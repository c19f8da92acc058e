package mask

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

var fuzzShape = Shape{7, 13}

// patch XORs bytes into a message, and reports whether the message changed. Messages are too long,
// and their length too exact, for a fuzzer to write whole ones.
func patch(message []byte, at uint16, change []byte) bool {
	before := bytes.Clone(message)
	for i, b := range change {
		message[(int(at)+i)%len(message)] ^= b
	}
	return !bytes.Equal(before, message)
}

func addPatches(f *testing.F) {
	f.Helper()
	f.Add(uint16(0), []byte{})
	f.Add(uint16(0), []byte{1})
	f.Add(uint16(25), []byte{0x80, 0, 3})
	f.Add(uint16(11263), bytes.Repeat([]byte{0xff}, 12))
}

// FuzzRequests expects every path to refuse a request, or to answer it, as the portable one does.
func FuzzRequests(f *testing.F) {
	addPatches(f)
	weights := longRows(fuzzShape, seeded(20))
	fast, slow := must(NewMatrix(fuzzShape, weights)), must(NewMatrix(fuzzShape, weights))
	slow.engine = must(newEngine(kernel.Portable))
	prepareBytes, _, _ := fuzzShape.PrepareBytes()
	f.Fuzz(func(tb *testing.T, at uint16, change []byte) {
		prepare, multiply := make([]byte, prepareBytes), make([]byte, 2*vectorBytes(fuzzShape.Cols))
		patch(prepare, at, change)
		patch(multiply, at, change)
		for i, call := range []func(*Matrix) ([]byte, error){
			func(m *Matrix) ([]byte, error) { return m.Prepare(tb.Context(), nil, nil, prepare) },
			func(m *Matrix) ([]byte, error) { return m.Prepare(tb.Context(), nil, nil, change) },
			func(m *Matrix) ([]byte, error) { return m.Multiply(nil, nil, multiply, 2) },
			func(m *Matrix) ([]byte, error) { return m.Multiply(nil, nil, change, int(int16(at))) },
		} {
			got, err := call(fast)
			want, wantErr := call(slow)
			if !bytes.Equal(got, want) || (err == nil) != (wantErr == nil) ||
				err != nil && !errors.Is(err, ErrMessage) {
				tb.Errorf("call %d: %d bytes and %v, want %d and %v", i, len(got), err, len(want), wantErr)
			}
		}
	})
}

// FuzzAnswers expects an answer to pass if and only if it is unchanged.
func FuzzAnswers(f *testing.F) {
	addPatches(f)
	p := newPair(fuzzShape, longRows(fuzzShape, seeded(21)))
	f.Fuzz(func(tb *testing.T, at uint16, change []byte) {
		var changed bool
		expect := func(err error) {
			if errors.Is(err, ErrCheck) != changed || !changed && err != nil {
				tb.Errorf("changed: %t, error: %v", changed, err)
			}
		}
		expect(p.tamperPrepare(tb, func(result, _ []byte) { changed = patch(result, at, change) }))
		expect(p.tamperPrepare(tb, func(_, hint []byte) { changed = patch(hint, at, change) }))
		expect(p.tamperMultiply(tb, 2, func(response []byte) { changed = patch(response, at, change) }))
	})
}

// FuzzParseKey renews the tag of a changed key, and expects a key that opens to be canonical.
func FuzzParseKey(f *testing.F) {
	addPatches(f)
	key := must(keyOf(fuzzShape, longRows(fuzzShape, seeded(22))))
	f.Fuzz(func(tb *testing.T, at uint16, change []byte) {
		patched := key.Append(nil)
		patch(patched, at, change)
		copy(patched[len(patched)-sha256.Size:], key.tag(patched))
		for _, data := range [][]byte{patched, change} {
			parsed, err := ParseKey(testPublic, testSecret, fuzzShape, data)
			if err == nil && !bytes.Equal(parsed.Append(nil), data) {
				tb.Error("a key that is not canonical opened")
			}
			if err != nil && !errors.Is(err, ErrKey) {
				tb.Error(err)
			}
		}
	})
}
