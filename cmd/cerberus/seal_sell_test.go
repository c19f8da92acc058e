package main

import (
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

func TestSaleWithAbsentMember(t *testing.T) {
	t.Parallel()
	c := hosttest.StartCluster(t, time.Now, 3, func(_ int, o *host.Options) {
		o.Config.SealsOf = o.Config.Admins
	})
	p := clusterPatient(t, c)
	p.healthy()
	p.publishList(2)
	c.Stop(2)
	for flag, want := range map[string]int{"--quiet": exitFailure, "--order=1": exitOK} {
		_, stderr, code := p.run("seal", "sell", "watch", abi.Address{1}.String(), "5", flag)
		if code != want || !strings.Contains(stderr, "is complete and must not be repeated") {
			t.Errorf("%s: exit code %d: %s", flag, code, stderr)
		}
	}
	_, stderr, code := p.run("seal", "reconcile", "watch")
	if code == exitOK || !strings.Contains(stderr, "no member has reported") {
		t.Errorf("reconcile: exit code %d: %s", code, stderr)
	}

	stdout, stderr, code := p.run("seal", "move", abi.Address{1}.String(), abi.Address{2}.String())
	if code != exitFailure || !strings.Contains(stderr, "the move is incomplete") ||
		!strings.Contains(strings.Join(strings.Fields(stdout), " "), "watch 10 0 10 0") {
		t.Errorf("move: exit code %d: %s%s", code, stdout, stderr)
	}
}
