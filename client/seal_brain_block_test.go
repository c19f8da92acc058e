package client_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// blockX is the input of a row. The module refuses that of row 5.
func blockX(row int) float64 {
	if row == 5 {
		return 2
	}
	return float64(row%50)/50 - 0.3
}

func blockTable(t *testing.T, b *client.Brain, rows int, x func(row int) float64) *client.Rows {
	t.Helper()
	text := "x\n"
	for row := range rows {
		text += fmt.Sprintln(x(row))
	}
	table, err := b.ReadRows(strings.NewReader(text), client.RowOptions{Together: true})
	if err != nil {
		t.Fatal(err)
	}
	return table
}

// askBlocks asks about a table until an error ends it, and checks each answer. It returns the
// results so far, and the rows of each call for an answer: 0 stands for a single question.
func askBlocks(
	ctx context.Context, t *testing.T, u *user, b *client.Brain, rows int,
) (results []*client.Result, calls []uint32, err error) {
	t.Helper()
	before := u.wire.before
	defer func() { u.wire.before = before }()
	u.wire.before = func(procedure string) {
		req, body := new(cerberusv1.RunRequest), u.wire.bodies[len(u.wire.bodies)-1]
		if procedure == runProcedure && proto.Unmarshal(body, req) == nil && !req.GetSignatureOnly() {
			calls = append(calls, req.GetRows())
		}
		if before != nil {
			before(procedure)
		}
	}
	table := blockTable(t, b, rows, blockX)
	for row := range rows {
		got, err := b.AskRow(ctx, table, row)
		if err != nil && (row != 5 || !errors.Is(err, client.ErrNoAnswer)) {
			return results, calls, err
		}
		if results = append(results, got); row == 5 {
			continue
		}
		score, _ := got.Answer.Get("score")
		if want := math.Pi * blockX(row) * blockX(row); math.Abs(score-want) > got.Precision.Scores ||
			got.Precision.Scores > 0.01 || got.Attestation.Members != 2 {
			t.Errorf("row %d: got %v, want %v; %+v", row, score, want, got)
		}
	}
	return results, calls, nil
}

// sealBlocks seals a Brain with blocks, and opens it for a new user with that quota.
func (r *sealedRig) sealBlocks(
	t *testing.T, terms publish.SealTerms, quota uint64, changes ...func(*blindtest.Brain),
) (*user, *client.Brain) {
	t.Helper()
	u := r.asker(t)
	terms.Members, terms.Allow = r.members, map[abi.Address]uint64{u.Address(): quota}
	r.seal(t, r.author, blindtest.New(t, slices.Insert(changes, 0, blindtest.WithBlock(t))...), terms)
	return u, u.open(t, terms.Name)
}

func (r *sealedRig) answersBlocks(t *testing.T) {
	u, b := r.sealBlocks(t, publish.SealTerms{Name: "blocks"}, 1000)
	for rows, want := range map[int][]uint32{
		1: {0}, 7: make([]uint32, 7), 16: {16}, 64: {64}, 65: {49, 16}, 150: {64, 64, 22},
	} {
		_, calls, err := askBlocks(t.Context(), t, u, b, rows)
		if err != nil || !slices.Equal(calls, want) {
			t.Errorf("%d rows take the calls %v, want %v; %v", rows, calls, want, err)
		}
	}
	// Members of an earlier release get single questions.
	u.wire.after[cerberusv1connect.MemberServiceGetQuotaProcedure] = changeAnswer(t,
		new(cerberusv1.GetQuotaResponse), func(resp *cerberusv1.GetQuotaResponse) { resp.Blocks = false })
	if _, calls, err := askBlocks(t.Context(), t, u, b, 16); err != nil || len(calls) != 16 {
		t.Errorf("old members get the calls %v; %v", calls, err)
	}
	only := func(b *blindtest.Brain) { b.Face = nil }
	u, b = r.sealBlocks(t, publish.SealTerms{Name: "only"}, 100, only)
	_, calls, err := askBlocks(t.Context(), t, u, b, 1)
	if err != nil || !slices.Equal(calls, []uint32{1}) {
		t.Errorf("without a Plan for one row, the calls are %v; %v", calls, err)
	}
	// Each member has 65 questions. The last one of the first must not shorten later blocks.
	u, b = r.sealBlocks(t, publish.SealTerms{Name: "odd"}, 130, only)
	_, calls, err = askBlocks(t.Context(), t, u, b, 130)
	if err != nil || !slices.Equal(calls, []uint32{64, 1, 64, 1}) {
		t.Errorf("after a short block, the calls are %v; %v", calls, err)
	}
}

// quotaEndsInBlocks gives each member a share of 35 questions. All 70 are answered.
func (r *sealedRig) quotaEndsInBlocks(t *testing.T) {
	u, b := r.sealBlocks(t, publish.SealTerms{Name: "ends"}, 70)
	results, calls, err := askBlocks(t.Context(), t, u, b, 76)
	if len(results) != 70 || !errors.Is(err, client.ErrNotAsked) || calls[0] != 35 {
		t.Errorf("%d rows were answered in the calls %v; %v", len(results), calls, err)
	}
}

