package client_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

func TestWrongClockIsNamed(t *testing.T) {
	t.Parallel()
	node := hosttest.Start(t, time.Now, nil)
	for want, step := range map[string]time.Duration{
		"15 minutes behind": -15 * time.Minute, "3 days ahead of": 72 * time.Hour,
	} {
		u := newUserBy(t, client.Config{
			Node: node.URL, Store: client.NewMemStore(),
			Now: func() time.Time { return time.Now().Add(step) },
		})
		_, err := u.Tasks(t.Context(), false, 1)
		refusal, ok := errors.AsType[*client.RPCError](err)
		if !ok || refusal.Reason != "signature_expired" || !errors.Is(err, client.ErrRefused) ||
			!strings.Contains(err.Error(), "this machine's clock is "+want+" the cluster's. Set it") {
			t.Errorf("with a clock %s the node's: %v", want, err)
		}
	}
}
