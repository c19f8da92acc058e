package client_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// These tests of the shuffle and of controls are parts of TestStream.

// answerSlots makes the first member sign answers in which each slot has a chosen number of steps
// as its scores.
func (r *streamRig) answerSlots(t *testing.T, u *buyer, steps func(slot int) int64) {
	t.Helper()
	key, _, err := identity.LoadOrCreateKey(filepath.Join(r.dirs[0], "node.key"), nil)
	if err != nil {
		t.Fatal(err)
	}
	u.around = func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		resp, err := send()
		if err != nil {
			return nil, err
		}
		body, err := io.ReadAll(resp.Body)
		got := new(cerberusv1.RunResponse)
		if err := errors.Join(err, resp.Body.Close(), proto.Unmarshal(body, got)); err != nil {
			return nil, err
		}
		q := blind.Question{
			Module: u.brain.Module(), KeySet: abi.Digest(req.GetKeySet()), Zero: req.GetZero(),
			Inputs: []abi.Digest{abi.Digest(req.GetInputs()[0].GetDigest())}, Rows: int(req.GetRows()),
		}
		if !got.GetPending() {
			got.Answer = plainAnswer(len(got.GetAnswer()), q.Rows, steps)
		}
		signature := key.Sign(q.Statement(abi.Digest(req.GetCall().GetSealDigest()), got.GetAnswer()))
		got.Signature = signature[:]
		body, err = proto.Marshal(got)
		resp.Body = io.NopCloser(bytes.NewReader(body))
		return resp, err
	}
}

// plainAnswer returns an answer whose polynomials c1 are zero, so that any key opens it. Each piece
// has up to 21 numbers of 12 bits, and each row four.
func plainAnswer(size, rows int, steps func(slot int) int64) (answer []byte) {
	var pieces [][]byte
	for first := 0; first < 4*rows; first += 21 {
		n, bits := min(21, 4*rows-first), new(big.Int)
		for i := range n {
			bits.Or(bits, new(big.Int).Lsh(big.NewInt(steps((first+i)/4)), uint(12*i)))
		}
		piece := bits.FillBytes(make([]byte, (12*n+7)/8))
		slices.Reverse(piece)
		pieces, size = append(pieces, piece), size-len(piece)
	}
	for _, piece := range pieces {
		answer = slices.Concat(answer, make([]byte, size/len(pieces)), piece)
	}
	return answer
}

// shuffles has a member answer each slot with its index.
func (r *streamRig) shuffles(t *testing.T) {
	u, table := r.sell(t, 1, "0.01", 1e6), new(tally).stream(t, 128, func(int) float64 { return 0 })
	r.answerSlots(t, u, func(slot int) int64 { return int64(slot) })
	var got []float64
	table.Journal, table.OnAnswers = "run", func(answers []client.RowAnswer) error {
		for _, a := range answers {
			if a.Err != nil {
				return a.Err
			}
			got = append(got, a.Result.Answer.Numbers[0].Value)
		}
		return nil
	}
	if err := u.brain.AskStream(t.Context(), table); err != nil {
		t.Fatal(err)
	}
	if slices.IsSorted(got[:64]) || slices.Equal(got[:64], got[64:]) ||
		len(slices.Compact(slices.Sorted(slices.Values(got)))) != 64 {
		t.Errorf("the rows of two blocks have the slots %.3f", got)
	}
}

// knownRows returns controls with the model's exact scores.
func knownRows(n int) (controls []client.Control) {
	for i := range n {
		x := float64(i+1) / float64(n+1)
		controls = append(controls, client.Control{
			Request: fmt.Appendf(nil, `{"x": %v}`, x), Numbers: map[string]float64{"score": math.Pi * x * x},
		})
	}
	return controls
}

