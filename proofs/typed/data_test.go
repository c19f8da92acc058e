package typed_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"math/big"
	"os"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// vector is what eth-account 0.14 makes of typed data: it knows nothing of this package.
type vector struct {
	TypedData json.RawMessage `json:"typedData"`
	Digest    string          `json:"digest"`
	Signature string          `json:"signature"`
}

func vectors(t testing.TB) []vector {
	t.Helper()
	b, err := os.ReadFile("testdata/vectors.json")
	if err != nil {
		t.Fatal(err)
	}
	var list []vector
	if err := json.Unmarshal(b, &list); err != nil {
		t.Fatal(err)
	}
	return list
}

func fromHex(t testing.TB, s string) []byte {
	t.Helper()
	b, err := hex.DecodeString(s)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func readAgain(t testing.TB, d *typed.Data) *typed.Data {
	t.Helper()
	b, err := d.JSON()
	if err != nil {
		t.Fatal(err)
	}
	again, err := typed.ParseJSON(b)
	if err != nil {
		t.Fatalf("%v\n%s", err, b)
	}
	return again
}

func TestVectors(t *testing.T) {
	list := vectors(t)
	if len(list) != 11 {
		t.Fatalf("%d vectors", len(list))
	}
	for _, v := range list {
		d, err := typed.ParseJSON(v.TypedData)
		if err != nil {
			t.Fatalf("%s: %v", v.TypedData, err)
		}
		digest := d.Digest()
		if !bytes.Equal(digest[:], fromHex(t, v.Digest)) {
			t.Errorf("%T has the digest %x, want %s", d.What, digest, v.Digest)
		}
		wallet := fromHex(t, v.Signature)
		if err := d.Verify(typed.Canonical(wallet)); err != nil {
			t.Errorf("%T: %v", d.What, err)
		}
		if err := d.Verify(wallet); !errors.Is(err, attest.ErrSignature) {
			t.Errorf("%T: a last byte of %d is taken: %v", d.What, wallet[64], err)
		}
		if again := readAgain(t, d); again.Digest() != digest {
			t.Errorf("%T as JSON leads to another digest", d.What)
		}
	}
}

// TestVerifyTakesOneForm: for whoever takes the other form of a signature, there are two.
func TestVerifyTakesOneForm(t *testing.T) {
	order, _ := new(big.Int).SetString(
		"fffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141", 16)
	v := vectors(t)[0]
	d, err := typed.ParseJSON(v.TypedData)
	if err != nil {
		t.Fatal(err)
	}
	sig := typed.Canonical(fromHex(t, v.Signature))
	high := bytes.Clone(sig)
	new(big.Int).Sub(order, new(big.Int).SetBytes(sig[32:64])).FillBytes(high[32:64])
	high[64] ^= 1
	for name, bad := range map[string][]byte{
		"the other form": high, "none": nil, "short": sig[:64], "long": append(bytes.Clone(sig), 0),
	} {
		if err := d.Verify(typed.Canonical(bad)); !errors.Is(err, attest.ErrSignature) {
			t.Errorf("%s: %v", name, err)
		}
	}
	d.Expires++
	if err := d.Verify(sig); !errors.Is(err, attest.ErrSignature) {
		t.Errorf("over something else: %v", err)
	}
}

// TestDigestOfTheDocs has the sample of docs/FORMATS.md.
func TestDigestOfTheDocs(t *testing.T) {
	d := typed.Data{
		Cluster: typed.ClusterOf(strings.Repeat("11", 32)), From: abi.Address{19: 1},
		What: &typed.TransferBrain{Brain: 3, To: abi.Address{19: 0x2a}}, Expires: 1_800_000_000,
		Nonce: [typed.NonceBytes]byte{31: 7},
	}
	digest := d.Digest()
	const want = "ab7cc1a844b33cf3ae23d5e917ecbec4d360c0aed4e0ce72649196848a0f7c77"
	if got := hex.EncodeToString(digest[:]); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestParseJSONIsStrict(t *testing.T) {
	whole := string(vectors(t)[0].TypedData)
	for name, change := range map[string][2]string{
		"another domain":  {`"cerberus"`, `"ethereum"`},
		"another version": {`"version":"1"`, `"version":"2"`},
		"no salt":         {`,"salt":"0x` + strings.Repeat("11", 32) + `"`, ``},
		"another type":    {`"primaryType":"Send"`, `"primaryType":"Permit"`},
		"type of a field": {`"type":"address","name":"to"`, `"type":"string","name":"to"`},
		"name of a field": {`"type":"string","name":"note"`, `"type":"string","name":"memo"`},
		"order of fields": {
			`"name":"amount"},{"type":"string","name":"note"}`,
			`"name":"note"},{"type":"string","name":"amount"}`,
		},
		"a field too much":  {`"amount":"12.5"`, `"amount":"12.5","tip":"1"`},
		"a member too much": {`"primaryType"`, `"chain":"1","primaryType"`},
		"form of an amount": {`"12.5"`, `"12.50"`},
		"form of a number":  {`"1800000000"`, `"+1800000000"`},
		"form of bytes":     {`"nonce":"0x`, `"nonce":"0X`},
		"two of them":       {`}}`, `}}{}`},
		"too long":          {`12.5`, strings.Repeat("1", 1<<14)},
	} {
		text := strings.Replace(whole, change[0], change[1], 1)
		if text == whole {
			t.Errorf("%s: nothing changed", name)
		}
		if _, err := typed.ParseJSON([]byte(text)); !errors.Is(err, typed.ErrData) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzParseJSON(f *testing.F) {
	for _, v := range vectors(f) {
		f.Add([]byte(v.TypedData))
	}
	f.Add([]byte(`{"primaryType":"Send","domain":{},"message":{}}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		d, err := typed.ParseJSON(b)
		if err != nil {
			if !errors.Is(err, typed.ErrData) {
				t.Fatal(err)
			}
			return
		}
		if readAgain(t, d).Digest() != d.Digest() {
			t.Fatal("written and read again, it has another digest")
		}
	})
}
