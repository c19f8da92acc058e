package client_test

import (
	"errors"
	"net/http"
	"slices"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/certificate/certificatetest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// quotesAfterFailover loses the first member's answer, and renews the seal between the two
// signatures of the next.
func (r *streamRig) quotesAfterFailover(t *testing.T) {
	brain := blindtest.New(t, blindtest.WithGarbled(t, 2), certificatetest.WithCommitment(t))
	u := r.sellBrain(t, brain, 4, "0.01", 999)
	b := orPanic(u.openGarbled(t, client.GarbledAlways))
	session := b.NewSession()
	defer session.Close(t.Context())

	var (
		mu     sync.Mutex
		failed abi.Address
	)
	renew := sync.OnceFunc(func() {
		orPanic(publish.New(r.author).SetSeal(t.Context(), u.terms.Name,
			publish.SealTerms{Allow: map[abi.Address]uint64{u.Address(): 1000}}))
	})
	u.around = func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		mu.Lock()
		defer mu.Unlock()

		member := abi.Address(req.GetCall().GetMember())
		if failed.IsZero() || member == failed {
			failed = member
			return nil, errors.New("the member is down")
		}
		if req.GetSignatureOnly() {
			renew()
		}
		return send()
	}

	var quotes []*client.Quote
	table := client.Stream{
		Rows: (&client.Rows{List: []client.Row{{Request: []byte(`{"x":0}`)}}}).All(0), Count: 1,
		Session: session, Failover: true,
		OnAnswers: func(answers []client.RowAnswer) error { return answers[0].Err },
		OnQuote: func(_ int, q *client.Quote) error {
			quotes = append(quotes, q)
			return nil
		},
	}
	if err := b.AskStream(t.Context(), table); err != nil || len(quotes) != 1 {
		t.Fatalf("got %d quotes, and %v", len(quotes), err)
	}

	q := quotes[0]
	signers := orPanic(orPanic(u.OpenQuoted(t.Context(), q)).VerifyQuote(t.Context(), q))
	if len(signers) != 2 || slices.Contains(signers, failed) ||
		q.Signatures[0].Seal == q.Signatures[1].Seal {
		t.Errorf("%s has failed; got the signers %v under %v", failed, signers, q.Signatures)
	}

	table.Session = nil
	wantSealError(t, u.brain.AskStream(t.Context(), table), client.ErrUsage, "GarbledAlways")
	table.Journal = "run"
	wantSealError(t, b.AskStream(t.Context(), table), client.ErrUsage, "excludes a Journal")
}
