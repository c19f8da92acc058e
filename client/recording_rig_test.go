package client_test

import (
	"context"
	"crypto/rand"
	"crypto/sha3"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	recordingPrice = "0.001"
	// recordingQuota divides evenly among any of the members.
	recordingQuota = 6000
)

// A seededRand is a repeatable source of randomness. It is safe for concurrent use.
//
// The number of requests varies between runs, and each draws a nonce for its signature. Reads of
// that size therefore come from crypto/rand, and do not advance the stream.
type seededRand struct {
	mu     sync.Mutex
	stream *sha3.SHAKE
}

func newSeededRand(seed string) *seededRand {
	return &seededRand{stream: sha3.NewCSHAKE256(nil, []byte(seed))}
}

func (r *seededRand) Read(p []byte) (int, error) {
	if len(p) == identity.NonceBytes {
		return rand.Read(p)
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	return r.stream.Read(p)
}

// withSeededSecret replaces the random end of a Brain's model, on which its module's digest and the
// names of the client's keys depend.
func withSeededSecret(seed string) func(*blindtest.Brain) {
	return func(b *blindtest.Brain) {
		secret := b.Model[4*len(blindtest.Weights()):]
		copy(secret, sha3.SumSHAKE256([]byte(seed), len(secret)))
		b.Manifest.Model.Digest = abi.SumDigest(b.Model)
	}
}

// A recordingRig is the cluster of all scenarios.
type recordingRig struct {
	*memberRig

	clusterID []byte
	// published has the names of the seals so far.
	published []string
}

// newRecordingRig starts three members, and a fourth node for the clients' other calls. The author
// has a fixed key, because renewed keys are derived from its address.
func newRecordingRig(t *testing.T) *recordingRig {
	t.Helper()
	author, err := identity.GenerateKey(newSeededRand("author"))
	if err != nil {
		t.Fatal(err)
	}

	r := startMembers(t, 4, 3, func(o *host.Options) {
		o.Config.SealMemoryBytes = 1 << 30
		o.Config.Admins = append(o.Config.Admins, author.Address())
		if len(o.Config.SealsOf) > 0 {
			o.Config.SealsOf = []abi.Address{author.Address()}
		}
	})
	r.author = r.userBy(client.Config{Store: r.store, Identity: author})

	err = admin.New(r.author).SetNetwork(t.Context(), &cerberusv1.Terms{
		PaidOn: cerberusv1.PaidOn_PAID_ON_RESULT, MinerShare: 25, OwnerShare: 75,
	})
	if err != nil {
		t.Fatal(err)
	}

	status, err := r.cluster.Node(0).Admin.Nodes.GetStatus(t.Context(), &cerberusv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	return &recordingRig{memberRig: r, clusterID: status.GetClusterId()}
}

// A recordingScenario is the source of one golden file.
type recordingScenario struct {
	// name names the file, and seeds the client.
	name    string
	members int
	// renew makes the client renew its keys.
	renew bool
	// long, if not empty, selects the Brain with long blocks of that compiler.
	long squeeze.Version
	play func(*recording)
}

// seal returns the name of the scenario's seal. Scenarios share seals, because compiling a Brain
// costs a member more than answering.
func (s recordingScenario) seal() string {
	switch s.long {
	case "":
		return fmt.Sprint("risk", s.members)
	case squeeze.VersionLong:
		return fmt.Sprint("forest", s.members)
	default:
		return fmt.Sprint("transformed", s.members)
	}
}

// A recording is a scenario under way, with a buyer of its own.
type recording struct {
	*recordingTransport

	scenario recordingScenario
	rig      *recordingRig
	config   client.Config
	client   *client.Client
	brain    *client.Brain
}

// check plays the scenario and compares its transcript with the golden file.
func (s recordingScenario) check(t *testing.T, rig *recordingRig) {
	random := newSeededRand(s.name)
	key, err := identity.GenerateKey(random)
	if err != nil {
		t.Fatal(err)
	}
	polls := identity.NewTransport(rig.transport(), key, time.Now, rand.Reader)
	polls.SetCluster(rig.clusterID)

	log := &transcript{sessions: make(map[string]string)}
	transport := &recordingTransport{t: t, base: rig.transport(), log: log, polls: polls}
	r := &recording{recordingTransport: transport, scenario: s, rig: rig, config: client.Config{
		Store:        recordingStore{client.NewMemStore(), log},
		Transport:    transport,
		Rand:         random,
		OnEvent:      log.event,
		RetryTimeout: 5 * time.Minute,
	}}

	r.must(client.UseIdentity(r.config.Store, key))
	r.newClient()
	r.sell()
	r.open()
	r.nameNodes()
	s.play(r)
	r.closeClient()

	goldentest.Equal(t, filepath.Join("testdata", "recordings", s.name+".txt"), log.finish(),
		"If a digest has changed, check that the journals of earlier releases still resume.")
}

func (r *recording) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *recording) newClient() {
	r.client = r.rig.userBy(r.config)
	r.client.KeepKeys(!r.scenario.renew)
	r.client.AllowAnyControls()
	r.client.SetFree(8<<30, 8<<30)
}

// sell gives the buyer a quota and units. It publishes the seal if no other scenario has.
func (r *recording) sell() {
	if !slices.Contains(r.rig.published, r.scenario.seal()) {
		r.publish()
	}
	r.setQuota(recordingQuota)

	payer := r.client.Address()
	_, err := admin.New(r.rig.author).IssueUnits(r.t.Context(),
		&cerberusv1.IssueUnitsRequest{To: payer[:], Amount: "1000"})
	r.must(err)
}

func (r *recording) publish() {
	plans := blindtest.WithBlock(r.t)
	if r.scenario.long != "" {
		plans = blindtest.WithTrees(r.t, blindtest.Forest(), r.scenario.long)
	}
	name := r.scenario.seal()
	brain := blindtest.New(r.t, withSeededSecret(name), plans)

	r.rig.published = append(r.rig.published, name)
	terms := publish.SealTerms{
		Name: name, Members: r.rig.members[:r.scenario.members],
		Brain: abi.BrainID(len(r.rig.published)), Price: recordingPrice,
	}
	_, err := publish.New(r.rig.author).PublishSealedBrain(r.t.Context(), brain.Module, brain.Model,
		terms)
	r.must(err)
}

// setQuota replaces the seal by one with another quota for the buyer.
func (r *recording) setQuota(quota uint64) {
	terms := publish.SealTerms{Allow: map[abi.Address]uint64{r.client.Address(): quota}}
	if _, err := publish.New(r.rig.author).SetSeal(r.t.Context(), r.scenario.seal(),
		terms); err != nil {
		r.t.Error(err)
	}
}

func (r *recording) open() {
	r.log.step("Open")
	brain, err := r.client.Open(r.t.Context(), r.scenario.seal(),
		client.OpenOptions{Payment: client.Payment{MaxPrice: recordingPrice}})
	r.must(err)
	r.brain = brain
}

// nameNodes replaces the random addresses and endpoints. Members are named by their rank.
func (r *recording) nameNodes() {
	cluster := r.rig.cluster
	payer := r.client.Address()
	r.log.aliases = []string{
		cluster.Endpoint(cluster.Len() - 1), "node",
		r.brain.Module().Short(), "*",
		payer.String(), "buyer",
		fmt.Sprintf("0x%x", payer[:]), "buyer",
	}

	for rank, member := range r.client.RankMembers(r.brain.Seal()) {
		name := fmt.Sprint("m", rank+1)
		endpoint := cluster.Endpoint(cluster.Index(member[:]))
		r.log.aliases = append(r.log.aliases, member.String(), name, endpoint, name)
	}
}

func (r *recording) closeClient() {
	r.log.step("Client.Close", "RevokeBlob")
	r.client.Close()
}

// ask records a single question.
func (r *recording) ask() {
	r.log.step("Ask")
	result, err := r.brain.Ask(r.t.Context(), []byte(`{"x": 0.5}`))
	if err != nil {
		r.recordError(err)
		return
	}
	r.log.printf("row: %s", describeAnswer(client.RowAnswer{Result: result, Cost: result.Cost}))
}

// table returns a table with a journal, which checks the scores of its rows.
func (r *recording) table(rows int) client.Stream {
	table := new(tally).stream(r.t, rows, blockX)
	table.Journal = "run"
	return table
}

// deliveryLines are the prefixes of the lines from decrypting a block and passing it on. A stream
// does that while it sends the next block, or revokes keys of its own.
var deliveryLines = []string{"event decrypt", "event decode", "journal remove"}

// stream records a table. Lines with the given prefixes have no fixed order.
//
// The table must be planned as at most two blocks. The first one runs alone, but later ones run
// concurrently, and their members depend on which ends first.
func (r *recording) stream(table client.Stream, concurrent ...string) {
	r.streamContext(r.t.Context(), table, concurrent...)
}

func (r *recording) streamContext(ctx context.Context, table client.Stream, concurrent ...string) {
	var rows []string
	check := table.OnAnswers
	table.OnAnswers = func(answers []client.RowAnswer) error {
		for _, answer := range answers {
			rows = append(rows, describeAnswer(answer))
		}
		return check(answers)
	}

	r.log.step(fmt.Sprintf("AskStream, rows=%d", table.Count), concurrent...)
	err := r.brain.AskStream(ctx, table)

	first := 0
	for i, row := range rows {
		if i+1 == len(rows) || rows[i+1] != row {
			r.log.printf("rows %d-%d: %s", first+1, i+1, row)
			first = i + 1
		}
	}
	if err != nil {
		r.recordError(err)
	}
}

// interrupt records a table that is canceled while its first answer is on the way, and then
// replaces the client by a new one with the same store.
func (r *recording) interrupt(table client.Stream) {
	ctx, cancel := context.WithCancel(r.t.Context())
	defer cancel()

	r.afterRun(answerRun, func(*http.Response) (*http.Response, error) {
		cancel()
		return nil, io.ErrUnexpectedEOF
	})
	r.streamContext(ctx, table)

	r.closeClient()
	r.newClient()
	r.open()
}

// recordError records the text of an error, and the properties that programs can test.
func (r *recording) recordError(err error) {
	r.log.printf("error: %v", err)

	for _, kind := range []error{
		client.ErrNotAsked, client.ErrRefused, client.ErrUnreachable, client.ErrVerification,
		client.ErrPrice, context.Canceled,
	} {
		if errors.Is(err, kind) {
			r.log.printf("error is: %v", kind)
		}
	}

	refusal, ok := errors.AsType[*client.RPCError](err)
	if ok {
		r.log.printf("error code: %v, reason: %s", refusal.Code, refusal.Reason)
	}
}

// describeAnswer returns the cost and the evidence of a row. It omits the traffic, which grows with
// each poll.
func describeAnswer(a client.RowAnswer) string {
	fields := []string{"price=" + a.Cost.Price, "payer=" + a.Cost.Payer}
	if a.Cost.Receipt != nil {
		fields = append(fields, "receipt")
	}
	if a.Cost.Lost > 0 {
		fields = append(fields, fmt.Sprint("lost=", a.Cost.Lost))
	}
	if a.Controls > 0 {
		fields = append(fields, fmt.Sprint("controls=", a.ControlIndices))
	}
	if a.Result != nil {
		fields = append(fields, fmt.Sprint("signers=", a.Result.Attestation.Members))
	}
	if a.Err != nil {
		fields = append(fields, fmt.Sprint("error: ", a.Err))
	}
	return strings.Join(fields, " ")
}
