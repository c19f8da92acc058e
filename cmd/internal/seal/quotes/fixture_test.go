package quotes_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/certificate/certificatetest"
	"github.com/cerberus-host/cerberus/internal/seal/quote/quotetest"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newClient(tb testing.TB, config client.Config) *client.Client {
	tb.Helper()
	if config.Node == "" {
		config.Node = "http://127.0.0.1:1"
	}
	config.AllowInsecureParams = true

	c := must(client.New(config))
	tb.Cleanup(c.Close)
	return c
}

// A vendor makes quotes for the trees of blindtest, which have one key of 6 bits.
type vendor struct {
	*quotetest.Vendor

	brain *blindtest.Brain
}

func newVendor(tb testing.TB, changes ...func(*blindtest.Brain)) *vendor {
	tb.Helper()
	changes = append([]func(*blindtest.Brain){blindtest.WithGarbled(tb, 2)}, changes...)
	b := blindtest.New(tb, append(changes, certificatetest.WithCommitment(tb))...)

	model := must(quotetest.ReadModel(tb.Context(), b.Module, b.Model))
	return &vendor{quotetest.NewVendor(tb, model, abi.SumDigest(b.Module)), b}
}

func requestFor(key uint64) []byte { return fmt.Appendf(nil, `{"x":%v}`, float64(key)*0x1p-32) }

// quote returns the quote that a server would record for a key.
func (v *vendor) quote(tb testing.TB, key uint64) *client.Quote {
	tb.Helper()
	q := v.Quote(tb, []uint64{key})
	q.Request = requestFor(key)

	score := must(q.Open(v.Face, v.Shape)).Outputs[0]
	q.Result.Scores = map[string]float64{"score": score}
	q.Result.Label = "no"
	if score > 0 {
		q.Result.Label = "yes"
	}
	return q
}

func (v *vendor) model(tb testing.TB, c *client.Client) *client.CommittedModel {
	tb.Helper()
	return must(c.LoadCommitted(tb.Context(), v.brain.Module, v.Author.Address()))
}

// write stores a quote at a path below a directory, and returns its file.
func write(dir, name string, q *client.Quote) string {
	file := filepath.Join(dir, name)
	must(0, os.MkdirAll(filepath.Dir(file), 0o700))
	must(0, os.WriteFile(file, append(must(q.Header()), q.Answer...), 0o600))
	return file
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}
