package pool

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

func TestDrawFollowsBond(t *testing.T) {
	// The first three accounts have 10, 30 and 20 % of all bonds. The third splits its bond.
	bonds := [][]uint64{{100}, {300}, slices.Repeat([]uint64{20}, 10), {400}}
	const tasks = 4000
	var wins [4]float64
	for n := range int64(tasks) {
		task, winner, lowest := state.Task{SubmittedMS: n}, 0, math.Inf(1)
		for account, list := range bonds {
			for i, bond := range list {
				p := state.Pool{Address: abi.Address{byte(account), byte(i)}, Bond: bond}
				if d := draw(&task, p); d < lowest {
					winner, lowest = account, d
				}
			}
		}
		wins[winner]++
	}
	for account, want := range []float64{0.1, 0.3, 0.2, 0.4} {
		if got := wins[account] / tasks; math.Abs(got-want) > 0.025 {
			t.Errorf("account %d wins %.3f of the draws, want %.1f", account, got, want)
		}
	}
}

func FuzzParseReport(f *testing.F) {
	output := []*cerberusv1.WorkBlob{{Name: "y", Data: []byte{1}}}
	long := make([]byte, framingBytes+1)
	for _, m := range []*cerberusv1.WorkReport{
		{Outputs: output, Engine: "native", Claim: []byte{2}},
		{Bundle: long, Statement: []byte{3}},
		{Failure: "internal", Message: "text"},
		{Outputs: slices.Repeat(output, abi.OutputsMax+1)},
		{Outputs: slices.Repeat(output, 1000)},
		{Outputs: []*cerberusv1.WorkBlob{{Name: string(long)}}},
		{Claim: long},
	} {
		data, _ := proto.Marshal(m)
		f.Add(data)
		f.Add(data[:len(data)-1])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := parseReport(data)
		if err != nil {
			if !errors.Is(err, errReport) {
				t.Errorf("error %v does not wrap errReport", err)
			}
			return
		}
		logged := len(m.GetClaim()) + len(m.GetEngine()) + len(m.GetStatement()) + len(m.GetReason())
		for _, o := range m.GetOutputs() {
			logged += len(o.GetName())
		}
		if n := len(m.GetOutputs()); n > abi.OutputsMax || logged > framingBytes {
			t.Errorf("accepted %d outputs, and %d bytes for the log", n, logged)
		}
	})
}

func TestParseReportBoundsAllocations(t *testing.T) {
	emptyOutputs := bytes.Repeat([]byte{0x0a, 0}, 10_000)
	if n := testing.AllocsPerRun(1, func() { parseReport(emptyOutputs) }); n > 100 {
		t.Errorf("%.0f allocations for an invalid report", n)
	}
}

func TestUnfinishedUploadsGiveWay(t *testing.T) {
	r := &Relay{uploads: map[state.Index]*upload{}}
	for i := range state.Index(4) {
		r.uploads[i] = &upload{bonded: i > 0, data: make([]byte, 10), began: time.Unix(int64(i), 0)}
	}
	r.makeRoom(r.uploads[3], 25)
	for i, want := range []int{10, 0, 10, 10} {
		if got := len(r.uploads[state.Index(i)].data); got != want {
			t.Errorf("upload %d has %d bytes, want %d", i, got, want)
		}
	}
}
