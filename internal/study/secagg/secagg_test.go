package secagg

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"math/big"
	"slices"
	"testing"

	circl "github.com/cloudflare/circl/hpke"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
)

// A stage is a scheme with the keys of its three aggregators.
type stage struct {
	*Scheme

	secrets []Key
	keys    []PublicKey
}

func newStage(length int, tables ...int) *stage {
	shape := Shape{Aggregators: []abi.Address{{1}, {2}, {3}}, Length: length, Tables: tables}
	s := &stage{Scheme: New(abi.Digest{1}, shape)}
	for i := range shape.Aggregators {
		key := Key{byte(i)}
		s.secrets, s.keys = append(s.secrets, key), append(s.keys, must(ParsePublicKey(key.Public())))
	}
	return s
}

func (s *stage) aggregator(i int) *Aggregator { return s.Aggregator(i, s.secrets[i]) }

func (s *stage) contribute(by byte, values ...int64) Contribution {
	return must(s.Mask(abi.Address{0, by}, s.keys, numbers(values...)))
}

// blinded recovers a contribution's vector with all keys.
func (s *stage) blinded(c Contribution) fr.Vector {
	sum := s.NewSum()
	for i := range s.secrets {
		_ = s.aggregator(i).Add(sum, c)
	}
	return sum
}

// shift adds to the first value of a contribution's masked vector.
func (s *stage) shift(c Contribution, by int64) {
	at := c.Data[len(s.keys)*envelopeBytes+fr.Bytes:][:fr.Bytes]
	v := must(ParseVector(at))
	v.Add(v, numbers(by))
	copy(at, AppendVector(nil, v))
}

// wantRefusals checks the verdicts of one aggregator on a batch.
func (s *stage) wantRefusals(t *testing.T, i int, batch []Contribution, want ...error) {
	t.Helper()
	if got := s.aggregator(i).Check(batch); !slices.EqualFunc(got, want, errors.Is) {
		t.Errorf("aggregator %d: got %v, want %v", i, got, want)
	}
}

func numbers(values ...int64) fr.Vector {
	v := make(fr.Vector, len(values))
	for i, x := range values {
		v[i].SetInt64(x)
	}
	return v
}

