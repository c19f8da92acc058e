package pulse

import (
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/wording"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

const (
	mib       = 1 << 20
	testFloor = 512 * mib
)

type beat = *peerv1.HeartbeatRequest

// beatWith returns the heartbeat of a node with some free MiB.
func beatWith(free int64, changes ...func(beat)) beat {
	b := &peerv1.HeartbeatRequest{
		DiskFreeBytes: free * mib, Health: &cerberusv1.NodeHealth{DiskFloorBytes: testFloor},
	}
	if b.GetDiskFreeBytes() < testFloor {
		b.Health.NotReadyReason = wording.DiskFull + ": some bytes are free"
	}

	for _, change := range changes {
		change(b)
	}
	return b
}

// A diskRig is a leader whose followers are the voters 1 and 2, and the non-voter 3.
type diskRig struct {
	*Pulse

	now     time.Time
	members []raftstore.MemberStatus
}

func newDiskRig(t *testing.T) *diskRig {
	t.Helper()
	r := &diskRig{now: time.Unix(1e9, 0)}
	r.Pulse, _ = newLeader(t, &r.now)

	for i, node := range []abi.Address{r.Self(), {1}, {2}, {3}} {
		member := raftstore.MemberStatus{Member: raftstore.Member{Address: node}, Voter: i < 3}
		r.members = append(r.members, member)
	}
	return r
}

// step lets a second pass with heartbeats of the followers, and returns the heir's number or 0.
func (r *diskRig) step(free int64, beats ...beat) byte {
	r.now = r.now.Add(time.Second)
	for i, b := range beats {
		r.hear(abi.Address{byte(i + 1)}, b)
	}

	heir, _ := r.heir(gradeOf(free*mib, testFloor), r.members)
	return heir[0]
}

func TestHeir(t *testing.T) {
	stopping := func(b beat) { b.Health.NotReadyReason = "the node is stopping" }
	highFloor := func(b beat) { b.Health.DiskFloorBytes = 100 * testFloor }

	for name, c := range map[string]struct {
		free  int64
		beats []beat
		want  byte
	}{
		"the leader has room":    {512, []beat{beatWith(9000)}, 0},
		"little above the floor": {80, []beat{beatWith(570), beatWith(580)}, 2},
		"within the margin":      {511, []beat{beatWith(513)}, 0},
		"all can only book":      {130, []beat{beatWith(500), beatWith(400)}, 0},
		"all are full":           {1, []beat{beatWith(120), beatWith(130)}, 0},
		"a follower can book":    {80, []beat{beatWith(100), beatWith(200)}, 2},
		"its floor is higher":    {80, []beat{beatWith(20000, highFloor), beatWith(580)}, 2},
		"it is stopping":         {80, []beat{beatWith(9000, stopping), beatWith(580)}, 2},
		"it does not vote":       {80, []beat{beatWith(1), beatWith(1), beatWith(9000)}, 0},
	} {
		r := newDiskRig(t)
		r.step(c.free)
		if got := r.step(c.free, c.beats...); got != c.want {
			t.Errorf("%s: the heir is %d, want %d", name, got, c.want)
		}
	}
}

func TestHeirNeedsLinksToAMajority(t *testing.T) {
	r := newDiskRig(t)
	self, other := r.Self(), abi.Address{2}
	r.step(80)

	b := beatWith(9000)
	b.Health.UnreachableNodes = [][]byte{other[:]}
	b.Health.UnreachableFrom = [][]byte{self[:]}
	if r.step(80, b) != 0 {
		t.Error("the heir is cut off from both other voters")
	}

	b.Health.UnreachableFrom = nil
	if r.step(80, b) != 1 {
		t.Error("one failed link keeps a full leader")
	}
}

func TestLeadDoesNotFlap(t *testing.T) {
	r := newDiskRig(t)
	r.step(9000, beatWith(9000))
	for range 2 {
		if r.step(80) != 0 {
			t.Error("a heartbeat from before the disk filled up has moved the lead")
		}
	}

	// The lead comes back at once, or the transfer fails.
	transfers := 0
	for range 60 {
		transfers += int(r.step(80, beatWith(9000)))
	}
	if transfers != 2 {
		t.Errorf("%d transfers in a minute, want 2", transfers)
	}

	r.now = r.now.Add(time.Minute)
	if r.step(80) != 0 {
		t.Error("the heir has been silent for a minute")
	}
}
