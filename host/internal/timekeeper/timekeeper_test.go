package timekeeper

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/clock/clocktest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

// TestStamp gives one command to a node that has just started, and whose wall clock is a month
// after log time. Only a second clock may move cluster time there.
func TestStamp(t *testing.T) {
	const (
		act   = raftlogv1.CommandType_COMMAND_TYPE_ACT
		join  = raftlogv1.CommandType_COMMAND_TYPE_JOIN_NODE
		other = raftlogv1.CommandType_COMMAND_TYPE_SET_ROLE
	)
	self, member, client, stranger := abi.Address{1}, abi.Address{2}, abi.Address{3}, abi.Address{4}
	standing := func(who abi.Address) (bool, bool) {
		return who == self || who == member, who != stranger
	}
	logged := time.Unix(1e9, 0)
	wall := logged.AddDate(0, 1, 0)
	var refused time.Time
	for _, tt := range []struct {
		name         string
		kind         raftlogv1.CommandType
		signer       abi.Address
		expiry, want time.Time
	}{
		{"client agrees", other, client, wall.Add(time.Minute), wall},
		{"client disagrees", other, client, logged.Add(time.Minute), logged},
		{"stranger agrees", other, stranger, wall.Add(time.Minute), logged},
		{"own command", other, self, wall.Add(memberLife), logged},
		{"member agrees", other, member, wall.Add(memberLife), wall},
		{"member at log time", other, member, logged.Add(memberLife), logged},
		{"member with a third time", other, member, wall.AddDate(1, 0, 0), refused},
		{"current transaction", act, client, wall.Add(time.Minute), wall},
		{"transaction that expired meanwhile", act, client, logged.Add(time.Minute), refused},
		{"current join", join, stranger, wall.Add(time.Minute), wall},
		{"join that expired meanwhile", join, stranger, logged.Add(time.Minute), refused},
	} {
		k := &Keeper{self: self, Clock: clock.New(
			func() time.Time { return wall }, func() time.Time { return logged })}
		got, err := k.stamp(&raftlogv1.Command{
			Type:    tt.kind,
			Request: &raftlogv1.Request{Signer: tt.signer[:], ExpiryMs: tt.expiry.UnixMilli()},
		}, standing)
		if !got.Equal(tt.want) || errors.Is(err, raftstore.ErrUnavailable) != tt.want.IsZero() {
			t.Errorf("%s: got %v, %v; want %v", tt.name, got, err, tt.want)
		}
	}
}

func TestWatchWarnsOfAWrongClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var off time.Duration
		k := New(abi.Address{1}, func() time.Time { return clocktest.Step(time.Now(), off) })
		k.Witness(time.Now().Add(time.Minute), time.Minute)
		watch := func() string {
			var log bytes.Buffer
			ctx, stop := context.WithTimeout(t.Context(), 3*watchInterval/2)
			defer stop()
			k.Watch(ctx, slog.New(slog.NewTextHandler(&log, nil)))
			return log.String()
		}
		if got := watch(); got != "" {
			t.Errorf("a correct clock logs %q", got)
		}
		off = time.Hour
		if got := watch(); !strings.Contains(got, "ahead=1h0m0s") {
			t.Errorf("a clock that is an hour ahead logs %q", got)
		}
	})
}
