package list

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"testing"
)

// The test vectors of RFC 9497 for ristretto255-SHA512 in the mode VOPRF.
const (
	rfcSecretKey = "e6f73f344b79b379f1a0dd37e07ff62e38d9f71345ce62ae3a9bc60b04ccd909"
	rfcPublicKey = "c803e2cc6b05fc15064549b5920659ca4a77b2cca6f04f6b357009335476ad4e"
)

var rfcVectors = []struct {
	keys                                       []string
	blinds, blinded, evaluated, proof, outputs string
}{
	{
		keys:      []string{"00"},
		blinds:    "64d37aed22a27f5191de1c1d69fadb899d8862b58eb4220029e036ec4c1f6706",
		blinded:   "863f330cc1a1259ed5a5998a23acfd37fb4351a793a5b3c090b642ddc439b945",
		evaluated: "aa8fa048764d5623868679402ff6108d2521884fa138cd7f9c7669a9a014267e",
		proof: "ddef93772692e535d1a53903db24367355cc2cc78de93b3be5a8ffcc6985dd06" +
			"6d4346421d17bf5117a2a1ff0fcb2a759f58a539dfbe857a40bce4cf49ec600d",
		outputs: "b58cfbe118e0cb94d79b5fd6a6dafb98764dff49c14e1770b566e42402da1a7d" +
			"a4d8527693914139caee5bd03903af43a491351d23b430948dd50cde10d32b3c",
	},
	{
		keys:      []string{"5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a"},
		blinds:    "64d37aed22a27f5191de1c1d69fadb899d8862b58eb4220029e036ec4c1f6706",
		blinded:   "cc0b2a350101881d8a4cba4c80241d74fb7dcbfde4a61fde2f91443c2bf9ef0c",
		evaluated: "60a59a57208d48aca71e9e850d22674b611f752bed48b36f7a91b372bd7ad468",
		proof: "401a0da6264f8cf45bb2f5264bc31e109155600babb3cd4e5af7d181a2c9dc0a" +
			"67154fabf031fd936051dec80b0b6ae29c9503493dde7393b722eafdf5a50b02",
		outputs: "8a9a2f3c7f085b65933594309041fc1898d42d0858e59f90814ae90571a6df60" +
			"356f4610bf816f27afdd84f47719e480906d27ecd994985890e5f539e7ea74b6",
	},
	{
		keys: []string{"00", "5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a"},
		blinds: "64d37aed22a27f5191de1c1d69fadb899d8862b58eb4220029e036ec4c1f6706" +
			"222a5e897cf59db8145db8d16e597e8facb80ae7d4e26d9881aa6f61d645fc0e",
		blinded: "863f330cc1a1259ed5a5998a23acfd37fb4351a793a5b3c090b642ddc439b945" +
			"90a0145ea9da29254c3a56be4fe185465ebb3bf2a1801f7124bbbadac751e654",
		evaluated: "aa8fa048764d5623868679402ff6108d2521884fa138cd7f9c7669a9a014267e" +
			"cc5ac221950a49ceaa73c8db41b82c20372a4c8d63e5dded2db920b7eee36a2a",
		proof: "cc203910175d786927eeb44ea847328047892ddf8590e723c37205cb74600b0a" +
			"5ab5337c8eb4ceae0494c2cf89529dcf94572ed267473d567aeed6ab873dee08",
		outputs: "b58cfbe118e0cb94d79b5fd6a6dafb98764dff49c14e1770b566e42402da1a7d" +
			"a4d8527693914139caee5bd03903af43a491351d23b430948dd50cde10d32b3c" +
			"8a9a2f3c7f085b65933594309041fc1898d42d0858e59f90814ae90571a6df60" +
			"356f4610bf816f27afdd84f47719e480906d27ecd994985890e5f539e7ea74b6",
	},
}

func TestVectorsOfRFC9497(t *testing.T) {
	key := must(ParseSecretKey(unhex(rfcSecretKey)))
	if key.Public() != PublicKey(unhex(rfcPublicKey)) ||
		!bytes.Equal(key.Bytes(), unhex(rfcSecretKey)) {
		t.Fatalf("the key pair is %x, %x", key.Bytes(), key.Public())
	}
	for i, v := range rfcVectors {
		var keys [][]byte
		var want []Output
		for k, text := range v.keys {
			keys, want = append(keys, unhex(text)), append(want, Output(unhex(v.outputs)[64*k:]))
			if got := must(key.output(keys[k])); got != want[k] {
				t.Errorf("vector %d: the author computes %x", i, got)
			}
		}
		r := must(blindWith(key.Public(), keys, unhex(v.blinds)))
		if !bytes.Equal(r.Blinded(), unhex(v.blinded)) {
			t.Errorf("vector %d: blinded to %x", i, r.Blinded())
		}
		evaluated, ownProof, err := key.Evaluate(unhex(v.blinded))
		if err != nil || !bytes.Equal(evaluated, unhex(v.evaluated)) {
			t.Errorf("vector %d: evaluated to %x, %v", i, evaluated, err)
		}
		for _, proof := range [][]byte{unhex(v.proof), ownProof} {
			if got, _, err := r.Finalize(evaluated, proof); err != nil || !slices.Equal(got, want) {
				t.Errorf("vector %d: finalized to %x, %v", i, got, err)
			}
		}
	}
}

