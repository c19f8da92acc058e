package gateway_test

import (
	"slices"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

func TestReportWaits(t *testing.T) {
	var now int64
	var reports []int64
	event := gateway.ReportWaits(func() time.Time { return time.Unix(now, 0) },
		func(string) { reports = append(reports, now) })
	for ; now < 60; now += 5 {
		if now == 10 {
			event(client.Event{Phase: "upload"})
		}
		event(client.Event{Phase: "wait for the node"})
		event(client.Event{Phase: "overdue"})
		event(client.Event{Phase: "loss"})
	}
	if !slices.Equal(reports, []int64{20, 55}) {
		t.Errorf("waits were reported after %v seconds", reports)
	}
}

func TestReportStalls(t *testing.T) {
	var now int64
	var lines []string
	event := gateway.ReportWaits(func() time.Time { return time.Unix(now, 0) },
		func(line string) { lines = append(lines, line) })
	for ; now < 60; now += 5 {
		event(client.Event{Phase: "task queued", Detail: "no miner"})
		event(client.Event{Phase: "wait for a machine", Detail: "no miner"})
	}
	if want := slices.Repeat([]string{"the task waits: no miner"}, 2); !slices.Equal(lines, want) {
		t.Errorf("got %q, want %q", lines, want)
	}
}
