package bench

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	networkID      = "bench"
	networkClients = 1000
	// runPrice is what a run costs, in micro-units, and purseUnits what every client and the miner
	// begin with.
	runPrice   = 50_000
	purseUnits = 1_000_000_000_000
	// networkBlobBytes is the size of the blobs in the log's books. There are none.
	networkBlobBytes = 172_000
)

// network is a replicated state with people who have keys, and nothing else around it.
type network struct {
	s     *state.State
	terms ledger.Terms
	// nowUS is the leader's clock in microseconds, taskUS the time between two tasks.
	nowUS, taskUS int64
	// next is the index of the next entry that is made, asked counts requests, and ended tasks.
	next         state.Index
	asked, ended int
	admin        *identity.Key
	nodes        [3]*identity.Key
	clients      []*identity.Key
	// latest is how many tasks were made last, signed are the digests in them that somebody signed.
	latest int
	signed []signed
}

// signed is a digest with its signature.
type signed struct {
	digest    abi.Digest
	signature attest.Signature
}

func keyNamed(name string) (*identity.Key, error) {
	secret := abi.SumDigest([]byte("key of " + name))
	return identity.ParseKey([]byte("cerberus-secp256k1-v1 " + hex.EncodeToString(secret[:]) + "\n"))
}

func named(what string, i int) []byte {
	d := abi.SumDigest(binary.BigEndian.AppendUint64([]byte(what), uint64(i)))
	return d[:]
}

// newNetwork begins a cluster of one miner and two validators with a Brain.
func newNetwork(terms ledger.Terms, taskUS int64) (n *network, err error) {
	n = &network{s: state.New(), nowUS: 1_800_000_000_000_000, taskUS: taskUS, next: 1}
	if n.admin, err = keyNamed("admin"); err != nil {
		return nil, err
	}
	for i := range n.nodes {
		if n.nodes[i], err = keyNamed(fmt.Sprint("node ", i)); err != nil {
			return nil, err
		}
	}
	for i := range networkClients {
		k, err := keyNamed(fmt.Sprint("client ", i))
		if err != nil {
			return nil, err
		}
		n.clients = append(n.clients, k)
	}
	if err := n.setUp(); err != nil {
		return nil, err
	}
	if terms.Free() {
		return n, nil
	}
	return n, n.use(terms)
}

func (n *network) setUp() error {
	first, admin := n.nodes[0].Address(), n.admin.Address()
	boot := &raftlogv1.Bootstrap{
		ClusterId: networkID, Admin: admin[:], Node: first[:],
		Policy: &raftlogv1.Policy{OpenClients: true},
	}
	for i, k := range n.nodes {
		a := k.Address()
		boot.Nodes = append(boot.Nodes, &raftlogv1.NodeRecord{
			Address: a[:], Endpoint: fmt.Sprintf("node-%d:7411", i), Voter: true, Miner: i == 0,
			Validator: i > 0,
		})
	}
	slices.SortFunc(boot.GetNodes(), func(a, b *raftlogv1.NodeRecord) int {
		return bytes.Compare(a.GetAddress(), b.GetAddress())
	})
	if err := do(n, n.nodes[0], boot); err != nil {
		return err
	}
	if err := do(n, n.admin, &raftlogv1.RaiseLevel{Level: state.Level}); err != nil {
		return err
	}
	for i, kind := range []raftlogv1.BlobKind{
		raftlogv1.BlobKind_BLOB_KIND_MODULE, raftlogv1.BlobKind_BLOB_KIND_PROGRAM,
		raftlogv1.BlobKind_BLOB_KIND_PLAN, raftlogv1.BlobKind_BLOB_KIND_SETUP,
	} {
		if err := do(n, n.admin, n.blob(named("module", i), kind, admin, 0)); err != nil {
			return err
		}
	}
	module := named("module", 0)
	if err := do(n, n.admin, &raftlogv1.SetSetup{
		Digest: named("setup", 0), Kind: raftlogv1.SetupKind_SETUP_KIND_CEREMONY,
		KeyBlob: named("module", 3),
	}); err != nil {
		return err
	}
	if err := do(n, n.admin, &raftlogv1.RegisterModule{
		Brain: 1, Name: "sentiment", ModuleDigest: module, ManifestDigest: module, Params: "ckks-13",
		Author: admin[:], Version: "1.0.0", Variants: []*raftlogv1.Variant{{
			ProgramDigest: named("module", 1), PlanDigest: named("module", 2),
		}},
	}); err != nil {
		return err
	}
	return do(n, n.admin, &raftlogv1.ActivateModule{Brain: 1, ModuleDigest: module})
}