func TestReplyUnderAnotherKeyIsRejected(t *testing.T) {
	key, keys := NewSecretKey(), [][]byte{[]byte("a"), []byte("b")}
	r := must(Blind(key.Public(), keys))
	evaluated, proof, _ := key.Evaluate(r.Blinded())
	forged, forgedProof, _ := NewSecretKey().Evaluate(r.Blinded())
	replayed, replayedProof, _ := key.Evaluate(must(Blind(key.Public(), keys)).Blinded())
	first, second := evaluated[:ElementBytes], evaluated[ElementBytes:]
	for name, c := range map[string]struct {
		evaluated, proof []byte
		want             error
	}{
		"another key":             {forged, forgedProof, ErrProof},
		"one element of another":  {slices.Concat(first, forged[ElementBytes:]), proof, ErrProof},
		"another request's reply": {replayed, replayedProof, ErrProof},
		"swapped elements":        {slices.Concat(second, first), proof, ErrProof},
		"no proof":                {evaluated, nil, ErrProof},
		"a missing element":       {first, proof, ErrElement},
		"the neutral element":     {slices.Concat(first, make([]byte, ElementBytes)), proof, ErrElement},
	} {
		if _, _, err := r.Finalize(c.evaluated, c.proof); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
	if _, _, err := r.Finalize(evaluated, proof); err != nil {
		t.Errorf("the honest reply after the others: %v", err)
	}
}

func TestMemberRejectsInvalidBatches(t *testing.T) {
	key, valid := NewSecretKey(), unhex(rfcVectors[0].blinded)
	highBit := slices.Concat(valid[:31], []byte{valid[31] | 0x80})
	for name, batch := range map[string][]byte{
		"empty":               nil,
		"a partial element":   slices.Concat(valid, valid[:31]),
		"too long":            bytes.Repeat(valid, BatchMax+1),
		"the neutral element": slices.Concat(valid, make([]byte, ElementBytes)),
		"the field's prime":   slices.Concat([]byte{0xed}, bytes.Repeat([]byte{0xff}, 30), []byte{0x7f}),
		"a negative element":  slices.Concat([]byte{1}, make([]byte, 31)),
		"the high bit set":    highBit,
	} {
		if _, err := CountElements(batch); !errors.Is(err, ErrElement) {
			t.Errorf("%s: CountElements returned %v", name, err)
		}
		if _, _, err := key.Evaluate(batch); !errors.Is(err, ErrElement) {
			t.Errorf("%s: Evaluate returned %v", name, err)
		}
	}
	if n, err := CountElements(bytes.Repeat(valid, BatchMax)); n != BatchMax || err != nil {
		t.Errorf("a full batch: %d, %v", n, err)
	}
}

func TestInvalidKeysAreRejected(t *testing.T) {
	for _, secret := range [][]byte{nil, make([]byte, 32), bytes.Repeat([]byte{0xff}, 32)} {
		if _, err := ParseSecretKey(secret); !errors.Is(err, ErrFormat) {
			t.Errorf("the secret key %x: %v", secret, err)
		}
	}
	if _, err := Blind(PublicKey{}, [][]byte{{1}}); !errors.Is(err, ErrFormat) {
		t.Errorf("the neutral element as public key: %v", err)
	}
	public := NewSecretKey().Public()
	if _, err := Blind(public, [][]byte{make([]byte, 1<<16)}); !errors.Is(err, ErrKey) {
		t.Errorf("a key whose length does not fit two bytes: %v", err)
	}
	for _, n := range []int{0, BatchMax + 1} {
		if _, err := Blind(public, make([][]byte, n)); !errors.Is(err, ErrElement) {
			t.Errorf("%d keys: %v", n, err)
		}
	}
}

func TestEqualKeysAreBlindedDifferently(t *testing.T) {
	public, seen := NewSecretKey().Public(), make(map[string]bool)
	for range 2 {
		for e := range slices.Chunk(must(Blind(public, [][]byte{{1}, {1}})).Blinded(), ElementBytes) {
			seen[string(e)] = true
		}
	}
	if len(seen) != 4 {
		t.Errorf("%d distinct elements for 4 keys", len(seen))
	}
}

func TestTranscriptIsVerifiedOffline(t *testing.T) {
	key := NewSecretKey()
	want, transcript := evaluate(t, key, [][]byte{[]byte("a"), []byte("b")})
	stored := func() (t *Transcript) {
		must(0, json.Unmarshal(must(json.Marshal(transcript)), &t))
		return t
	}
	if got, err := stored().Verify(key.Public()); err != nil || !slices.Equal(got, want) {
		t.Fatalf("got %x, %v", got, err)
	}
	if _, err := stored().Verify(NewSecretKey().Public()); !errors.Is(err, ErrProof) {
		t.Errorf("under another public key: %v", err)
	}
	for name, change := range map[string]func(*Transcript){
		"key":        func(t *Transcript) { t.Keys[1][0]++ },
		"blind":      func(t *Transcript) { t.Blinds[0]++ },
		"zero blind": func(t *Transcript) { clear(t.Blinds) },
		"no blinds":  func(t *Transcript) { t.Blinds = nil },
		"element":    func(t *Transcript) { t.Evaluated[3]++ },
		"proof":      func(t *Transcript) { t.Proof[0]++ },
	} {
		changed := stored()
		change(changed)
		if _, err := changed.Verify(key.Public()); err == nil {
			t.Errorf("%s: the changed transcript was accepted", name)
		}
	}
}
