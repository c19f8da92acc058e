package main

import (
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	unit = 1_000_000
	// clientUnits is what a client begins with: enough for some licences. bond stands behind each
	// node, and covers a few runs.
	clientUnits = 300_000 * unit
	bond        = 1000 * unit
	// runPrice is what a run costs at first, priceMax what it costs at most.
	runPrice = 5 * unit
	priceMax = 2 * runPrice
	// queueMS is how long a task may wait for a node.
	queueMS = 8000
	// tradePause is the longest time between two things that a client does with units.
	tradePause = time.Second
)

// client returns the address of the i-th client that submits tasks.
func (r *run) client(i int) abi.Address { return r.meet("client " + string(rune('a'+i))).Address }

func (r *run) signing() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.signs
}

// openBooks gives the cluster units, and lets people do with them what they may.
func (r *run) openBooks() {
	var terms ledger.Terms
	for _, p := range ledger.Presets() {
		if p.Name == "community" {
			terms = p.Terms
		}
	}
	if !r.registerLanguage() || !must(r, admin, &raftlogv1.SetNetwork{Terms: &raftlogv1.Terms{
		PaidOn: raftlogv1.PaidOn(terms.PaidOn), MinerShare: terms.Miner,
		ValidatorShare: terms.Validators, OwnerShare: terms.Owner, FundShare: terms.Fund,
		BondPrices: terms.BondPrices, Licences: terms.Licences, Transfers: terms.Transfers,
	}}) {
		return
	}
	for i := range taskClients {
		if !r.issue(r.client(i), clientUnits) {
			return
		}
	}
	if !must(r, admin, priceOf(1, runPrice)) ||
		!must(r, admin, priceOf(languageBrain, blockPrice)) {
		return
	}
	close(r.trades)
	r.work.Go(r.backNodes)
	r.work.Go(r.holdExams)
	if r.plan.hasPools() {
		r.work.Go(r.openPools)
	} else {
		r.work.Go(r.publishSeals)
		r.work.Go(func() { r.runStudies(false) })
		r.work.Go(func() { r.runStudies(true) })
	}
	for i := range taskClients {
		r.work.Go(func() { r.trade(i) })
	}
}

func (r *run) issue(to abi.Address, amount uint64) bool {
	return must(r, admin, &raftlogv1.IssueUnits{To: to[:], Amount: amount, Note: "to begin with"})
}

func priceOf(brain uint32, amount uint64) *raftlogv1.Act {
	return &raftlogv1.Act{What: &raftlogv1.Act_SetPrice{
		SetPrice: &raftlogv1.SetPrice{Brain: brain, Price: amount},
	}}
}

// backNodes puts up a bond for every node that has none, also for those that come later.
func (r *run) backNodes() {
	issued := map[abi.Address]bool{}
	for retry.Sleep(r.ctx, tradePause/2) == nil && r.busy.Err() == nil {
		for _, m := range r.present() {
			who, missing := m.at.Address, false
			if l := r.any(); l != nil {
				_ = l.node.ReadStale(func(v *state.View) error {
					n, member := v.Node(who)
					missing = member && !n.Address.IsZero() && v.Purse(who).Bonded == 0
					return nil
				})
			}
			if !missing {
				continue
			}
			if !issued[who] && !r.issue(who, bond) {
				return
			}
			issued[who] = true
			// It may have been removed by now.
			_, _ = ask(r.ctx, r, nil, who, &raftlogv1.Act{What: &raftlogv1.Act_SetBond{
				SetBond: &raftlogv1.SetBond{Node: who[:], Amount: bond},
			}})
		}
	}
}

// trade has a client do all kinds of things with its units until there is to be no new work. Some
// of it is refused: a client may have too few, or nothing to undo.
func (r *run) trade(client int) {
	self, other := r.client(client), r.client((client+1)%taskClients)
	for retry.Sleep(r.busy, r.rand.Between(0, tradePause)) == nil {
		var act *raftlogv1.Act
		done, signer := "units sent", self
		switch r.rand.IntN(9) {
		case 0, 1:
			act = &raftlogv1.Act{What: &raftlogv1.Act_Send{Send: &raftlogv1.Send{
				To: other[:], Amount: 1 + uint64(r.rand.IntN(clientUnits/2)), Note: "here you are",
			}}}
		case 2:
			done = "licences minted"
			act = &raftlogv1.Act{What: &raftlogv1.Act_MintBrain{MintBrain: &raftlogv1.MintBrain{
				Route:   raftlogv1.MintRoute(1 + r.rand.IntN(2)),
				MaxCost: ledger.StakePrice,
			}}}
		case 3:
			done = "licences handed on"
			act = &raftlogv1.Act{What: &raftlogv1.Act_TransferBrain{
				TransferBrain: &raftlogv1.TransferBrain{Brain: 2 + uint32(r.rand.IntN(4)), To: other[:]},
			}}
		case 4:
			done = "allowances"
			act = &raftlogv1.Act{What: &raftlogv1.Act_Allow{Allow: &raftlogv1.Allow{
				Spender: other[:], Monthly: 3 * priceMax, MaxPrice: priceMax,
				Until: uint64(r.story.began.Add(time.Hour).Unix()),
			}}}
		case 5:
			done, signer = "prices", admin
			act = priceOf(1, runPrice+100*uint64(r.rand.IntN((priceMax-runPrice)/100)))
		case 6, 7:
			r.redeem(self, other)
			continue
		default:
			r.correct()
			continue
		}
		if resp, ok := ask(r.ctx, r, nil, signer, act); ok && resp.Code == state.CodeOK {
			r.count(done)
		}
	}
}

// correct has an admin take back what a miner got, if anybody got something lately.
func (r *run) correct() {
	l := r.any()
	if l == nil {
		return
	}
	var m *raftlogv1.CorrectUnits
	_ = l.node.ReadStale(func(v *state.View) error {
		for i, e := range v.OpenReceipts() {
			if e.ToMiner > 0 {
				m = &raftlogv1.CorrectUnits{
					Receipt: uint64(i), To: e.People.Payer[:], Note: "it was wrong",
					Takings: []*raftlogv1.Taking{{From: e.People.Payee[:], Amount: e.ToMiner}},
				}
			}
		}
		return nil
	})
	if m == nil {
		return
	}
	if resp, ok := ask(r.ctx, r, nil, admin, m); ok && resp.Code == state.CodeOK {
		r.count("payments undone")
	}
}

// order gives a task the price that its client has seen, once runs have one. Every other time
// somebody else is to pay.
func (r *run) order(client int, m *raftlogv1.SubmitTask) {
	select {
	case <-r.trades:
	default:
		return
	}
	m.MaxPrice = priceMax
	m.Attestation = raftlogv1.AttestationPolicy_ATTESTATION_POLICY_PROOF
	if r.plan.reruns(abi.TaskID(m.GetTaskId())) {
		m.Attestation = raftlogv1.AttestationPolicy_ATTESTATION_POLICY_RERUN
	}
	if r.rand.Chance(300) {
		payer := r.client((client + 1) % taskClients)
		m.Payer = payer[:]
	}
}

// orderRefused reports whether a task was refused for a reason that has to do with units.
func orderRefused(code state.Code) bool {
	switch code {
	case state.CodeTooFewUnits, state.CodeAllowanceSpent, state.CodePriceRose, state.CodeNoValidator,
		state.CodeNotSigned:
		return true
	default:
		return false
	}
}