// use changes the terms, and gives clients and miner units to begin with.
func (n *network) use(t ledger.Terms) error {
	if err := do(n, n.admin, &raftlogv1.SetNetwork{Terms: &raftlogv1.Terms{
		PaidOn: raftlogv1.PaidOn(t.PaidOn), MinerShare: t.Miner, ValidatorShare: t.Validators,
		OwnerShare: t.Owner, FundShare: t.Fund, BondPrices: t.BondPrices, Licences: t.Licences,
		Transfers: t.Transfers,
	}}); err != nil {
		return err
	}
	n.terms = t
	for _, k := range append([]*identity.Key{n.nodes[0]}, n.clients...) {
		to := k.Address()
		if err := do(n, n.admin, &raftlogv1.IssueUnits{
			To: to[:], Amount: purseUnits, Note: "to begin with",
		}); err != nil {
			return err
		}
	}
	if err := do(n, n.admin, &raftlogv1.Act{What: &raftlogv1.Act_SetPrice{
		SetPrice: &raftlogv1.SetPrice{Brain: 1, Price: runPrice},
	}}); err != nil {
		return err
	}
	miner := n.nodes[0].Address()
	return do(n, n.nodes[0], &raftlogv1.Act{What: &raftlogv1.Act_SetBond{
		SetBond: &raftlogv1.SetBond{Node: miner[:], Amount: purseUnits / 2},
	}})
}

// command makes the next entry.
func command[B state.Body](n *network, by *identity.Key, body B) ([]byte, error) {
	n.asked++
	n.next++
	nonce := binary.BigEndian.AppendUint64(make([]byte, state.NonceBytesMin-8), uint64(n.asked))
	if _, act := any(body).(*raftlogv1.Act); act {
		nonce = append(nonce, make([]byte, state.NonceBytesMax-len(nonce))...)
	}
	nowMS := n.nowUS / 1000
	r := state.Request{
		Signer: by.Address(), Nonce: nonce, ExpiryMS: (nowMS/1000 + 60) * 1000,
	}
	cmd, err := state.NewSignedCommand(r, networkID, func(d abi.Digest) attest.Signature {
		n.signed = append(n.signed, signed{d, attest.Signature(by.Sign(d))})
		return n.signed[len(n.signed)-1].signature
	}, body)
	if err != nil {
		return nil, err
	}
	return state.EncodeCommand(cmd, nowMS)
}

// do has a command applied at once.
func do[B state.Body](n *network, by *identity.Key, body B) error {
	entry, err := command(n, by, body)
	if err != nil {
		return err
	}
	return n.apply([][]byte{entry})
}

func (n *network) apply(entries [][]byte) error {
	for _, entry := range entries {
		if resp, _ := n.s.Apply(n.s.Index()+1, entry); resp.Code != state.CodeOK {
			return fmt.Errorf("entry %d was rejected: %w", resp.Index, resp.Err())
		}
	}
	return nil
}

func (n *network) blob(
	digest []byte, kind raftlogv1.BlobKind, owner abi.Address, life time.Duration,
) *raftlogv1.CommitBlob {
	m := &raftlogv1.CommitBlob{
		Digest: digest, SizeBytes: networkBlobBytes, Kind: kind, Owner: owner[:],
	}
	if life > 0 {
		m.ExpiresMs = n.nowUS/1000 + life.Milliseconds()
	}
	for _, k := range n.nodes[:2] {
		a := k.Address()
		m.Holders = append(m.Holders, a[:])
	}
	slices.SortFunc(m.GetHolders(), bytes.Compare)
	return m
}

// tasks makes the entries of proved tasks, one after the other.
func (n *network) tasks(count int) (entries [][]byte, err error) {
	n.latest = count
	n.signed = n.signed[:0]
	for range count {
		if entries, err = n.task(entries); err != nil {
			return nil, err
		}
		n.nowUS += n.taskUS
	}
	return entries, nil
}

