package bench_test

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"runtime"
	"slices"
	"testing"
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
	clusterID = "bench"
	// taskInterval is that of a million tasks a day.
	taskInterval = 24 * time.Hour / 1_000_000
	// pricedTasks are the last ones of a run. Earlier ones leave the state before its end, so they
	// save the time for their payments.
	pricedTasks = int(75 * time.Minute / taskInterval)
	// choreTasks is the number of tasks between two rounds of a leader's chores.
	choreTasks = 500

	taskPrice    = 50_000
	initialUnits = 1_000_000_000_000
)

// BenchmarkState reports the size of the replicated state after paid and proved tasks, which arrive
// at a million a day under a simulated clock.
func BenchmarkState(b *testing.B) {
	for _, tasks := range []int{5_000, 1_000_000} {
		b.Run(fmt.Sprint("tasks=", tasks), func(b *testing.B) {
			before := heapBytes()
			var c *cluster
			for b.Loop() {
				c = newCluster(b)
				c.runTasks(tasks)
			}
			b.ReportMetric((heapBytes()-before)/1e6, "memory-MB")

			var snapshot bytes.Buffer
			check(b, c.state.Check())
			check(b, c.state.Freeze().Encode(&snapshot))
			b.ReportMetric(float64(snapshot.Len())/1e6, "snapshot-MB")
		})
	}
}

func heapBytes() float64 {
	// Objects in a sync.Pool survive the first collection.
	runtime.GC()
	runtime.GC()

	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc)
}

// cluster is a replicated state with its accounts, but without a log, nodes or blobs.
type cluster struct {
	b        *testing.B
	state    *state.State
	now      time.Time
	requests uint64
	price    uint64

	admin, miner, validator *identity.Key
	clients                 []*identity.Key
}

// newCluster founds a cluster of one miner and two validators, with a setup and a Brain.
func newCluster(b *testing.B) *cluster {
	b.Helper()
	keys := make([]*identity.Key, 4+1000)
	for i := range keys {
		var err error
		keys[i], err = identity.GenerateKey(rand.Reader)
		check(b, err)
	}

	// The log lists nodes and holders by address.
	nodes := keys[1:4]
	slices.SortFunc(nodes, func(x, y *identity.Key) int {
		return bytes.Compare(address(x), address(y))
	})
	c := &cluster{
		b: b, state: state.New(), now: time.Unix(1_800_000_000, 0),
		admin: keys[0], miner: nodes[0], validator: nodes[1], clients: keys[4:],
	}

	bootstrap := &raftlogv1.Bootstrap{
		ClusterId: clusterID, Admin: address(c.admin), Node: address(c.miner),
		Policy: &raftlogv1.Policy{OpenClients: true},
	}
	for i, key := range nodes {
		bootstrap.Nodes = append(bootstrap.Nodes, &raftlogv1.NodeRecord{
			Address: address(key), Endpoint: fmt.Sprintf("node-%d:7411", i),
			Voter: true, Miner: i == 0, Validator: i > 0,
		})
	}
	apply(c, c.miner, bootstrap)
	apply(c, c.admin, &raftlogv1.RaiseLevel{Level: state.Level})

	c.registerBrain()
	return c
}

func (c *cluster) registerBrain() {
	module, program := digest("module", 0), digest("program", 0)
	plan, setupKey := digest("plan", 0), digest("setup key", 0)
	apply(c, c.admin, c.blob(module, raftlogv1.BlobKind_BLOB_KIND_MODULE, c.admin))
	apply(c, c.admin, c.blob(program, raftlogv1.BlobKind_BLOB_KIND_PROGRAM, c.admin))
	apply(c, c.admin, c.blob(plan, raftlogv1.BlobKind_BLOB_KIND_PLAN, c.admin))
	apply(c, c.admin, c.blob(setupKey, raftlogv1.BlobKind_BLOB_KIND_SETUP, c.admin))

	apply(c, c.admin, &raftlogv1.SetSetup{
		Digest: digest("setup", 0), Kind: raftlogv1.SetupKind_SETUP_KIND_CEREMONY, KeyBlob: setupKey,
	})
	apply(c, c.admin, &raftlogv1.RegisterModule{
		Brain: 1, Name: "sentiment", ModuleDigest: module, ManifestDigest: module, Params: "ckks-13",
		Author: address(c.admin), Version: "1.0.0",
		Variants: []*raftlogv1.Variant{{ProgramDigest: program, PlanDigest: plan}},
	})
	apply(c, c.admin, &raftlogv1.ActivateModule{Brain: 1, ModuleDigest: module})
}

