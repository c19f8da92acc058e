package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/home"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// questionTimeout bounds the sample question. A busy node owes up to a minute of proofs.
	questionTimeout = 2 * time.Minute
	// questionKey names the secret key of sample questions, so that the user's own are not touched.
	questionKey = "doctor"
)

var errBlocksOnly = errors.New("the model answers only whole blocks")

// checkQuestions asks the cheapest free Brain, and each sealed Brain of the user that costs at most
// [Config.MaxPrice].
func (e *examination) checkQuestions(ctx context.Context, brains []*cerberusv1.Brain) {
	before := len(e.Findings)
	if name, found := cheapestBrain(brains); found {
		e.checkQuestion(ctx, name, client.OpenOptions{})
	}

	seals, err := e.conn.Seals(ctx)
	if !errors.Is(err, client.ErrRefused) {
		e.fail("question", err)
	}

	for _, s := range seals {
		price, _ := typed.ParseAmount(s.Price) // A free seal has none.
		switch {
		case s.Author != e.conn.Address() || s.Kind != client.SealBrain:
		case price > e.config.MaxPrice:
			e.skip("question", fmt.Sprintf("%s has a price; `cerberus doctor --max-price %s` asks it, "+
				"and pays from your own account", s.Name, price))
		default:
			e.checkQuestion(ctx, s.Name, client.OpenOptions{
				Author: s.Author, AcceptNew: true, Payment: client.Payment{MaxPrice: s.Price},
			})
		}
	}

	if len(e.Findings) == before {
		e.skip("question", "no Brain is active, free and answered by a task; "+
			"test another author's sealed model with `cerberus ask`")
	}
}

// checkQuestion asks a Brain a sample question, from encryption to decryption.
func (e *examination) checkQuestion(ctx context.Context, name string, opts client.OpenOptions) {
	const check = "question"
	bounded, stop := context.WithTimeout(ctx, questionTimeout)
	defer stop()

	var stall atomic.Value
	watched := client.WithEvents(bounded, func(event client.Event) {
		if event.Phase == phases.WaitForMachine {
			stall.Store(event.Detail)
		}
	})

	text, err := e.askSample(watched, name, opts)
	timedOut := bounded.Err() != nil && ctx.Err() == nil

	refusal, refused := errors.AsType[*client.RPCError](err)
	problem, _ := errors.AsType[client.Problem](err)
	switch {
	case err == nil:
		e.add(check, nil, text)
	case slices.Contains([]string{client.ProblemDeclined, client.ProblemRange, client.ProblemRequest},
		problem.Code):
		if !errors.Is(err, client.ErrNoAnswer) {
			e.skip(check, fmt.Sprintf("%s refuses the sample, so no task ran: %s", name, err))
			break
		}
		// The client runs a task on zeros in place of such a request, and reports its failure first.
		e.add(check, nil, name+" ran a task; it cannot interpret the sample, so there is no answer")

	case problem.Code == client.ProblemSetupChanged, problem.Code == client.ProblemPrice,
		refused && (refusal.Code == connect.CodePermissionDenied || refusal.Reason == "budget_spent"):
		e.skip(check, fmt.Sprintf("you cannot ask %s: %s", name, err))
	case refused && refusal.Reason == "too_few_units":
		e.skip(check, fmt.Sprintf(
			"you cannot pay for %s; an admin can run `cerberus network issue %s %s`",
			name, e.conn.Address(), opts.Payment.MaxPrice))

	case errors.Is(err, errBlocksOnly), timedOut && !opts.Author.IsZero():
		e.warn(check, name+" takes too long for a sample question; test it with `cerberus ask`")
	case timedOut && stall.Load() != nil:
		e.fail(check, fmt.Errorf("%s has not answered in %s: %s; %s",
			name, questionTimeout, stall.Load(), stallFix))
	case timedOut:
		e.fail(check, fmt.Errorf("%s has not answered in %s: `cerberus tasks` shows where the task "+
			"waits, and `cerberus cluster nodes` which nodes mine", name, questionTimeout))
	default:
		e.fail(check, fmt.Errorf("ask %s: %w", name, err))
	}
}