// quotaShrinks lowers the quota to 40 questions after a block of 64 was encrypted. With controls,
// the shorter block needs a new key.
func (r *streamRig) quotaShrinks(t *testing.T) {
	for keys, controls := range map[int][]client.Control{1: nil, 2: knownRows(200)} {
		u, y := r.sell(t, 1, "0.01", 1e6), new(tally)
		u.AllowAnyControls()
		u.beforeCall(func() {
			r.set(t, u.terms.Name, publish.SealTerms{Allow: map[abi.Address]uint64{u.Address(): 40}})
		})
		table := y.stream(t, 64, blockX)
		table.Journal, table.Controls = "run", controls
		err := u.brain.AskStream(t.Context(), table)
		if !errors.Is(err, client.ErrNotAsked) || y.rows+y.controls != 40 || len(u.keySets) != keys ||
			(y.controls > 0) != (controls != nil) {
			t.Errorf("%d rows and %d controls under %d keys; %v", y.rows, y.controls, len(u.keySets), err)
		}
		r.checkBooks(t, u, y.cost, "0.4")
	}
}

// checksControls continues a table with controls, of which the wrong ones have been disclosed in
// another notation. The member then runs a cheaper model.
func (r *streamRig) checksControls(t *testing.T) {
	u, y := r.sell(t, 1, "0.01", 1e6), new(tally)
	table := y.stream(t, 70, blockX)
	table.Journal, table.Controls = "run", knownRows(32)
	if err := u.brain.AskStream(t.Context(), table); !errors.Is(err, client.ErrUsage) {
		t.Errorf("without renewed keys: %v", err)
	}
	u.AllowAnyControls()
	for i := range 32 {
		table.Controls = append(table.Controls, client.Control{
			Request: fmt.Appendf(nil, `{"x": -0.%02d1}`, i), Numbers: map[string]float64{"score": 3},
		})
		if err := u.Disclose([][]byte{fmt.Appendf(nil, `{"x":-%de-3}`, 10*i+1)}); err != nil {
			t.Fatal(err)
		}
	}
	interrupt(t, u.brain, table)
	if err := u.brain.AskStream(t.Context(), table); err != nil || y.rows != 70 || y.controls != 32 {
		t.Fatalf("%d rows and %d controls; %v", y.rows, y.controls, err)
	}
	r.checkBooks(t, u, y.cost, "1.02")

	r.answerSlots(t, u, func(int) int64 { return 0 })
	for range 2 { // The second run fetches the same answer, and sends nothing else.
		clear(u.keySets)
		if err := u.brain.AskStream(t.Context(), table); !errors.Is(err, client.ErrVerification) ||
			!strings.Contains(err.Error(), "controls differ") || y.rows != 70 {
			t.Errorf("%d further rows; %v", y.rows-70, err)
		}
	}
	for _, questions := range u.keySets {
		if len(questions) != 1 || len(u.keySets) != 1 {
			t.Error("further blocks were sent")
		}
	}
	u.around = func(*cerberusv1.RunRequest, sendFunc) (*http.Response, error) {
		return refuseRun(t, api.RepeatLimit)
	}
	if err := u.brain.AskStream(t.Context(), table); !errors.Is(err, client.ErrVerification) {
		t.Errorf("after a refused repetition: %v", err)
	}
	table.Controls = slices.Repeat(knownRows(31), 2)
	if err := u.brain.AskStream(t.Context(), table); !errors.Is(err, client.ErrUsage) {
		t.Errorf("with 31 distinct controls: %v", err)
	}
}

func refuseRun(t *testing.T, reason api.Reason) (*http.Response, error) {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, runProcedure, nil)
	r.Header.Set("Content-Type", "application/proto")
	return refuseAll(reason)(r)
}

// keepsControls has a member shorten a block, lose that session, and then take the whole block.
func (r *streamRig) keepsControls(t *testing.T) {
	u, y := r.sell(t, 1, "0.01", 1e6), new(tally)
	u.AllowAnyControls()
	budget := &takenBudget{limit: 200_000}
	b, err := u.brain.Paying(client.Payment{MaxPrice: "0.01", Budget: budget})
	if err != nil {
		t.Fatal(err)
	}
	var rows []uint32
	u.around = func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		if rows = append(rows, req.GetRows()); len(rows) > 1 {
			return send()
		}
		budget.limit = 1 << 60
		return refuseRun(t, api.UnknownSession)
	}
	table := y.stream(t, 32, blockX)
	table.Controls = knownRows(32)
	if err := b.AskStream(t.Context(), table); err != nil || rows[0] > 20 || y.controls != 32 {
		t.Errorf("the calls %v have checked %d controls; %v", rows, y.controls, err)
	}
}