// startCharging applies the preset "market", funds the accounts, and gives the Brain a price.
func (c *cluster) startCharging() {
	presets := ledger.Presets()
	market := slices.IndexFunc(presets, func(p ledger.Preset) bool { return p.Name == "market" })
	t := presets[market].Terms
	apply(c, c.admin, &raftlogv1.SetNetwork{Terms: &raftlogv1.Terms{
		PaidOn: raftlogv1.PaidOn(t.PaidOn), MinerShare: t.Miner, ValidatorShare: t.Validators,
		OwnerShare: t.Owner, FundShare: t.Fund, BondPrices: t.BondPrices, Licences: t.Licences,
		Transfers: t.Transfers,
	}})

	for _, key := range append([]*identity.Key{c.miner}, c.clients...) {
		apply(c, c.admin, &raftlogv1.IssueUnits{To: address(key), Amount: initialUnits, Note: "funds"})
	}

	c.price = taskPrice
	apply(c, c.admin, &raftlogv1.Act{What: &raftlogv1.Act_SetPrice{
		SetPrice: &raftlogv1.SetPrice{Brain: 1, Price: c.price},
	}})
	apply(c, c.miner, &raftlogv1.Act{What: &raftlogv1.Act_SetBond{
		SetBond: &raftlogv1.SetBond{Node: address(c.miner), Amount: initialUnits / 2},
	}})
}

func (c *cluster) runTasks(count int) {
	for i := range count {
		if i == max(count-pricedTasks, 0) {
			c.startCharging()
		}

		c.runTask(i)
		c.now = c.now.Add(taskInterval)

		if (i+1)%choreTasks == 0 {
			c.sealPage()
			c.prune()
		}
	}
}

// runTask applies the commands of a task's client, miner and validator.
func (c *cluster) runTask(i int) {
	const ciphertext = raftlogv1.BlobKind_BLOB_KIND_CIPHERTEXT
	client, miner := c.clients[i%len(c.clients)], address(c.miner)
	id, input, output := digest("task", i), digest("input", i), digest("output", i)
	bundle, statement, setup := digest("bundle", i), digest("statement", i), digest("setup", 0)

	apply(c, client, c.taskBlob(input, ciphertext, client))
	apply(c, client, &raftlogv1.SubmitTask{
		TaskId: id, Brain: 1, ModuleDigest: digest("module", 0), Client: address(client),
		IdempotencyKey: id[:16], PlanDigest: digest("plan", 0), SetupDigest: setup, MaxPrice: c.price,
		Inputs:      []*raftlogv1.NamedDigest{{Name: "text", Digest: input}},
		Attestation: raftlogv1.AttestationPolicy_ATTESTATION_POLICY_PROOF,
	})

	deadline := c.now.Add(10 * time.Minute)
	apply(c, c.miner, &raftlogv1.LeaseTask{TaskId: id, Node: miner, DeadlineMs: deadline.UnixMilli()})
	fence := uint64(c.state.Index())

	var timings []*raftlogv1.PhaseTiming
	for _, name := range []string{"execute", "fetch", "infer", "load", "store"} {
		timings = append(timings, &raftlogv1.PhaseTiming{Name: name, Micros: 2400})
	}
	apply(c, c.miner, c.taskBlob(output, ciphertext, client))
	apply(c, c.miner, &raftlogv1.FinishTask{
		TaskId: id, Node: miner, Fence: fence, Engine: "native", Timings: timings,
		Outputs:  []*raftlogv1.NamedDigest{{Name: "score", Digest: output}},
		Counters: []*raftlogv1.Counter{{Name: "work", Value: 1 << 20}},
	})

	// The proof of a paid task counts against its miner's quota.
	owner := client
	if c.price > 0 {
		owner = c.miner
	}
	apply(c, c.miner, c.taskBlob(bundle, raftlogv1.BlobKind_BLOB_KIND_BUNDLE, owner))
	apply(c, c.miner, &raftlogv1.AttestTask{
		TaskId: id, Node: miner, Fence: fence, BundleDigest: bundle, StatementDigest: statement,
		SetupDigest: setup, Timings: []*raftlogv1.PhaseTiming{{Name: "prove", Micros: 990_000}},
	})

	apply(c, c.validator, &raftlogv1.JudgeTask{
		TaskId: id, Validator: address(c.validator), BundleDigest: bundle, StatementDigest: statement,
		Accepted: true, Signature: bytes.Repeat([]byte{7}, state.SignatureBytes),
	})
}

