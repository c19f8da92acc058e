package client_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// openSquare opens the Brain of [square] with a client that ends with the test.
func openSquare(t *testing.T, cfg client.Config) *client.Brain {
	t.Helper()
	c, err := client.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	brain, err := c.Open(t.Context(), "square", client.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return brain
}

// TestClosedClientSaysSo: with a sandbox of its own, which ends with it, too.
func TestClosedClientSaysSo(t *testing.T) {
	node := square(t)
	c, err := client.New(client.Config{Node: node.URL, AllowInsecureParams: true})
	if err != nil {
		t.Fatal(err)
	}
	brain, err := c.Open(t.Context(), "square", client.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
	_, ask := brain.Ask(t.Context(), []byte("text"))
	_, plain := brain.Plain(t.Context(), []byte("text"))
	_, open := c.Open(t.Context(), "square", client.OpenOptions{})
	for name, err := range map[string]error{"ask": ask, "plain": plain, "open": open} {
		if !errors.Is(err, client.ErrClosed) || errors.Is(err, client.ErrRefused) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestKeysGoDuringARequest: a request whose key goes does not blame the node, and a key that it
// does not need may go.
func TestKeysGoDuringARequest(t *testing.T) {
	node := square(t)
	for name, c := range map[string]struct {
		during func(u *user) error
		want   error
	}{
		"closed": {func(u *user) error { u.Close(); return nil }, client.ErrClosed},
		"its key removed": {func(u *user) error {
			return u.RemoveKey(client.DefaultKey, hosttest.Params)
		}, client.ErrRefused},
		"another key removed": {func(u *user) error {
			return errors.Join(u.NewKey("default2", hosttest.Params),
				u.RemoveKey("default2", hosttest.Params))
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			u := newUser(t, node.URL)
			brain := u.open(t, "square")
			u.wire.before = func(procedure string) {
				if procedure != cerberusv1connect.TaskServiceSubmitTaskProcedure {
					return
				}
				if err := c.during(u); err != nil {
					t.Error(err)
				}
			}
			_, err := brain.Ask(t.Context(), []byte("text"))
			if !errors.Is(err, c.want) || errors.Is(err, client.ErrVerification) {
				t.Errorf("%v", err)
			}
		})
	}
}

// TestNoSuchKey: a key that is not there can be told from a name that no key can have.
func TestNoSuchKey(t *testing.T) {
	u := newUser(t, "http://127.0.0.1:1")
	for name, missing := range map[string]bool{"nobody": true, "no/body": false} {
		_, export := u.ExportKey(name, hosttest.Params)
		remove := u.RemoveKey(name, hosttest.Params)
		for _, err := range []error{export, remove} {
			if !errors.Is(err, client.ErrUsage) || errors.Is(err, client.ErrMissing) != missing {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

// TestWaitingForKeysEnds: a request that waits while another one makes the keys keeps its deadline.
func TestWaitingForKeysEnds(t *testing.T) {
	node := square(t)
	making, goOn := make(chan struct{}), make(chan struct{})
	var first sync.Once
	brain := openSquare(t, client.Config{
		Node: node.URL, Sandbox: sandboxOf(t), AllowInsecureParams: true,
		OnEvent: func(e client.Event) {
			if e.Phase == "make secret key" {
				first.Do(func() { close(making); <-goOn })
			}
		},
	})
	ask := func(ctx context.Context, done chan<- error) {
		_, err := brain.Ask(ctx, []byte("text"))
		done <- err
	}
	slow, late := make(chan error, 1), make(chan error, 1)
	go ask(t.Context(), slow)
	<-making
	ctx, stop := context.WithTimeout(t.Context(), time.Second)
	defer stop()
	go ask(ctx, late)
	select {
	case err := <-late:
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%v", err)
		}
	case <-time.After(hosttest.Patience):
		t.Error("the request did not end with its deadline")
	}
	close(goOn)
	if err := <-slow; err != nil {
		t.Error(err)
	}
}
