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
	}
	if !slices.Equal(reports, []int64{20, 55}) {
		t.Errorf("waits were reported after %v seconds", reports)
	}
}
