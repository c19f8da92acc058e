package state

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// tables are those of a state that a test changes by hand. Records have the names of the
// scripts.
type tables struct{ *State }

func digestOf(name string) abi.Digest { return abi.SumDigest([]byte(name)) }

func addressOf(name string) abi.Address {
	d := digestOf("address " + name)
	return abi.Address(d[:abi.AddressBytes])
}

func (s tables) task(name string) *Task         { return s.tasks[abi.TaskID(digestOf(name))] }
func (s tables) proof(name string) *Attestation { return &s.task(name).Attestation }
func (s tables) blob(name string) *Blob         { return s.blobs[digestOf(name)] }
func (s tables) node(name string) *Node         { return s.nodes[addressOf(name)] }
func (s tables) version(module string) *Version {
	b := s.brains[7]
	return &b.Versions[b.version(digestOf(module))]
}

// aRequest changes one of the remembered requests.
func aRequest(change func(*requestKey, *requestRow)) func(tables) {
	return func(s tables) {
		for k, r := range s.requests.rows {
			delete(s.requests.rows, k)
			change(&k, &r)
			s.requests.rows[k] = r
			return
		}
	}
}

// challenge changes a challenge, which is kept under its id.
func (s tables) challenge(id string, change func(*Challenge)) {
	d := digestOf("challenge " + id)
	x := s.challenges[[ChallengeIDBytes]byte(d[:ChallengeIDBytes])]
	change(x)
	s.challenges = map[[ChallengeIDBytes]byte]*Challenge{x.ID: x}
}

// changes are what makes a state one that no log leads to, by what is wrong with it.
type changes map[string]func(tables)

