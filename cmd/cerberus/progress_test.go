package main

import (
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
)

func TestRemainingTime(t *testing.T) {
	var p progress
	for i, c := range []struct {
		done int64
		want string
	}{{0, ""}, {50, ""}, {60, ", about 40s left"}, {100, ""}, {10, ""}, {40, ", about 20s left"}} {
		e := client.Event{Phase: "upload", Done: c.done, Total: 100}
		if got := p.remaining(e, time.Unix(int64(10*i), 0)); got != c.want {
			t.Errorf("event %d: got %q, want %q", i, got, c.want)
		}
	}
}