func TestSharesAddUp(t *testing.T) {
	s := newStage(2)
	list := []Contribution{s.contribute(1, 5, -9), s.contribute(2, 7, 2), s.contribute(3, 0, 0)}
	if got := len(list[0].Data); got != s.ContributionBytes() {
		t.Errorf("a contribution has %d bytes, want %d", got, s.ContributionBytes())
	}
	sum := s.NewSum()
	for i := range s.keys {
		s.wantRefusals(t, i, list, nil, nil, nil)
		share := s.NewSum()
		for _, c := range list {
			if err := s.aggregator(i).Add(share, c); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.VerifyShare(list, i, share); err != nil {
			t.Errorf("share %d: %v", i, err)
		}
		if err := s.VerifyShare(list[1:], i, share); !errors.Is(err, ErrSum) {
			t.Errorf("share %d of another list: %v", i, err)
		}
		sum.Add(sum, share)
	}
	if err := s.VerifySum(list, sum); err != nil || !slices.Equal(sum[1:], numbers(12, -7)) {
		t.Errorf("got %v, %v", sum[1:], err)
	}
	sum[1].SetInt64(13)
	for _, wrong := range []fr.Vector{sum, sum[1:]} {
		if err := s.VerifySum(list, wrong); !errors.Is(err, ErrSum) {
			t.Errorf("a wrong sum: %v", err)
		}
	}
}

// Without blinding, a vote could be found by committing to each possible one.
func TestCommitmentIsBlinded(t *testing.T) {
	s := newStage(2, 2)
	a, b := s.contribute(1, 1, 0), s.contribute(1, 1, 0)
	if bytes.Equal(a.Commitments[:pointBytes], b.Commitments[:pointBytes]) {
		t.Error("equal vectors have equal commitments")
	}
}

func TestOneHonestAggregatorHidesAVector(t *testing.T) {
	s := newStage(2)
	c := s.contribute(1, 5, 9)
	for honest := range s.keys {
		seen := must(s.aggregator(0).open(c)).masked
		for i := range s.keys {
			if i != honest {
				seen.Sub(seen, must(s.aggregator(i).open(c)).mask)
			}
		}
		// Neither a value nor the difference of two is visible.
		var difference fr.Element
		if seen[1].IsUint64() || difference.Sub(&seen[2], &seen[1]).IsUint64() {
			t.Errorf("without aggregator %d, the others see %v", honest, seen)
		}
	}
}

// A copy would count its victim twice, or put the victim into a sum of known contributions.
func TestEnvelopesAreBound(t *testing.T) {
	s := newStage(2)
	c := s.contribute(1, 5, 9)
	copied := c
	copied.Contributor = abi.Address{9}
	s.wantRefusals(t, 0, []Contribution{c, copied}, nil, ErrMask)

	s.Scheme = New(abi.Digest{2}, s.Shape)
	s.wantRefusals(t, 0, []Contribution{c}, ErrMask)

	s.Scheme = New(abi.Digest{1}, Shape{Aggregators: []abi.Address{{9}, {2}, {3}}, Length: 2})
	s.wantRefusals(t, 0, []Contribution{c}, ErrMask)
}

func TestWrongEnvelope(t *testing.T) {
	s := newStage(2)
	batch := []Contribution{s.contribute(1, 5, 9), s.contribute(2, 5, 9), s.contribute(3, 5, 9)}
	batch[1].Data[envelopeBytes] ^= 1
	clear(batch[2].Data[envelopeBytes:][:envelopeBytes])
	s.wantRefusals(t, 0, batch, nil, nil, nil)
	s.wantRefusals(t, 1, batch, nil, ErrMask, ErrMask)
}

// The two errors would cancel in a batch without random weights.
func TestUncommittedVector(t *testing.T) {
	s := newStage(2)
	var batch []Contribution
	for i := range byte(5) {
		batch = append(batch, s.contribute(i, 5, 9))
	}
	s.shift(batch[1], 500)
	s.shift(batch[4], -500)
	for i := range s.keys {
		s.wantRefusals(t, i, batch, nil, ErrVector, nil, nil, ErrVector)
	}
}

func TestMalformedContribution(t *testing.T) {
	s := newStage(2, 2)
	for name, change := range map[string]func(*Contribution){
		"short data":        func(c *Contribution) { c.Data = c.Data[:len(c.Data)-1] },
		"long data":         func(c *Contribution) { c.Data = append(c.Data, 0) },
		"no data":           func(c *Contribution) { c.Data = nil },
		"short commitments": func(c *Contribution) { c.Commitments = c.Commitments[pointBytes:] },
		"long commitments":  func(c *Contribution) { c.Commitments = append(c.Commitments, 0) },
		"invalid point":     func(c *Contribution) { c.Commitments[0] = 0xff },
		"unreduced number": func(c *Contribution) {
			last := c.Data[len(c.Data)-fr.Bytes:]
			n := new(big.Int).SetBytes(last)
			n.Add(n, fr.Modulus()).FillBytes(last)
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := s.contribute(1, 1, 0)
			change(&c)
			s.wantRefusals(t, 0, []Contribution{c}, ErrFormat)
		})
	}
}

func TestInvalidPublicKey(t *testing.T) {
	const publicKeyBytes = 1216 // ML-KEM-768 with X25519

	lowOrder := Key{}.Public()
	if len(lowOrder) != publicKeyBytes {
		t.Fatalf("a public key has %d bytes", len(lowOrder))
	}
	clear(lowOrder[publicKeyBytes-32:])
	for _, b := range [][]byte{nil, lowOrder, bytes.Repeat([]byte{0xff}, publicKeyBytes)} {
		if _, err := ParsePublicKey(b); !errors.Is(err, ErrKey) {
			t.Errorf("%.8x: %v", b, err)
		}
	}
}

