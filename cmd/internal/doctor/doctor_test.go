package doctor

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestDoctorKnowsClusters: what is wrong with a cluster is found, with its remedy, and nothing
// else is.
func TestDoctorKnowsClusters(t *testing.T) {
	// A letter for each node: v votes, s votes and is silent, j is to vote and does not yet, l is lost
	// and has no vote any more, m only mines, d does and is silent.
	cluster := func(letters string) []*cerberusv1.Node {
		var nodes []*cerberusv1.Node
		for i, l := range letters {
			n := &cerberusv1.Node{
				Address: []byte{byte(i)}, Voter: strings.ContainsRune("vsjl", l),
				Alive: strings.ContainsRune("vjm", l), Suffrage: cerberusv1.Suffrage_SUFFRAGE_NONVOTER,
			}
			if l == 'v' || l == 's' {
				n.Suffrage = cerberusv1.Suffrage_SUFFRAGE_VOTER
			}
			nodes = append(nodes, n)
		}
		return nodes
	}
	for _, test := range []struct {
		nodes  string
		voters string
		well   bool
		silent string
	}{
		{"v", "1: the state is lost with this node's disk", true, ""},
		{"vmm", "1: the state is lost", true, ""},
		{"vv", "add a third", false, ""},
		{"vvv", "3: the cluster survives the loss of 1", true, ""},
		{"vvvd", "3: the cluster survives the loss of 1", true, "0x03"},
		{"vvs", "2 of 3 voters are alive", false, "0x02"},
		{"vll", "2 of 3 nodes that are to vote are silent and have no vote, as after a recovery: take them " +
			"out (`cerberus cluster remove 0x01`, `cerberus cluster remove 0x02`)", false, "0x01"},
		{"vvvj", "0x03 () is to vote and does not yet", false, ""},
		{"vvvv", "4 voters survive the loss of 1, no more than 3 would", false, ""},
		{"vvvvs", "5: the cluster survives the loss of 1", true, "0x04"},
		{"vvvvv", "5: the cluster survives the loss of 2", true, ""},
	} {
		text, err := checkVoters(cluster(test.nodes), nil)
		if err != nil {
			text = err.Error()
		}
		if (err == nil) != test.well || !strings.HasPrefix(text, test.voters) &&
			!strings.HasSuffix(text, test.voters) {
			t.Errorf("%s: %q, want %q", test.nodes, text, test.voters)
		}
		if err := checkSilent(cluster(test.nodes), nil); (err != nil) != (test.silent != "") ||
			err != nil && !strings.Contains(err.Error(), "silent: "+test.silent) {
			t.Errorf("%s: %v, want %q", test.nodes, err, test.silent)
		} else if err != nil && strings.Contains(err.Error(), "never restart") != (test.nodes == "vll") {
			t.Errorf("%s: wrong advice about restarting: %v", test.nodes, err)
		}
	}
	oneWay := cutLinks{{"\x01", "\x02"}}
	if text, err := checkVoters(cluster("vvv"), oneWay); err == nil {
		t.Errorf("three voters with a failed link: %s", text)
	}
	// The third survivor can lead both ends of one failed link, but not a node that it cannot reach.
	if n := oneWay.tolerance(cluster("vvvvv"), 3); n != 2 {
		t.Errorf("five voters with a failed link survive the loss of %d", n)
	}
	if n := append(oneWay, cutLink{"\x03", "\x02"}).tolerance(cluster("vvvvv"), 3); n != 1 {
		t.Errorf("five voters with two failed links survive the loss of %d", n)
	}
}

// TestDoctorWaitsForSignsOfLife: a new leader takes nodes for alive that it never heard.
func TestDoctorWaitsForSignsOfLife(t *testing.T) {
	leader := &cerberusv1.Node{Leader: true, Alive: true, Version: "v1"}
	never, heard := &cerberusv1.Node{Alive: true}, &cerberusv1.Node{Alive: true, HeardMs: 2}
	for _, test := range []struct {
		name  string
		nodes []*cerberusv1.Node
		wait  bool
	}{
		{"alone", []*cerberusv1.Node{leader}, false},
		{"one was never heard", []*cerberusv1.Node{leader, heard, never}, true},
		{"one was heard before", []*cerberusv1.Node{leader, {Alive: true, HeardMs: 1}}, true},
		{"all were heard", []*cerberusv1.Node{leader, heard}, false},
		{"one is silent", []*cerberusv1.Node{leader, {}}, false},
	} {
		if got := unheard(test.nodes, 1); got != test.wait {
			t.Errorf("%s: waits %t", test.name, got)
		}
	}
}

func reportsOf(h *cerberusv1.NodeHealth) []nodeReport {
	s := &cerberusv1.GetStatusResponse{Health: h}
	return nodeReports([]Contact{{Status: s}}, nil, time.Time{})
}

