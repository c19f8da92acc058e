package webui

import (
	"context"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
)

// TestEndsWhenIdle: a forgotten program does not wait for ever.
func TestEndsWhenIdle(t *testing.T) {
	c, err := client.New(client.Config{Node: "http://127.0.0.1:1"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	invited := 0
	err = Run(t.Context(), c, Options{
		Idle: 20 * time.Millisecond, Now: time.Now,
		Invite: func([]string) error { invited++; return nil },
	})
	if err != nil || invited != 1 {
		t.Errorf("it ended with %v, after %d invitations", err, invited)
	}
}

// TestQuestionKeepsItAlive: only this program can open the answer, so it waits until it was seen.
func TestQuestionKeepsItAlive(t *testing.T) {
	s, at := newPage(t)
	answer := make(chan struct{})
	j := s.begin("test", "question", question{}, func(context.Context, *job) { <-answer })
	at.at = at.at.Add(time.Hour)
	if idle := s.Idle(); idle != 0 {
		t.Errorf("idle for %s during a question", idle)
	}
	_, changed := j.view()
	close(answer)
	<-changed
	at.at = at.at.Add(time.Hour)
	if idle := s.Idle(); idle != 0 {
		t.Errorf("idle for %s before the answer was seen", idle)
	}
	j.change(func() { j.seen = true })
	at.at = at.at.Add(time.Hour)
	if idle := s.Idle(); idle != time.Hour {
		t.Errorf("idle for %s after all", idle)
	}
}
