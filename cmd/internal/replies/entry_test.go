package replies

import (
	"bytes"
	"encoding/hex"
	"reflect"
	"testing"
)

var sampleEntry = &entry{
	header{Digest: [32]byte{1}, Owner: 5, Replaced: 3, Price: 7, Rows: 2, RowBytes: 4},
	[]row{{9, []byte("yes")}, {}},
}

// The sample was encrypted with PyCryptodome, as docs/FORMATS.md describes.
func TestStoredSample(t *testing.T) {
	const sample = "01000102030405060708090a0b0c0d0e0f1011121314151617e2205f33be65ccc19bbd5f" +
		"8153575833634916448e68076de7c676fbf6b02679ba984e8be9c50bf2f21771955cecf6" +
		"a4eb22bc19da25a241bb4b280fa031244a7238dcc27e5093872ff502a5fd9e5445f83e0d" +
		"e8881601ccfaed44f968becd15a903cffd20413f27bf4c4b3523bef344"

	k := deriveKeys([]byte("secret"))
	name := k.name(Request{Cluster: "c", Model: "m", Key: "k"})
	got, err := k.open(name, must(hex.DecodeString(sample)), true)
	if err != nil || !reflect.DeepEqual(got, sampleEntry) {
		t.Errorf("got %v, %v", got, err)
	}
	if bytes.Equal(k.seal(name, nil), k.seal(name, nil)) {
		t.Error("two writes have the same nonce")
	}
}

func FuzzEntry(f *testing.F) {
	f.Add(sampleEntry.encode(true), true)
	f.Add(sampleEntry.encode(false), false)
	f.Add(bytes.Repeat([]byte{0xff}, 100), false)

	f.Fuzz(func(t *testing.T, data []byte, padded bool) {
		e, err := decodeEntry(data, padded)
		if err != nil {
			return
		}

		again := e.encode(padded)
		if !bytes.HasPrefix(data, e.encode(false)) || padded && len(again) != len(data) {
			t.Errorf("%x was encoded as %x", data, again)
		}
	})
}