// checkMiners fails if a Brain needs tasks, but neither a node nor an admitted pool runs them.
func (e *examination) checkMiners(
	ctx context.Context, nodes []*cerberusv1.Node, brains []*cerberusv1.Brain,
) {
	needsTasks := func(b *cerberusv1.Brain) bool { return !billing.TakesVouchers(b) }
	if slices.ContainsFunc(nodes, (*cerberusv1.Node).GetMiner) ||
		!slices.ContainsFunc(brains, needsTasks) {
		return
	}

	pools, err := admin.New(e.conn.Client).Pools(ctx, 0, abi.Address{})
	if err != nil {
		e.fail("miners", err)
		return
	}
	for _, p := range pools.GetPools() {
		if p.GetMiner() && p.GetBrain() == 0 {
			e.skip("miners", "only pools mine, so questions wait unless `cerberus mine` runs; doctor "+
				"fails once one has waited for a minute")
			return
		}
	}

	e.fail("miners", errors.New("no node or admitted pool runs tasks: add a node with the role "+
		"miner, or run `cerberus pool add` and `cerberus mine`"))
}

// cheapestBrain returns the free Brain with the smallest ciphertexts, and of those the one with
// the smallest module and model. Language Brains have no parameter set and are left out, as are
// Brains that bootstrap, which take minutes.
func cheapestBrain(brains []*cerberusv1.Brain) (name string, found bool) {
	var least []int64
	for _, b := range brains {
		for _, v := range b.GetVersions() {
			params, err := fhe.ParamsByName(v.GetParams())
			if err != nil || !params.Secure() || params.Bootstraps() || b.GetPrice() != "" ||
				v.GetState() != cerberusv1.ModuleState_MODULE_STATE_ACTIVE {
				continue
			}

			cost := []int64{int64(params.N() * params.QCount()), v.GetModuleBytes() + v.GetModelBytes()}
			if !found || slices.Compare(cost, least) < 0 {
				name = b.GetName()
				least = cost
				found = true
			}
		}
	}
	return name, found
}

// askSample asks a Brain and describes the outcome. The answer is discarded, so the proof is
// verified under the cluster's setup whether the user trusts it or not.
func (e *examination) askSample(
	ctx context.Context, name string, opts client.OpenOptions,
) (string, error) {
	// Keys and caches are saved for the next run; pins, trust and receipts stay in memory.
	store := home.Overlay(e.conn.Store, "keys", "keysets", "keycounts", "keycommitments", "cache")
	c, err := client.New(client.Config{
		Node: e.via.URL, Store: store, Identity: e.conn.Key, Sandbox: e.conn.Sandbox,
		AllowDevelopmentSetup: true, OnEvent: e.conn.OnEvent,
	})
	if err != nil {
		return "", err
	}
	defer c.Close()

	trusted := true
	if digest, absent := abi.DigestFromBytes(e.via.Status.GetSetup().GetDigest()); absent == nil {
		trusted, err = c.TrustsSetup(digest)
		if err := cmp.Or(err, c.TrustSetupDigest(digest)); err != nil {
			return "", err
		}
	}

	r, err := askActive(ctx, c, name, opts)
	if err != nil {
		return "", err
	}

	text := fmt.Sprintf("%s answered in %.1f s, attestation: %s", name, r.Timings.Total/1000,
		r.Attestation.State)
	if !trusted && r.Attestation.State == client.AttestationVerified {
		text += ", under a setup that you do not trust (`cerberus setup trust`)"
	}
	return text, nil
}

// askActive asks the active version of a Brain, even if the user has pinned another.
func askActive(
	ctx context.Context, c *client.Client, name string, opts client.OpenOptions,
) (*client.Result, error) {
	// If the Brain cannot be described, Open has the error.
	if d, err := c.Describe(ctx, name); err == nil {
		name = gateway.ActiveRef(name, d)
	}

	opts.Key = questionKey
	b, err := c.Open(ctx, name, opts)
	if p, _ := errors.AsType[client.Problem](err); p.Code == client.ProblemBrainChanged {
		b, err = c.Open(ctx, name+"@"+p.Values["new"], opts)
	}
	if err != nil {
		return nil, err
	}

	if b.QuestionsMin() > 1 {
		return nil, errBlocksOnly
	}

	request, err := b.SampleRequest()
	if err != nil {
		return nil, err
	}
	return b.Ask(ctx, request)
}
