package member

import (
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Each request has an input too many, so each case also shows that its refusal precedes that
// of the inputs.
func TestRequestChoosesProtocol(t *testing.T) {
	w := newBrainWorld(t)
	withoutRow := func(b *blindtest.Brain) { b.Face = nil }
	rowsOnly := w.sealBrain("rows", w.brain, 1000)
	blocksOnly := w.sealBrain("blocks", blindtest.New(t, blindtest.WithBlock(t), withoutRow), 1000)

	for _, c := range []struct {
		blocksOnly bool
		rows       uint32
		long       bool
		want       string
	}{
		{want: "the Brain takes 1 inputs"},
		{rows: 1, want: "the Brain answers no blocks"},
		{long: true, want: "the Brain answers no long blocks"},
		{blocksOnly: true, want: "a block has 1 to 64 rows, not 0"},
		{blocksOnly: true, rows: 1, want: "the Brain takes 1 inputs"},
		{blocksOnly: true, rows: 65, want: "a block has 1 to 64 rows, not 65"},
		{blocksOnly: true, rows: 1, long: true, want: "the Brain answers no long blocks"},
	} {
		s := rowsOnly
		if c.blocksOnly {
			s = blocksOnly
		}

		inputs := slices.Repeat(enclose([]byte("x")), 2)
		_, err := w.run(0, s, &cerberusv1.RunRequest{Inputs: inputs, Rows: c.rows, LongBlock: c.long})
		refusal, ok := errors.AsType[*api.Error](err)
		if !ok || refusal.Message != c.want {
			t.Errorf("%+v: got %v", c, err)
		}
		w.expectLeft(w.members[0], s, alice(), 500)
	}
}

func TestRunNeedsInputsOrARun(t *testing.T) {
	w := newWorld(t, 1)
	_, err := w.members[0].Run(w.as(t.Context(), alice()), &cerberusv1.RunRequest{})
	if reasonOf(err) != api.InvalidArgument {
		t.Errorf("got %v, want invalid_argument", err)
	}
}

// The digests are stored with the counts, so another one would charge a repetition again.
func TestQueryInfo(t *testing.T) {
	for _, c := range []struct {
		question blind.Question
		want     queryInfo
	}{
		{blind.Question{}, queryInfo{count: 1}},
		{blind.Question{Rows: 1}, queryInfo{count: 1, bulk: true}},
		{blind.Question{Rows: 20, Long: true}, queryInfo{count: 20, bulk: true, multipart: true}},
	} {
		req := &cerberusv1.RunRequest{Rows: uint32(c.question.Rows), LongBlock: c.question.Long}
		c.want.digest = c.question.Digest()

		if got := must(parseQuery(req)).info(); got != c.want {
			t.Errorf("%v: got %+v, want %+v", req, got, c.want)
		}
	}
}