// task adds all entries of a task, as a client, its miner and a validator make them.
func (n *network) task(entries [][]byte) ([][]byte, error) {
	i := n.ended
	n.ended++
	client := n.clients[i%len(n.clients)]
	miner, judge, who := n.nodes[0], n.nodes[1], client.Address()
	self, other := miner.Address(), judge.Address()
	id, bundle, out := named("task", i), named("bundle", i), named("output", i)
	statement := named("statement", i)
	submit := &raftlogv1.SubmitTask{
		TaskId: id, Brain: 1, ModuleDigest: named("module", 0), Client: who[:],
		IdempotencyKey: id[:16], PlanDigest: named("module", 2), SetupDigest: named("setup", 0),
		Inputs:      []*raftlogv1.NamedDigest{{Name: "text", Digest: named("input", i)}},
		Attestation: raftlogv1.AttestationPolicy_ATTESTATION_POLICY_PROOF,
	}
	if !n.terms.Free() {
		submit.MaxPrice = runPrice
	}
	a := appender{n: n, entries: entries}
	ciphertext := raftlogv1.BlobKind_BLOB_KIND_CIPHERTEXT
	add(&a, client, n.blob(named("input", i), ciphertext, who, 24*time.Hour))
	add(&a, client, submit)
	fence := uint64(n.next)
	add(&a, miner, &raftlogv1.LeaseTask{
		TaskId: id, Node: self[:], DeadlineMs: n.nowUS/1000 + leaseMS,
	})
	add(&a, miner, n.blob(out, ciphertext, who, 24*time.Hour))
	add(&a, miner, &raftlogv1.FinishTask{
		TaskId: id, Node: self[:], Fence: fence, Engine: "native", Timings: timings(),
		Outputs:  []*raftlogv1.NamedDigest{{Name: "score", Digest: out}},
		Counters: []*raftlogv1.Counter{{Name: "work", Value: 1 << 20}},
	})
	add(&a, miner, n.blob(bundle, raftlogv1.BlobKind_BLOB_KIND_BUNDLE, n.bundleOwner(who),
		24*time.Hour))
	add(&a, miner, &raftlogv1.AttestTask{
		TaskId: id, Node: self[:], Fence: fence, BundleDigest: bundle, StatementDigest: statement,
		SetupDigest: named("setup", 0),
		Timings:     []*raftlogv1.PhaseTiming{{Name: "prove", Micros: 990_000}},
	})
	add(&a, judge, &raftlogv1.JudgeTask{
		TaskId: id, Validator: other[:], BundleDigest: bundle, StatementDigest: statement,
		Accepted: true, Signature: bytes.Repeat([]byte{7}, state.SignatureBytes),
	})
	return a.entries, a.err
}

// leaseMS is how long the miner may take.
const leaseMS = 600_000

// bundleOwner returns whose quota a proof takes: that of a task with a price belongs to its node.
func (n *network) bundleOwner(client abi.Address) abi.Address {
	if n.terms.Free() {
		return client
	}
	return n.nodes[0].Address()
}

func timings() []*raftlogv1.PhaseTiming {
	var list []*raftlogv1.PhaseTiming
	for _, name := range []string{"execute", "fetch", "infer", "load", "store"} {
		list = append(list, &raftlogv1.PhaseTiming{Name: name, Micros: 2400})
	}
	return list
}

// seal puts the blobs of the oldest page on record, if it is full, and takes it out of the state.
func (n *network) seal() error {
	r := n.s.View().Receipts()
	if r.Size-r.Sealed < receipt.PageLength {
		return nil
	}
	page := r.Sealed / receipt.PageLength
	list := n.s.View().OpenReceipts()[:receipt.PageLength]
	receipts := abi.SumDigest(receipt.AppendPage(nil, page, list))
	names := abi.SumDigest(receipt.AppendPageNames(nil, page, list))
	self := n.nodes[0]
	for _, d := range []abi.Digest{receipts, names} {
		if err := do(n, self, n.blob(d[:], raftlogv1.BlobKind_BLOB_KIND_RECEIPTS, self.Address(),
			0)); err != nil {
			return err
		}
	}
	return do(n, self, &raftlogv1.SealPage{
		Page: page, ReceiptsDigest: receipts[:], NamesDigest: names[:],
	})
}

// verifyAgain verifies what was signed for the last tasks, and does nothing else.
func (n *network) verifyAgain() error {
	for _, s := range n.signed {
		if _, err := attest.Recover(s.digest, s.signature); err != nil {
			return err
		}
	}
	return nil
}

// enterAgain makes the latest receipts once more, and a tree of them, and does nothing else.
func (n *network) enterAgain() error {
	list := n.s.View().OpenReceipts()
	tree := receipt.Tree{}
	for i, e := range list[len(list)-min(len(list), n.latest):] {
		r, names := e.Receipt, e.People
		names.Salt = receipt.Salt(e.Task[:], uint64(i))
		r.Names = names.Digest()
		tree.Add(r.Append(make([]byte, 0, receipt.Bytes)))
	}
	return nil
}

// appender collects entries until one cannot be made.
type appender struct {
	n       *network
	entries [][]byte
	err     error
}

func add[B state.Body](a *appender, by *identity.Key, body B) {
	if a.err != nil {
		return
	}
	entry, err := command(a.n, by, body)
	a.entries, a.err = append(a.entries, entry), err
}

// chores does what nodes do for all: full pages of receipts are sealed, and the oldest ended tasks
// go while the tables fill up.
func (n *network) chores() error {
	if err := n.seal(); err != nil {
		return err
	}
	before := n.nowUS/1000 - time.Hour.Milliseconds()
	for {
		surplus := n.s.View().Surplus(state.PruneAll, before, state.RoomTasks, state.BatchMax)
		if surplus == 0 {
			return nil
		}
		if err := do(n, n.nodes[0], &raftlogv1.PruneTasks{
			EndedBeforeMs: before, Limit: uint32(surplus), ForgetBlobs: true,
		}); err != nil {
			return err
		}
	}
}