// blocksKeepTheirAnswers cancels a table at its second block.
func (r *sealedRig) blocksKeepTheirAnswers(t *testing.T) {
	u, b := r.sealBlocks(t, publish.SealTerms{Name: "canceled"}, 1000)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	runs := 0
	u.wire.before = func(procedure string) {
		if runs += count(procedure == runProcedure); runs == 3 {
			cancel()
		}
	}
	if results, _, err := askBlocks(ctx, t, u, b, 100); len(results) != 64 ||
		!errors.Is(err, context.Canceled) {
		t.Errorf("%d rows were answered; %v", len(results), err)
	}
}

// blocksLookAlike compares the calls for valid, refused and extreme rows.
func (r *sealedRig) blocksLookAlike(t *testing.T) {
	u, b := r.sealBlocks(t, publish.SealTerms{Name: "alike"}, 1000)
	u.KeepKeys(true) // The fourth table would use up a key, whatever its rows.
	trail := func(x func(int) float64) (times []string) {
		table, began := blockTable(t, b, 80, x), u.ticks.reach(0)
		u.wire.before = func(string) { times = append(times, fmt.Sprint(u.ticks.reach(0)-began)) }
		calls := u.trailOf(func() {
			for row := range table.List {
				_, _ = b.AskRow(t.Context(), table, row)
			}
		})
		return append(calls, times...)
	}
	trail(blockX) // it sends the keys
	want := trail(func(int) float64 { return 0 })
	for _, x := range []func(int) float64{blockX, func(int) float64 { return 1e300 }} {
		if got := trail(x); !slices.Equal(got, want) {
			t.Errorf("the calls differ:\n%q\n%q", got, want)
		}
	}
}

// blocksHaveThePriceOfRows runs after hasPrice. At a price of 1 the default credit covers 16 rows.
func (r *sealedRig) blocksHaveThePriceOfRows(t *testing.T) {
	for i, price := range []string{"1", "0.125"} {
		u, b := r.sealBlocks(t, publish.SealTerms{
			Name: fmt.Sprint("priced", i), Brain: abi.BrainID(8 + i), Price: price,
		}, 1000)
		payer, total := u.Address(), []string{"48", "6"}[i]
		_, err := admin.New(r.author).IssueUnits(t.Context(),
			&cerberusv1.IssueUnitsRequest{To: payer[:], Amount: total})
		if err == nil {
			b, err = b.Paying(client.Payment{MaxPrice: price, MaxTotal: total})
		}
		if err != nil {
			t.Fatal(err)
		}
		results, calls, err := askBlocks(t.Context(), t, u, b, 48)
		if want := [][]uint32{{16, 16, 16}, {48}}[i]; err != nil || !slices.Equal(calls, want) {
			t.Fatalf("at a price of %s the calls are %v, want %v; %v", price, calls, want, err)
		}
		if results[0].Price != price || results[47].Price != price {
			t.Errorf("rows cost %s and %s, want %s", results[0].Price, results[47].Price, price)
		}
	}
}

// refuseBlocks has the members refuse the blocks for which refuse returns a reason.
func refuseBlocks(u *user, refuse func(*cerberusv1.RunRequest) api.Reason) {
	u.wire.refuse = func(procedure string, body []byte) api.Reason {
		req := new(cerberusv1.RunRequest)
		if procedure != runProcedure || proto.Unmarshal(body, req) != nil || req.GetSignatureOnly() {
			return ""
		}
		return refuse(req)
	}
}

// blockNeedsItsSigner has the first of two members fail. The other one could answer, but no member
// could sign that.
func (r *sealedRig) blockNeedsItsSigner(t *testing.T) {
	u, b := r.sealBlocks(t, publish.SealTerms{Name: "unsigned"}, 1000)
	refuseBlocks(u, func(*cerberusv1.RunRequest) api.Reason { return api.SealedBrainFailed })
	_, calls, err := askBlocks(t.Context(), t, u, b, 64)
	if len(calls) != 1 || !errors.Is(err, client.ErrNotAsked) ||
		!strings.Contains(err.Error(), "--together=false") {
		t.Errorf("the calls are %v; %v", calls, err)
	}
}

// memberShortensBlocks has members that accept the voucher for a whole block, and then claim to
// have quota for 16 rows only.
func (r *sealedRig) memberShortensBlocks(t *testing.T) {
	u, b := r.sealBlocks(t, publish.SealTerms{Name: "short", Brain: 11, Price: "0.01"}, 10000)
	payer, budget, lied := u.Address(), &takenBudget{limit: 1 << 60}, false
	_, err := admin.New(r.author).IssueUnits(t.Context(),
		&cerberusv1.IssueUnitsRequest{To: payer[:], Amount: "99"})
	if err == nil {
		b, err = b.Paying(client.Payment{MaxPrice: "0.01", Budget: budget})
	}
	if err != nil {
		t.Fatal(err)
	}
	refuseBlocks(u, func(req *cerberusv1.RunRequest) api.Reason {
		if lied = req.GetRows() > 16; lied {
			return api.QuotaUsedUp
		}
		return ""
	})
	u.wire.after[cerberusv1connect.MemberServiceGetQuotaProcedure] = changeAnswer(t,
		new(cerberusv1.GetQuotaResponse), func(resp *cerberusv1.GetQuotaResponse) {
			if lied {
				resp.QuestionsLeft = 16
			}
		})
	results, _, err := askBlocks(t.Context(), t, u, b, 200)
	if len(results) != 48 || err == nil || !strings.Contains(err.Error(), "did not answer") {
		t.Errorf("%d rows were answered for %s units; %v", len(results), budget.taken, err)
	}
}