// sealPage moves the oldest page of receipts out of the state, if it is full.
func (c *cluster) sealPage() {
	tree := c.state.View().Receipts()
	if tree.Size-tree.Sealed < receipt.PageLength {
		return
	}

	page := tree.Sealed / receipt.PageLength
	open := c.state.View().OpenReceipts()[:receipt.PageLength]
	receipts := abi.SumDigest(receipt.AppendPage(nil, page, open))
	names := abi.SumDigest(receipt.AppendPageNames(nil, page, open))

	apply(c, c.miner, c.blob(receipts[:], raftlogv1.BlobKind_BLOB_KIND_RECEIPTS, c.miner))
	apply(c, c.miner, c.blob(names[:], raftlogv1.BlobKind_BLOB_KIND_RECEIPTS, c.miner))
	apply(c, c.miner, &raftlogv1.SealPage{
		Page: page, ReceiptsDigest: receipts[:], NamesDigest: names[:],
	})
}

// prune removes tasks that ended over an hour ago, while the tables are too full.
func (c *cluster) prune() {
	before := c.now.Add(-time.Hour).UnixMilli()
	for {
		surplus := c.state.View().Surplus(state.PruneAll, before, state.RoomTasks, state.BatchMax)
		if surplus == 0 {
			return
		}
		apply(c, c.miner, &raftlogv1.PruneTasks{
			EndedBeforeMs: before, Limit: uint32(surplus), ForgetBlobs: true,
		})
	}
}

func (c *cluster) blob(d []byte, k raftlogv1.BlobKind, owner *identity.Key) *raftlogv1.CommitBlob {
	return &raftlogv1.CommitBlob{
		Digest: d, SizeBytes: 172_000, Kind: k, Owner: address(owner),
		Holders: [][]byte{address(c.miner), address(c.validator)},
	}
}

func (c *cluster) taskBlob(
	d []byte, k raftlogv1.BlobKind, owner *identity.Key,
) *raftlogv1.CommitBlob {
	blob := c.blob(d, k, owner)
	blob.ExpiresMs = c.now.Add(24 * time.Hour).UnixMilli()
	return blob
}

// apply signs a command and applies it as the next entry.
func apply[B state.Body](c *cluster, signer *identity.Key, body B) {
	nonce := make([]byte, state.NonceBytesMin)
	if _, isAct := any(body).(*raftlogv1.Act); isAct {
		nonce = make([]byte, state.NonceBytesMax)
	}
	c.requests++
	binary.BigEndian.PutUint64(nonce, c.requests)

	request := state.Request{
		Signer: signer.Address(), Nonce: nonce, ExpiryMS: (c.now.Unix() + 60) * 1000,
	}
	sign := func(d abi.Digest) attest.Signature { return attest.Signature(signer.Sign(d)) }
	command, err := state.NewSignedCommand(request, clusterID, sign, body)
	check(c.b, err)

	entry, err := state.EncodeCommand(command, c.now.UnixMilli())
	check(c.b, err)

	if response, _ := c.state.Apply(c.state.Index()+1, entry); response.Code != state.CodeOK {
		c.b.Fatalf("%T was rejected: %v", body, response.Err())
	}
}

func address(key *identity.Key) []byte {
	a := key.Address()
	return a[:]
}

func digest(kind string, i int) []byte {
	d := abi.SumDigest(fmt.Append(nil, kind, i))
	return d[:]
}