func TestDoctorKnowsClocksAndStores(t *testing.T) {
	for off, well := range map[time.Duration]bool{
		0: true, clockMax: true, -clockMax: true, clockMax + time.Second: false, -time.Hour: false,
	} {
		if _, err := checkClocks([]nodeReport{{offset: off}}); (err == nil) != well {
			t.Errorf("%s off: %v", off, err)
		}
	}
	_, err := checkClocks([]nodeReport{{offset: time.Hour}, {offset: time.Hour}})
	if err == nil || !strings.HasPrefix(err.Error(), "the clock of this machine is 1h0m0s behind") {
		t.Errorf("two nodes agree, and this machine does not: %v", err)
	}
	for free, well := range map[int64]bool{0: false, 19: false, 20: true, 1 << 40: true} {
		s := &cerberusv1.NodeHealth{DiskFreeBytes: free, DiskFloorBytes: 10}
		if _, err := checkDisks(reportsOf(s)); (err == nil) != well {
			t.Errorf("%d free: %v", free, err)
		}
	}
	tables := func(tasks, accounts uint64) []*cerberusv1.Table {
		return []*cerberusv1.Table{
			{Name: "tasks", Used: tasks, Max: 1000}, {Name: "accounts", Used: accounts, Max: 100},
		}
	}
	if text, err := checkTables(tables(899, 3)); err != nil || !strings.Contains(text, "at 89 %") {
		t.Errorf("%q, %v", text, err)
	}
	for _, full := range [][]*cerberusv1.Table{tables(900, 3), tables(3, 100)} {
		if text, err := checkTables(full); err == nil {
			t.Errorf("a full table: %q", text)
		}
	}
	for _, failing := range []bool{false, true} {
		s := &cerberusv1.NodeHealth{BucketFailing: failing}
		if err := checkBuckets(reportsOf(s)); (err != nil) != failing {
			t.Errorf("the bucket fails: %v, said: %v", failing, err)
		}
	}
}

func TestDoctorKnowsBookings(t *testing.T) {
	check := func(h *cerberusv1.NodeHealth) (f Findings) {
		f.checkBookings([]nodeReport{{NodeHealth: h, name: "node a"}})
		return f
	}

	if f := check(new(cerberusv1.NodeHealth)); len(f) > 0 {
		t.Errorf("a healthy node: %v", f)
	}
	if f := check(&cerberusv1.NodeHealth{VouchersLost: 1}); len(f) != 1 || !f[0].Warning {
		t.Errorf("a lost voucher: %v", f)
	}

	f := check(&cerberusv1.NodeHealth{BookingBacklog: &cerberusv1.BookingBacklog{
		Vouchers: 2, ExpiryMs: 1.9e12, Cause: "of the cause", Fix: "the fix",
	}})
	for _, want := range []string{"node a", "2 vouchers", "the cause", "unpaid", "2030-", "the fix"} {
		if err := f.Err(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("overdue bookings: %v lacks %q", err, want)
		}
	}
}

// TestDoctorWaitsForAnElection checks that a leader's failure a moment ago is not reported as a
// cluster without a leader.
func TestDoctorWaitsForAnElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		elected := time.Now().Add(time.Second)
		e := &examination{config: Config{
			Addresses: []string{"node"},
			Contact: func(context.Context, string) (Contact, error) {
				return Contact{Status: &cerberusv1.GetStatusResponse{Ready: time.Now().After(elected)}}, nil
			},
		}}

		reached := e.reachAfterElection(t.Context())
		if len(reached) != 1 || !reached[0].ready() || len(e.Findings) != 0 {
			t.Errorf("reached %v with findings %v", reached, e.Findings)
		}
	})
}

func TestDoctorChoosesTheCheapestBrain(t *testing.T) {
	brain := func(name, params, price string, bytes int64) *cerberusv1.Brain {
		return &cerberusv1.Brain{Name: name, Price: price, Versions: []*cerberusv1.ModuleVersion{{
			Params: params, ModuleBytes: bytes, State: cerberusv1.ModuleState_MODULE_STATE_ACTIVE,
		}}}
	}
	inactive := brain("inactive", "ckks-13", "", 1)
	inactive.Versions[0].State = cerberusv1.ModuleState_MODULE_STATE_UNSPECIFIED
	name, _ := cheapestBrain([]*cerberusv1.Brain{
		brain("deep", "ckks-14", "", 1), brain("large", "ckks-13", "", 9), inactive,
		brain("priced", "ckks-13", "0.05", 1), brain("insecure", hosttest.Params, "", 1),
		brain("small", "ckks-13", "", 5), brain("language", abi.ParamsMasked, "", 1),
	})
	if name != "small" {
		t.Errorf("chose %q", name)
	}
}
