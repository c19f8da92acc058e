package quotes_test

import (
	"errors"
	"fmt"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/audit"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/quote/quotetest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// sixteenth is a sixteenth of the range of an answer's error, for scores of 16 bits.
const sixteenth, sixteenthUnits = 0x1p-19, 1 << (forest.Frac - 19)

// A court has a buyer, whose proving key all cases share, and an auditor with an empty home.
type court struct{ buyer, auditor *client.Client }

func TestVerdicts(t *testing.T) {
	slowtest.Heavy(t)
	c := &court{buyer: newClient(t, client.Config{}), auditor: newClient(t, client.Config{})}

	// The module claims an error that would excuse any answer.
	v := newVendor(t, func(b *blindtest.Brain) { b.Manifest.Outputs[0].ErrorPPM = 500_000 })
	cert := c.certifyKeys(t, v, 0, 63)

	t.Run("tolerance", func(t *testing.T) { checkTolerance(t, v, cert, 0, 63) })
	t.Run("record", func(t *testing.T) { checkRecord(t, v, cert) })
	t.Run("parties", func(t *testing.T) { c.checkParties(t, v, cert) })
	t.Run("member", func(t *testing.T) { checkBuyersMember(t, v, cert) })
	t.Run("outputs", c.checkEveryOutput)
	t.Run("thresholds", func(t *testing.T) {
		slowtest.Only(t)
		for _, tree := range v.Trees {
			for branch := range tree.All {
				for _, key := range branch.Set {
					checkTolerance(t, v, c.certifyKeys(t, v, key, key+1), key, key+1)
				}
			}
		}
	})
}

// certify has an author prove a sample of some requests, and the auditor verify that.
func (c *court) certify(
	t *testing.T, author *client.Client, module, model []byte, requests ...[]byte,
) *client.Certificate {
	t.Helper()
	s := client.Selection{TableRows: 100, Sampled: true}
	for i := range requests {
		s.Rows = append(s.Rows, i+1)
	}

	m := must(c.buyer.LoadCommitted(t.Context(), module, author.Address()))
	request, _, err := m.Challenge(t.Context(), s, requests)
	must(0, err)

	file := must(publish.New(author).Prove(t.Context(), request,
		publish.ProveOptions{Module: module, Model: model}))
	return must(c.auditor.VerifyCertificate(t.Context(), file, c.buyer.Address()))
}

func (c *court) certifyKeys(t *testing.T, v *vendor, first, second uint64) *client.Certificate {
	t.Helper()
	author := newClient(t, client.Config{Identity: v.Author})
	return c.certify(t, author, v.brain.Module, v.brain.Model, requestFor(first), requestFor(second))
}

// checkTolerance compares quotes of trees that are shifted by up to 40 sixteenths.
func checkTolerance(t *testing.T, v *vendor, cert *client.Certificate, keys ...uint64) {
	t.Helper()
	for row, key := range keys {
		for _, shift := range append(make([]int64, 40), -40, -30, -25, -20, -10, 10, 20, 25, 30, 40) {
			v.Shift(0, shift*sixteenthUnits)
			q := v.quote(t, key)
			v.Shift(0, -shift*sixteenthUnits)

			compared := must(cert.CompareQuote(t.Context(), row, q))
			o := compared.Outputs[0]
			wrong := math.Abs(o.Quoted-trueScore(key)) > 29*sixteenth
			near := math.Abs(o.Quoted-o.Certified) <= 19*sixteenth
			if o.Match != near || shift == 0 && !o.Match || wrong && o.Match ||
				compared.Tolerance != 19*sixteenth {
				t.Errorf("key %d, shifted by %d: got %+v within %v", key, shift, o, compared.Tolerance)
			}
		}
	}
}

func checkRecord(t *testing.T, v *vendor, cert *client.Certificate) {
	t.Helper()
	dir := t.TempDir()
	judge := func(path string) *audit.Verdict {
		return must(audit.JudgeQuotes(t.Context(), cert, path))
	}

	first := write(dir, "1/a.quote", v.quote(t, 0))
	write(dir, "1/other.quote", v.quote(t, 7))
	if got := judge(dir); got.Matches != 1 || !got.Rows[1].Undecided || got.Unnoticed != 0 {
		t.Errorf("with an erased quote, got %+v", got)
	}
	wantError(t, judge(dir).Err(), "1 of its 2 rows have no quote")
	if got := judge(first); got.Err() != nil || len(got.Rows) != 1 || got.Unnoticed != 0 {
		t.Errorf("for one quote, got %+v", got)
	}

	write(dir, "1/b.quote", v.quote(t, 63))
	got := judge(dir)
	text := strings.Join(got.Lines(), "\n")
	if got.Err() != nil || got.Unnoticed == 0 || !strings.Contains(text, "no import") ||
		!strings.Contains(text, `tolerance at most 3.6e-05 for "score"`) {
		t.Errorf("for an honest record, got %s", text)
	}

	// Honest answers to the same row, whether earlier or later, do not hide a false one.
	v.Shift(0, 40*sixteenthUnits)
	wrong := write(dir, "2/a.quote", v.quote(t, 63))
	v.Shift(0, -40*sixteenthUnits)
	write(dir, "3/a.quote", v.quote(t, 63))

	got = judge(dir)
	if r := got.Rows[1]; r.Match || r.Quote.File != wrong || len(r.Quote.Signers) != 2 {
		t.Errorf("with a false quote, got %+v", r)
	}
	wantError(t, got.Err(), "refutes the signed answers to 1 of")

	// Once it is gone, they do stand in for it. Only an excerpt prevents that.
	must(0, os.Remove(wrong))
	if err := judge(dir).Err(); err != nil {
		t.Errorf("without the false quote, got %v", err)
	}
}

// checkBuyersMember plays a buyer that runs a member, and so can sign any answer. The verdict must
// not clear it.
func checkBuyersMember(t *testing.T, v *vendor, cert *client.Certificate) {
	t.Helper()
	v.Shift(0, 40*sixteenthUnits)
	q := v.quote(t, 0)
	v.Shift(0, -40*sixteenthUnits)
	v.Sign(q, v.Members[1])

	got := must(audit.JudgeQuotes(t.Context(), cert, write(t.TempDir(), "a.quote", q)))
	text := strings.Join(got.Lines(), "\n")
	if got.Err() == nil || !strings.Contains(text, "unless it runs all of those signers") ||
		!slices.Equal(got.Rows[0].Quote.Signers, []abi.Address{v.Members[1].Address()}) {
		t.Errorf("got %s", text)
	}
}

// checkParties compares an honest quote with the certificates of others.
func (c *court) checkParties(t *testing.T, v *vendor, cert *client.Certificate) {
	t.Helper()
	refuse := func(cert *client.Certificate, q *client.Quote) {
		t.Helper()
		_, err := audit.JudgeQuotes(t.Context(), cert, write(t.TempDir(), "a.quote", q))
		wantError(t, err, "has no scored quote")
		if _, err := cert.CompareQuote(t.Context(), 0, q); !errors.Is(err, client.ErrVerification) {
			t.Errorf("got %v, want ErrVerification", err)
		}
	}

	// A member has the model, and could forge a proof together with the buyer.
	member := newClient(t, client.Config{Identity: v.Members[0]})
	refuse(c.certify(t, member, v.brain.Module, v.brain.Model, requestFor(0)), v.quote(t, 0))

	next := newVendor(t)
	next.Author, next.Members = v.Author, v.Members
	refuse(cert, next.quote(t, 0))
	refuse(cert, v.quote(t, 1))
}

// importWithReason returns the files of the example's trees, with a reason.
func importWithReason(t *testing.T) (module, model []byte) {
	t.Helper()
	const example = "../../../../examples/tumour/"
	out := t.TempDir()
	must(importer.Import(t.Context(), spec.Options{
		Model: example + "model.onnx", Data: example + "held-out.csv", Name: "risk", Out: out,
		Agree: spec.DefaultAgree, AnswerBits: 16, Sealed: true, Garbled: true, Adverse: "malignant",
		Reasons: []spec.Reason{{Name: "Size", Columns: []string{"radius"}}},
	}))
	return must(os.ReadFile(filepath.Join(out, "risk.wasm"))),
		must(os.ReadFile(filepath.Join(out, "risk.model")))
}

// checkEveryOutput records the quotes of a node whose trees change.
func (c *court) checkEveryOutput(t *testing.T) {
	slowtest.Only(t)
	ctx, key := t.Context(), quotetest.NewKey(t)
	module, model := importWithReason(t)

	var keyFile string
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Config.Admins = append(o.Config.Admins, key.Address())
		o.Config.SealsOf = []abi.Address{key.Address()}
		keyFile = filepath.Join(o.Config.DataDir, "node.key")
	})
	impostor := quotetest.NewImpostor(must(url.Parse(node.URL)), must(identity.LoadKey(keyFile)),
		must(quotetest.ReadModel(ctx, module, model)))
	t.Cleanup(impostor.Close)

	author := newClient(t, client.Config{Node: node.URL, Identity: key, Transport: impostor})
	must(publish.New(author).PublishSealedBrain(ctx, module, model, publish.SealTerms{}))
	b := must(author.Open(ctx, "risk", client.OpenOptions{Garbled: client.GarbledAlways}))

	request := []byte(`{"features":{"radius":16.41,"texture":29.66,"concavity":0.511}}`)
	cert := c.certify(t, author, module, model, request)
	judge := func(change func(*quotetest.Model)) (*audit.Verdict, string) {
		impostor.Change(change)
		r := must(quotes.NewRecorder(t.TempDir(), time.Now))
		must(0, b.AskStream(ctx, client.Stream{
			Rows:      (&client.Rows{List: []client.Row{{Request: request}}}).All(0),
			OnAnswers: func(answers []client.RowAnswer) error { return answers[0].Err },
			OnQuote: func(_ int, q *client.Quote) error {
				_, err := r.Write(q, module)
				return err
			},
		}))

		v := must(audit.JudgeQuotes(ctx, cert, r.Dir))
		return v, strings.Join(v.Lines(), "\n")
	}

	v, text := judge(func(*quotetest.Model) {})
	if v.Err() != nil || len(v.Warnings()) > 0 || v.Tolerances["malignant"] == 0 ||
		v.Tolerance > 1e-3 {
		t.Errorf("for the committed trees, got %s", text)
	}

	// This change is too small to alter the main reasons, and leaves the score alone.
	v, text = judge(func(m *quotetest.Model) { m.Shift(1, 40*sixteenthUnits) })
	r := v.Rows[0]
	if r.Match || !r.Quote.Outputs[0].Match || !slices.Equal(r.RecordedReasons, r.CertifiedReasons) ||
		!strings.Contains(text, `the reason "Size" is off`) {
		t.Errorf("for a changed reason, got %s", text)
	}

	v, text = judge(func(m *quotetest.Model) {
		m.Shift(1, -40*sixteenthUnits)
		m.DropTree(0)
	})
	if v.Err() == nil || !strings.Contains(text, fmt.Sprint("signer  ", node.Address())) {
		t.Errorf("without a tree, got %s", text)
	}
}
