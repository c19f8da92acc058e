package quotes_test

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
	"github.com/cerberus-host/cerberus/internal/seal/quote/quotetest"
)

// trueScore returns the exact score of the committed trees.
func trueScore(key uint64) float64 {
	return math.Ldexp(float64(forest.Score(blindtest.Forest().Trees, []uint64{key}, 0)), -forest.Frac)
}

// TestForgedQuotes plays a buyer that wants to frame an honest vendor.
func TestForgedQuotes(t *testing.T) {
	v, c := newVendor(t), newClient(t, client.Config{})
	m := v.model(t, c)

	signers := must(m.VerifyQuote(t.Context(), v.quote(t, 40)))
	if !slices.Equal(signers, []abi.Address{v.Members[0].Address(), v.Members[1].Address()}) {
		t.Errorf("got the signers %v", signers)
	}

	// These are the vendor with the buyer's own seal, and with that of another version.
	stranger, otherVersion := *v.Vendor, *v.Vendor
	stranger.Author = quotetest.NewKey(t)
	stranger.Members = []*identity.Key{quotetest.NewKey(t)}
	otherVersion.Module[0] ^= 1

	damaged, refused := quote.Result{Status: quote.Damaged}, quote.Result{Status: quote.Refused}
	outsider := stranger.Members[0]

	const unsigned, otherSeal = "no member of the seal has signed", "another author or module"
	for name, tt := range map[string]struct {
		forge func(q *client.Quote)
		want  string
	}{
		"request": {func(q *client.Quote) { q.Request = requestFor(41) }, "not the row"},
		"invalid": {func(q *client.Quote) { q.Request = []byte(`{"y":1}`) }, "its request"},
		"row":     {func(q *client.Quote) { q.Request, q.Keys[0] = requestFor(41), 41 }, unsigned},
		"wide":    {func(q *client.Quote) { q.Keys[0] += 64 }, "too wide"},
		"columns": {func(q *client.Quote) { q.Keys = append(q.Keys, 0) }, "2 keys"},
		"seed":    {func(q *client.Quote) { q.Seed[0] ^= 1 }, unsigned},
		"answer":  {func(q *client.Quote) { q.Answer[len(q.Answer)-1] ^= 1 }, unsigned},
		"cut":     {func(q *client.Quote) { q.Answer = q.Answer[:100] }, "the file was cut"},
		"score":   {func(q *client.Quote) { q.Result.Scores["score"] += 1e-9 }, "its result"},
		"label":   {func(q *client.Quote) { q.Result.Label = "maybe" }, "its result"},
		"reasons": {func(q *client.Quote) { q.Result.Reasons = []string{"Age"} }, "its result"},
		"damage":  {func(q *client.Quote) { q.Result = damaged }, "its result"},
		"refusal": {func(q *client.Quote) { q.Result = refused }, "its result"},

		"no signer":     {func(q *client.Quote) { q.Signatures = nil }, "no signature"},
		"short":         {func(q *client.Quote) { q.Signatures[1].Value = []byte{1} }, "wrong length"},
		"twice":         {func(q *client.Quote) { q.Signatures[1] = q.Signatures[0] }, "twice"},
		"stranger":      {func(q *client.Quote) { v.Sign(q, outsider) }, unsigned},
		"second":        {func(q *client.Quote) { v.Sign(q, v.Members[0], outsider) }, unsigned},
		"own seal":      {func(q *client.Quote) { stranger.Sign(q, stranger.Members...) }, otherSeal},
		"other version": {func(q *client.Quote) { otherVersion.Sign(q, v.Members...) }, otherSeal},
		"edited seal": {func(q *client.Quote) {
			own, vendors := stranger.Author.Address(), v.Author.Address()
			text := strings.Replace(stranger.Seal(), fmt.Sprintf("%x", own[:]),
				fmt.Sprintf("%x", vendors[:]), 1)
			question := v.Face.Hide(q.Keys, q.Seed).Question()
			value := quotetest.Sign(outsider, abi.SumDigest([]byte(text)), question, q.Answer)
			q.Signatures = []quote.Signature{{Seal: text, Value: value}}
		}, "not signed by its author"},
		"own author": {func(q *client.Quote) {
			q.Author = stranger.Author.Address()
			stranger.Sign(q, stranger.Members...)
		}, "is for the module"},
	} {
		t.Run(name, func(t *testing.T) {
			q := v.quote(t, 40)
			tt.forge(q)

			_, err := m.VerifyQuote(t.Context(), q)
			wantError(t, err, tt.want)
			if !errors.Is(err, client.ErrVerification) {
				t.Errorf("got %v, want ErrVerification", err)
			}
		})
	}
}

// FuzzSignedAnswer has the members sign changed answers, which must open or be refused.
func FuzzSignedAnswer(f *testing.F) {
	v := newVendor(f)
	for at := uint(0); at < uint(v.Face.AnswerBytes()); at += 397 {
		f.Add([]byte{0xff}, at, at%2 == 0)
	}

	f.Fuzz(func(t *testing.T, patch []byte, at uint, cut bool) {
		q := v.Quote(t, []uint64{40})
		at %= uint(len(q.Answer))
		copy(q.Answer[at:], patch)
		if cut {
			q.Answer = q.Answer[:at]
		}
		v.Sign(q, v.Members...)

		if _, err := q.Open(v.Face, v.Shape); err != nil && !errors.Is(err, quote.ErrInvalid) ||
			err == nil && cut {
			t.Errorf("got %v for an answer of %d bytes", err, len(q.Answer))
		}
	})
}

func TestStoredSample(t *testing.T) {
	const dir = "testdata/1"
	if goldentest.Missing(dir) {
		v := newVendor(t)
		q := v.quote(t, 40)
		q.Time = time.Date(2027, 1, 5, 12, 0, 0, 0, time.UTC)
		q.Call = "call-1"
		q.Identifiers = map[string]string{"loan_id": "L-17"}

		r := must(quotes.NewRecorder(dir, func() time.Time { return q.Time }))
		name := must(r.Write(q, v.brain.Module))
		must(0, os.Rename(dir+"/"+name, dir+"/2027-01-05/sample.quote"))
	}

	file := dir + "/2027-01-05/sample.quote"
	q := must(quotes.Read(file))
	m := must(quotes.OpenModel(t.Context(), newClient(t, client.Config{}), file, q))
	signers := must(m.VerifyQuote(t.Context(), q))
	if len(signers) != 2 || q.Identifiers["loan_id"] != "L-17" || q.Call != "call-1" ||
		math.Abs(q.Result.Scores["score"]-trueScore(40)) > 1e-4 {
		t.Errorf("got %+v with the signers %v", q.Context, signers)
	}
}