// TestImpossibleStates: whoever can compute a checksum can write a snapshot. What is in it has
// to be what commands can lead to.
func TestImpossibleStates(t *testing.T) {
	one, several := encode(t, attestedState(t)), encode(t, clusterState(t))
	libraries := encode(t, libraryState(t))
	for _, c := range []struct {
		image []byte
		rows  changes
	}{
		{one, impossibleAccounts()},
		{one, impossibleBrains()},
		{one, impossibleTasks()},
		{one, impossibleProofs()},
		{one, impossibleVerdicts()},
		{several, impossibleNodes()},
		{several, impossibleChallenges()},
		{several, impossibleBlobs()},
		{libraries, impossibleLibraries()},
	} {
		for name, change := range c.rows {
			s := decode(t, c.image)
			change(tables{s})
			if _, err := Decode(bytes.NewReader(encode(t, s))); !errors.Is(err, ErrSnapshot) {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func impossibleAccounts() changes {
	return changes{
		"cluster id":      func(s tables) { s.clusterID = "a/b" },
		"policy":          func(s tables) { s.policy.AttemptsMax = AttemptsCeiling + 1 },
		"no role":         func(s tables) { s.roles[addressOf("eve")] = 0 },
		"unknown role":    func(s tables) { s.roles[addressOf("bob")] |= 1 << 7 },
		"role of nobody":  func(s tables) { s.roles[abi.Address{}] = 1 << RoleAdmin },
		"no admin":        func(s tables) { delete(s.roles, addressOf("alice")) },
		"kind of a setup": func(s tables) { s.setup.Kind = 9 },
		"signer":          aRequest(func(k *requestKey, _ *requestRow) { k.signer = abi.Address{} }),
		"short nonce":     aRequest(func(k *requestKey, _ *requestRow) { k.nonceBytes = 15 }),
		"expired request": aRequest(func(_ *requestKey, r *requestRow) { r.expiryMS = 1 }),
		"endless request": aRequest(func(_ *requestKey, r *requestRow) { r.expiryMS = timeMaxMS }),
		"unknown answer":  aRequest(func(_ *requestKey, r *requestRow) { r.code = 999 }),
		"no entry":        aRequest(func(_ *requestKey, r *requestRow) { r.index = 0 }),
		"later entry":     aRequest(func(_ *requestKey, r *requestRow) { r.index = 1 << 20 }),
	}
}

func impossibleBrains() changes {
	return changes{
		"name":               func(s tables) { s.brains[7].Name = "a/b" },
		"author":             func(s tables) { s.brains[7].Author = abi.Address{} },
		"later change":       func(s tables) { s.brains[7].ChangeIndex = s.index + 1 },
		"quorum":             func(s tables) { s.brains[7].Quorum = VerdictQuorumCeiling + 1 },
		"no version":         func(s tables) { s.brains[9] = &Brain{ID: 9, Name: "x", Author: abi.Address{1}} },
		"same version":       func(s tables) { s.version("m2").Module = digestOf("m1") },
		"two active ones":    func(s tables) { s.version("m2").State = ModuleActive },
		"parameters":         func(s tables) { s.version("m1").Params = "a/b" },
		"version's name":     func(s tables) { s.version("m1").Name = "a/b" },
		"later registration": func(s tables) { s.version("m1").RegisterIndex = s.index + 1 },
		"unknown state":      func(s tables) { s.version("m2").State = ModuleRemoved + 1 },
		"removed in use":     func(s tables) { s.version("m1").State = ModuleRemoved },
		"draining for ever":  func(s tables) { s.version("m2").State = ModuleDraining },
		"no variant":         func(s tables) { s.version("m1").Variants = nil },
		"argument":           func(s tables) { s.version("m1").Variants[0].Args[0].Name = "a/b" },
		"same variant":       func(s tables) { v := s.version("m1").Variants; v[1].Args = v[0].Args },
		"no program":         func(s tables) { s.version("m2").Variants[0].Program = abi.Digest{} },
		"no plan":            func(s tables) { s.version("m2").Variants[0].Plan = abi.Digest{} },
		"zero constants":     func(s tables) { s.version("m2").Variants[0].Constants = []abi.Digest{{}} },
		"missing blob":       func(s tables) { s.version("m1").Model = digestOf("nothing") },
	}
}

func impossibleTasks() changes {
	return changes{
		"slot":              func(s tables) { s.task("t1").Brain = 0 },
		"program":           func(s tables) { s.task("t1").Program = abi.Digest{} },
		"plan":              func(s tables) { s.task("t1").Plan = abi.Digest{} },
		"client":            func(s tables) { s.task("t1").Client = abi.Address{} },
		"no inputs":         func(s tables) { s.task("t1").Inputs = nil },
		"changed before":    func(s tables) { s.task("t4").ChangeIndex = s.task("t4").SubmitIndex - 1 },
		"changed later":     func(s tables) { s.task("t4").ChangeIndex = s.index + 1 },
		"unknown state":     func(s tables) { t := s.task("t4"); t.State, t.EndedMS = 6, 0 },
		"queued and leased": func(s tables) { t := s.task("t2"); t.Lease.Fence, t.LeasedMS = 1, 1 },
		"run by nobody":     func(s tables) { t := s.task("t3"); t.Lease, t.LeasedMS = Lease{}, 0 },
		"leased at no time": func(s tables) { s.task("t1").LeasedMS = 0 },
		"later fence":       func(s tables) { s.task("t1").Lease.Fence = s.task("t1").ChangeIndex + 1 },
		"ended at no time":  func(s tables) { s.task("t4").EndedMS = 0 },
		"cancelled result":  func(s tables) { s.task("t4").Outputs = s.task("t1").Outputs },
		"failed for none":   func(s tables) { s.task("t4").State = TaskFailed },
		"unknown failure":   func(s tables) { s.task("t2").Failure.Code = FailureNotTaken + 1 },
		"done and failed":   func(s tables) { s.task("t1").Failure.Code = FailureEngine },
		"engine of nothing": func(s tables) { s.task("t4").Engine = "lattigo" },
		"argument":          func(s tables) { s.task("t1").Args[0].Name = "a/b" },
		"input":             func(s tables) { s.task("t1").Inputs[0].Name = "a/b" },
		"output":            func(s tables) { s.task("t1").Outputs[0].Name = "a/b" },
		"engine":            func(s tables) { s.task("t1").Engine = "a//b" },
		"missing blob":      func(s tables) { s.task("t1").KeySet = digestOf("nothing") },
		"unknown version":   func(s tables) { s.task("t2").Module = digestOf("nothing") },
		"same task again": func(s tables) {
			t := *s.task("t4")
			t.SubmitIndex = 1
			s.tasks[abi.TaskID{}] = &t
		},
		"key used twice": func(s tables) { s.task("t4").IdempotencyKey = s.task("t1").IdempotencyKey },
	}
}

// impossibleProofs: a1 waits for its proof, a2 is settled, a3 is proved again with another result,
// a4 has failed, a5 waits for another run, and a6 for its first.
func impossibleProofs() changes {
	return changes{
		"unknown state":    func(s tables) { s.proof("a4").State = AttestFailed + 1 },
		"kind of a setup":  func(s tables) { s.proof("a1").Setup.Kind = 9 },
		"no result":        func(s tables) { s.proof("a6").State = AttestPending },
		"no attempt":       func(s tables) { s.proof("a1").Attempts = 0 },
		"later fence":      func(s tables) { s.proof("a1").Lease.Fence = s.task("a1").ChangeIndex + 1 },
		"leased to nobody": func(s tables) { s.proof("a1").Lease.Node = abi.Address{} },
		"no fence":         func(s tables) { s.proof("a1").Lease.Fence = 0 },
		"reported by none": func(s tables) { s.proof("a5").Reported = true },
		"failed before":    func(s tables) { s.proof("a6").Failure.Code = FailureEngine },
		"two rejected": func(s tables) {
			s.proof("a5").Rejected = []abi.Digest{digestOf("p1"), digestOf("p2")}
		},
		"ended and open":    func(s tables) { s.proof("a1").EndedMS = 1 },
		"no statement":      func(s tables) { s.proof("a3").Statement = abi.Digest{} },
		"proved at no time": func(s tables) { s.proof("a3").ProvedMS = 0 },
		"proved by nothing": func(s tables) {
			a := s.proof("a3")
			a.Bundle, a.Statement, a.ProvedMS = abi.Digest{}, abi.Digest{}, 0
			a.Verdicts, a.Timings = nil, nil
		},
		"pending and proved": func(s tables) {
			a := s.proof("a1")
			a.Bundle, a.Statement, a.ProvedMS = digestOf("p1"), digestOf("x"), 1
		},
		"proof of no report":  func(s tables) { s.proof("a2").Reported = false },
		"rejected before":     func(s tables) { s.proof("a3").Bundle = s.proof("a3").Rejected[0] },
		"timings of no proof": func(s tables) { s.proof("a1").Timings = s.proof("a3").Timings },
		"unknown failure":     func(s tables) { s.proof("a5").Failure.Code = FailureCancelled + 1 },
		"settled and failed":  func(s tables) { s.proof("a2").Failure.Code = FailureEngine },
		"failed for nothing":  func(s tables) { s.proof("a4").Failure = Failure{} },
		"output":              func(s tables) { s.proof("a3").Rerun.Outputs[0].Name = "a/b" },
		"engine":              func(s tables) { s.proof("a3").Rerun.Engine = "a//b" },
		"timing":              func(s tables) { s.proof("a3").Timings[0].Name = "a/b" },
		"second engine only":  func(s tables) { s.proof("a3").Rerun.Outputs = nil },
		"same result again":   func(s tables) { s.proof("a3").Rerun.Outputs = s.task("a3").Outputs },
		"result of no report": func(s tables) {
			s.proof("a1").Rerun = s.proof("a3").Rerun
			s.proof("a1").Reported = false
		},
		"settled elsewhere": func(s tables) { s.proof("a2").Rerun = s.proof("a3").Rerun },
	}
}

// impossibleVerdicts: val and val2 accepted the proof of a2 and rejected one of a3 by n1.
func impossibleVerdicts() changes {
	mark := func(change func(*Mark)) func(tables) {
		return func(s tables) { change(&s.conducts[addressOf("n1")].Marks[0]) }
	}
	return changes{
		"no reason":        func(s tables) { s.proof("a3").Verdicts[0].Reason = "" },
		"no signature":     func(s tables) { clear(s.proof("a3").Verdicts[0].Signature[:]) },
		"one judges twice": func(s tables) { s.proof("a2").Verdicts[1] = s.proof("a2").Verdicts[0] },
		"decided and open": func(s tables) { s.proof("a3").Quorum = 1 },
		"settled by one":   func(s tables) { s.proof("a2").Verdicts = s.proof("a2").Verdicts[:1] },
		"rejected by none": func(s tables) { s.proof("a2").State = AttestRejected },
		"record of nobody": func(s tables) { s.conducts[abi.Address{}] = &Conduct{ProofsSettled: 1} },
		"record of nothing": func(s tables) {
			s.conducts[abi.Address{1}] = &Conduct{Address: abi.Address{1}}
		},
		"uncounted mark":    func(s tables) { s.conducts[addressOf("n1")].ProofsRejected = 0 },
		"mark of no task":   mark(func(m *Mark) { m.Task = abi.TaskID{} }),
		"mark of no bundle": mark(func(m *Mark) { m.Bundle = abi.Digest{} }),
		"mark of no claim":  mark(func(m *Mark) { m.Statement = abi.Digest{} }),
		"mark of no entry":  mark(func(m *Mark) { m.Index = 0 }),
		"later mark":        mark(func(m *Mark) { m.Index = 1 << 20 }),
		"unfounded mark":    mark(func(m *Mark) { m.Verdicts = nil }),
		"other reason":      mark(func(m *Mark) { m.Reason = "other" }),
		"accepting mark":    mark(func(m *Mark) { v := &m.Verdicts[1]; v.Accepted, v.Reason = true, "" }),
		"one marks twice":   mark(func(m *Mark) { m.Verdicts[1] = m.Verdicts[0] }),
		"unsigned mark":     mark(func(m *Mark) { clear(m.Verdicts[1].Signature[:]) }),
		"same mark": func(s tables) {
			k := s.conducts[addressOf("n1")]
			k.Marks, k.ProofsRejected = append(k.Marks, k.Marks[0]), 2
		},
	}
}

func impossibleNodes() changes {
	row := seatRow{brain: 1}
	aToken := func(change func(*token)) func(tables) {
		return func(s tables) {
			x := token{digest: abi.Digest{1}, expiresMS: 1, miner: true}
			change(&x)
			s.tokens[x.digest] = x
		}
	}
	return changes{
		"no validator's role": func(s tables) { s.node("n4").Validator = true },
		"no node's role":      func(s tables) { s.roles[addressOf("n3")] = 1 << RoleClient },
		"role without record": func(s tables) { s.roles[addressOf("eve")] = 1 << RoleNode },
		"endpoint":            func(s tables) { s.node("n1").Endpoint = "n1" },
		"region":              func(s tables) { s.node("n3").Region = "a/b" },
		"unsigned region":     func(s tables) { s.node("n3").RegionSignature = [SignatureBytes]byte{} },
		"speed at no time":    func(s tables) { s.node("n3").SpeedMilli = 1 },
		"eight voters": func(s tables) {
			for i := range byte(VotersMax) {
				s.addNode(Node{NodeRecord: NodeRecord{Address: abi.Address{i + 1}, Voter: true}})
			}
		},
		"served for nothing": func(s tables) { s.served[addressOf("eve")] = 1 },
		"served by no entry": func(s tables) { s.served[addressOf("dora")] = 0 },
		"served later":       func(s tables) { s.served[addressOf("dora")] = s.index + 1 },
		"no secret":          aToken(func(t *token) { t.digest = abi.Digest{} }),
		"endless token":      aToken(func(t *token) { t.expiresMS = 0 }),
		"idle token":         aToken(func(t *token) { t.miner = false }),
		"seat at no Brain":   func(s tables) { s.seats.use(seatRow{brain: 2}, addressOf("n1"), 1) },
		"seat of nobody":     func(s tables) { s.seats.use(row, addressOf("eve"), 1) },
		"seat never used":    func(s tables) { s.seats.use(row, addressOf("n1"), 0) },
		"seat used later":    func(s tables) { s.seats.use(row, addressOf("n1"), s.nowMS+1) },
		"one seat too many": func(s tables) {
			for i := range MinersPerBrainMax {
				who := abi.Address{1, byte(i >> 8), byte(i)}
				s.addNode(Node{NodeRecord: NodeRecord{Address: who, Miner: true}})
				s.seats.use(row, who, 1)
			}
		},
	}
}

// impossibleChallenges: n1 asks n2, who has not answered, and n2 asks n3, who has.
func impossibleChallenges() changes {
	open := func(change func(*Challenge)) func(tables) {
		return func(s tables) { s.challenge("c2", change) }
	}
	answered := func(change func(*Challenge)) func(tables) {
		return func(s tables) { s.challenge("c3", change) }
	}
	return changes{
		"asked by nobody":   open(func(x *Challenge) { x.Validator = addressOf("eve") }),
		"asked by a miner":  open(func(x *Challenge) { x.Validator = addressOf("n3") }),
		"nobody is asked":   open(func(x *Challenge) { x.Miner = addressOf("eve") }),
		"no id":             open(func(x *Challenge) { x.ID = [ChallengeIDBytes]byte{} }),
		"no plan":           open(func(x *Challenge) { x.Plan = abi.Digest{} }),
		"no seed":           open(func(x *Challenge) { x.Seed = abi.Digest{} }),
		"no commitment":     open(func(x *Challenge) { x.Commitment = abi.Digest{} }),
		"no rounds":         open(func(x *Challenge) { x.Rounds = 0 }),
		"endless rounds":    open(func(x *Challenge) { x.Rounds = RoundsMax + 1 }),
		"issued at no time": open(func(x *Challenge) { x.IssuedMS = 0 }),
		"issued later":      open(func(x *Challenge) { x.IssuedMS = 1 << 40 }),
		"no deadline":       open(func(x *Challenge) { x.DeadlineMS = 0 }),
		"answer at no time": answered(func(x *Challenge) { x.AnsweredMS = 0 }),
		"answered before":   answered(func(x *Challenge) { x.AnsweredMS = x.IssuedMS - 1 }),
		"answered later":    answered(func(x *Challenge) { x.AnsweredMS = 1 << 40 }),
		"two of one pair": func(s tables) {
			for _, x := range s.Freeze().challenges {
				again := *x
				again.ID[0]++
				s.challenges[again.ID] = &again
			}
		},
	}
}

func impossibleBlobs() changes {
	return changes{
		"same blob again": func(s tables) { s.blobs[abi.Digest{}] = s.blob("m1") },
		"no size":         func(s tables) { s.blob("m1").SizeBytes = 0 },
		"size":            func(s tables) { s.blob("m1").SizeBytes = BlobBytesMax + 1 },
		"no kind":         func(s tables) { s.blob("m1").Kinds = 0 },
		"unknown kind":    func(s tables) { s.blob("m1").Kinds |= 1 },
		"no owner":        func(s tables) { s.blob("m1").Owner = abi.Address{} },
		"region": func(s tables) {
			s.blob("m1").Regions, s.blob("m1").Holders = []string{"a/b"}, nil
		},
		"same holder":     func(s tables) { s.blob("m1").Holders[1] = s.blob("m1").Holders[0] },
		"foreign holder":  func(s tables) { s.blob("m1").Holders = []abi.Address{addressOf("eve")} },
		"revoked in use":  func(s tables) { b := s.blob("anywhere"); b.revoked, b.Holders = true, nil },
		"revoked, held":   func(s tables) { s.blob("out").revoked = true },
		"task's region":   func(s tables) { s.task("t3").Regions = []string{"a/b"} },
		"input elsewhere": func(s tables) { s.task("t2").Regions = []string{"eu", "us"} },
		"output anywhere": func(s tables) { s.blob("out").Regions = nil },
		"run by nobody":   func(s tables) { s.task("t2").Lease.Node = addressOf("eve") },
		"run elsewhere":   func(s tables) { s.task("t2").Lease.Node = addressOf("n3") },
	}
}

// impossibleLibraries: handbook has the collections 3 and 4.
func impossibleLibraries() changes {
	edition := func(i int, change func(*Edition)) func(tables) {
		return func(s tables) { change(&s.libraries["handbook"].Editions[i]) }
	}
	return changes{
		"name":             func(s tables) { s.libraries["handbook"].Name = "a/b" },
		"name of Brain":    func(s tables) { s.libraries["handbook"].Name = "sentiment" },
		"author":           func(s tables) { s.libraries["handbook"].Author = abi.Address{} },
		"no collection":    func(s tables) { s.libraries["handbook"].Editions = nil },
		"no serial":        edition(0, func(e *Edition) { e.Serial = 0 }),
		"same serial":      edition(0, func(e *Edition) { e.Serial = 4 }),
		"same header":      edition(0, func(e *Edition) { e.Header = digestOf("h2") }),
		"no header":        edition(1, func(e *Edition) { e.Header = abi.Digest{} }),
		"later":            edition(1, func(e *Edition) { e.PublishedMS = 1 << 40 }),
		"replaced before":  edition(0, func(e *Edition) { e.PublishedMS++ }),
		"no part":          edition(1, func(e *Edition) { e.Parts = nil }),
		"missing part":     edition(1, func(e *Edition) { e.Parts[0] = digestOf("nothing") }),
		"part of a Brain":  edition(1, func(e *Edition) { e.Parts = []abi.Digest{digestOf("m1")} }),
		"unsorted parts":   edition(1, func(e *Edition) { slices.Reverse(e.Parts) }),
		"kind of no level": func(s tables) { s.level = 1 },
	}
}