func TestSealedShare(t *testing.T) {
	s := newStage(2)
	share := numbers(1, 2, 3)
	sealed := must(s.Seal(1, s.keys, share))
	for i, key := range s.secrets {
		if got, err := s.Unseal(1, i, 3, key, sealed); err != nil || !slices.Equal(got, share) {
			t.Errorf("reader %d: %v, %v", i, got, err)
		}
	}
	changed := slices.Clone(sealed)
	changed[len(changed)-tagBytes-1] ^= 1
	failure := func(_ fr.Vector, err error) error { return err }
	for name, err := range map[string]error{
		"not a reader":       failure(s.Unseal(1, 0, 3, NewKey(), sealed)),
		"another aggregator": failure(s.Unseal(2, 0, 3, s.secrets[0], sealed)),
		"another study":      failure(New(abi.Digest{2}, s.Shape).Unseal(1, 0, 3, s.secrets[0], sealed)),
		"changed":            failure(s.Unseal(1, 0, 3, s.secrets[0], changed)),
	} {
		if !errors.Is(err, ErrSealed) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// CIRCL is an independent implementation of HPKE. It calls this KEM X-Wing.
func TestCIRCLOpensAShare(t *testing.T) {
	s := newStage(1)
	sealed := must(s.Seal(0, s.keys[:1], numbers(7, 258)))
	key := must(circl.KEM_XWING.Scheme().UnmarshalBinaryPrivateKey(s.secrets[0][:]))
	suite := circl.NewSuite(circl.KEM_XWING, circl.KDF_HKDF_SHA256, circl.AEAD_AES256GCM)
	opener := must(must(suite.NewReceiver(key, s.shareContext(0))).Setup(sealed[:envelopeBytes]))
	secret := must(opener.Open(sealed[envelopeBytes:wrappedBytes], nil))
	nonce, rest := sealed[wrappedBytes:][:nonceBytes], sealed[wrappedBytes+nonceBytes:]
	got := must(must(cipher.NewGCM(must(aes.NewCipher(secret)))).Open(nil, nonce, rest, nil))
	if want := []byte{31: 7, 62: 1, 63: 2}; !bytes.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
}

// The numbers are those of Python's hashlib.shake_256(b"seed"), cut into 32 bytes, reduced to 254
// bits, and without those above the modulus.
func TestExpand(t *testing.T) {
	v := expand([]byte("seed"), 16)
	const want = "838b149d32a80ceb19b1aa2f9c5269c0c04b011283318b6e48a841144f03ed9"
	if got := v[15].Text(16); got != want {
		t.Errorf("element 15 is %s", got)
	}
}

func FuzzContribution(f *testing.F) {
	s := newStage(3, 3)
	c := s.contribute(1, 0, 1, 0)
	f.Add(c.Commitments, c.Data)
	f.Add(make([]byte, len(c.Commitments)), make([]byte, len(c.Data)))
	f.Add([]byte{}, []byte{})
	a := s.aggregator(0)
	f.Fuzz(func(t *testing.T, commitments, data []byte) {
		list := []Contribution{{c.Contributor, commitments, data}}
		share := s.NewSum()
		checked, added := a.Check(list)[0], a.Add(share, list[0])
		verified := s.VerifyShare(list, 0, share)
		if checked == nil && (added != nil || verified != nil) {
			t.Errorf("an accepted contribution spoils the share: %v, %v", added, verified)
		}
	})
}

func FuzzUnseal(f *testing.F) {
	s := newStage(1)
	share := numbers(1, 2)
	f.Add(must(s.Seal(0, s.keys, share)))
	f.Add(make([]byte, s.SealedBytes(3)))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, sealed []byte) {
		if got, err := s.Unseal(0, 2, 3, s.secrets[2], sealed); err == nil && !slices.Equal(got, share) {
			t.Errorf("got %v", got)
		}
	})
}
