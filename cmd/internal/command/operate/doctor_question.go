package operate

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
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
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
// maxPrice.
func (f *findings) checkQuestions(
	ctx context.Context, env *cli.Env, conn *cli.Conn, setup *cerberusv1.Setup,
	brains []*cerberusv1.Brain,
	maxPrice typed.Amount,
) {
	before := len(*f)
	if name, found := cheapestBrain(brains); found {
		f.checkQuestion(ctx, env, conn, setup, name, client.OpenOptions{})
	}

	seals, err := conn.Seals(ctx)
	if !errors.Is(err, client.ErrRefused) {
		f.fail("question", err)
	}

	for _, s := range seals {
		switch price, _ := typed.ParseAmount(s.Price); { // A free seal has none.
		case s.Author != conn.Address() || s.Kind != client.SealBrain:
		case price > maxPrice:
			f.skip("question", fmt.Sprintf("%s has a price; `cerberus doctor --max-price %s` asks it, "+
				"and pays from your own account", s.Name, price))
		default:
			f.checkQuestion(ctx, env, conn, setup, s.Name, client.OpenOptions{
				Author: s.Author, AcceptNew: true, Payment: client.Payment{MaxPrice: s.Price},
			})
		}
	}

	if len(*f) == before {
		f.skip("question", "no Brain is active, free and answered by a task; "+
			"test another author's sealed model with `cerberus ask`")
	}
}

// checkQuestion asks a Brain a sample question, from encryption to decryption.
func (f *findings) checkQuestion(
	ctx context.Context, env *cli.Env, conn *cli.Conn, setup *cerberusv1.Setup, name string,
	opts client.OpenOptions,
) {
	const check = "question"
	bounded, stop := context.WithTimeout(ctx, questionTimeout)
	defer stop()

	var stall atomic.Value
	text, err := askSample(client.WithEvents(bounded, func(e client.Event) {
		if e.Phase == phases.WaitForMachine {
			stall.Store(e.Detail)
		}
	}), env, conn, setup, name, opts)

	refusal, refused := errors.AsType[*client.RPCError](err)
	problem, _ := errors.AsType[client.Problem](err)
	switch {
	case err == nil:
		f.add(check, nil, text)
	case slices.Contains([]string{client.ProblemDeclined, client.ProblemRange, client.ProblemRequest},
		problem.Code):
		if !errors.Is(err, client.ErrNoAnswer) {
			f.skip(check, fmt.Sprintf("%s refuses the sample, so no task ran: %s", name, err))
			break
		}
		// The client runs a task on zeros in place of such a request, and reports its failure first.
		f.add(check, nil, name+" ran a task; it cannot interpret the sample, so there is no answer")

	case problem.Code == client.ProblemSetupChanged, problem.Code == client.ProblemPrice,
		refused && (refusal.Code == connect.CodePermissionDenied || refusal.Reason == "budget_spent"):
		f.skip(check, fmt.Sprintf("you cannot ask %s: %s", name, err))
	case refused && refusal.Reason == "too_few_units":
		f.skip(check, fmt.Sprintf(
			"you cannot pay for %s; an admin can run `cerberus network issue %s %s`",
			name, conn.Address(), opts.Payment.MaxPrice))

	case errors.Is(err, errBlocksOnly),
		bounded.Err() != nil && ctx.Err() == nil && !opts.Author.IsZero():
		f.warn(check, name+" takes too long for a sample question; test it with `cerberus ask`")
	case bounded.Err() != nil && ctx.Err() == nil && stall.Load() != nil:
		f.fail(check, fmt.Errorf("%s has not answered in %s: %s; %s", name, questionTimeout, stall.Load(),
			stallFix))
	case bounded.Err() != nil && ctx.Err() == nil:
		f.fail(check, fmt.Errorf("%s has not answered in %s: `cerberus tasks` shows where the task "+
			"waits, and `cerberus cluster nodes` which nodes mine", name, questionTimeout))
	default:
		f.fail(check, fmt.Errorf("ask %s: %w", name, err))
	}
}

// checkMiners fails if a Brain needs tasks, but neither a node nor an admitted pool runs them.
func (f *findings) checkMiners(
	ctx context.Context, conn *cli.Conn, nodes []*cerberusv1.Node, brains []*cerberusv1.Brain,
) {
	needsTasks := func(b *cerberusv1.Brain) bool { return !billing.TakesVouchers(b) }
	if slices.ContainsFunc(nodes, (*cerberusv1.Node).GetMiner) ||
		!slices.ContainsFunc(brains, needsTasks) {
		return
	}

	pools, _ := conn.Pools(ctx, 0, abi.Address{}) // a node of an earlier release has none
	for _, p := range pools.GetPools() {
		if p.GetMiner() && p.GetBrain() == 0 {
			f.skip("miners", "only pools mine, so questions wait unless `cerberus mine` runs; doctor "+
				"fails once one has waited for a minute")
			return
		}
	}

	f.fail("miners", errors.New("no node or admitted pool runs tasks: add a node with the role "+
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
func askSample(
	ctx context.Context, env *cli.Env, conn *cli.Conn, setup *cerberusv1.Setup, name string,
	opts client.OpenOptions,
) (string, error) {
	// Keys and caches are saved for the next run; pins, trust and receipts stay in memory.
	store := home.Overlay(conn.Store, "keys", "keysets", "keycounts", "keycommitments", "cache")
	c, err := client.New(client.Config{
		Node: env.Node, Store: store, Identity: conn.Key, Sandbox: conn.Sandbox,
		AllowDevelopmentSetup: true, OnEvent: conn.Progress.Event,
	})
	if err != nil {
		return "", err
	}
	defer c.Close()

	trusted := true
	if digest, absent := abi.DigestFromBytes(setup.GetDigest()); absent == nil {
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
