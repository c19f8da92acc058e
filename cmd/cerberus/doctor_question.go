package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// questionTimeout bounds the sample question. A busy node owes up to a minute of proofs.
	questionTimeout = 2 * time.Minute
	// questionKey names the secret key of sample questions, so that the user's own are not touched.
	questionKey = "doctor"
)

// checkQuestion asks the cheapest free Brain a sample question, from encryption to decryption.
func (f *findings) checkQuestion(
	ctx context.Context, g *globals, o *opened, s *cerberusv1.GetStatusResponse,
	brains []*cerberusv1.Brain,
) {
	const check = "question"
	name, found := cheapestBrain(brains)
	if !found {
		f.skip(check, "no Brain is active, free and answered by a task; "+
			"test a sealed model with `cerberus ask`")
		return
	}
	bounded, stop := context.WithTimeout(ctx, questionTimeout)
	defer stop()
	var stall atomic.Value
	text, err := g.askSample(client.WithEvents(bounded, func(e client.Event) {
		if e.Phase == "wait for a machine" {
			stall.Store(e.Detail)
		}
	}), o, s.GetSetup(), name)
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
	ctx context.Context, o *opened, nodes []*cerberusv1.Node, brains []*cerberusv1.Brain,
) {
	needsTasks := func(b *cerberusv1.Brain) bool { return !takesVouchers(b) }
	if slices.ContainsFunc(nodes, (*cerberusv1.Node).GetMiner) ||
		!slices.ContainsFunc(brains, needsTasks) {
		return
	}
	pools, _ := o.Pools(ctx, 0, abi.Address{}) // a node of an earlier release has none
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
				name, least, found = b.GetName(), cost, true
			}
		}
	}
	return name, found
}

// askSample asks a Brain and describes the outcome. The answer is discarded, so the proof is
// verified under the cluster's setup whether the user trusts it or not.
func (g *globals) askSample(
	ctx context.Context, o *opened, setup *cerberusv1.Setup, name string,
) (string, error) {
	home, err := g.homeDir()
	if err != nil {
		return "", err
	}
	store, err := client.NewDirStore(home)
	if err != nil {
		return "", err
	}
	c, err := client.New(client.Config{
		Node: g.node, Store: trialStore{store, client.NewMemStore()}, Sandbox: o.sandbox,
		AllowDevelopmentSetup: true, OnEvent: o.progress.event,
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
	r, err := askActive(ctx, c, name)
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
func askActive(ctx context.Context, c *client.Client, name string) (*client.Result, error) {
	opts := client.OpenOptions{Key: questionKey}
	b, err := c.Open(ctx, name, opts)
	if p, _ := errors.AsType[client.Problem](err); p.Code == client.ProblemBrainChanged {
		b, err = c.Open(ctx, name+"@"+p.Values["new"], opts)
	}
	if err != nil {
		return nil, err
	}
	request, err := b.SampleRequest()
	if err != nil {
		return nil, err
	}
	return b.Ask(ctx, request)
}

// trialStore is the user's store as the sample question sees it. Keys and caches are saved for the
// next run; pins, trust and receipts stay in memory.
type trialStore struct {
	client.Store

	memory client.Store
}

// Read implements client.Store.
func (s trialStore) Read(name string) ([]byte, error) {
	if data, err := s.memory.Read(name); !errors.Is(err, fs.ErrNotExist) {
		return data, err
	}
	return s.Store.Read(name)
}

// Write implements client.Store.
func (s trialStore) Write(name string, data []byte) error {
	return s.target(name).Write(name, data)
}

// Create implements client.Store.
func (s trialStore) Create(name string, data []byte) error {
	return s.target(name).Create(name, data)
}

// Remove implements client.Store.
func (s trialStore) Remove(name string) error { return s.target(name).Remove(name) }

func (s trialStore) target(name string) client.Store {
	switch dir, _, _ := strings.Cut(name, "/"); dir {
	case "keys", "keysets", "keycommitments", "cache":
		return s.Store
	default:
		return s.memory
	}
}
