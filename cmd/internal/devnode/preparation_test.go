package devnode

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/startup"
	"github.com/cerberus-host/cerberus/plugins"
)

// answering returns a public Brain that a client can ask.
func answering(t *testing.T, name string) plugins.Brain {
	t.Helper()
	b := blindtest.New(t, func(b *blindtest.Brain) {
		b.Face = nil
		b.Model = b.Model[:4*len(blindtest.Weights())]
		b.Manifest.Name = name

		m := b.Manifest.Model
		m.Sealed, m.Digest, m.Bytes = nil, abi.SumDigest(b.Model), int64(len(b.Model))
	})
	return plugins.Brain{Name: name, Module: b.Module, Model: b.Model}
}

// publish returns a call that seals a new model.
func (r *rig) publish(t *testing.T, terms publish.SealTerms) func(context.Context) error {
	t.Helper()
	b := blindtest.New(t)
	return func(ctx context.Context) error {
		status, err := publish.New(r.user).PublishSealedBrain(ctx, b.Module, b.Model, terms)
		if err == nil && len(status.Unconfirmed()) > 0 {
			return errors.New("the member has not confirmed the seal")
		}
		return err
	}
}

// useSeal publishes a seal and asks it, which must succeed while the preparation is held.
func (r *rig) useSeal(t *testing.T) {
	t.Helper()
	ctx := startup.WithEarlyPass(t.Context())
	check(t, r.publish(t, publish.SealTerms{})(ctx))

	b, err := r.user.Open(ctx, "risk", client.OpenOptions{})
	check(t, err)
	_, err = b.Ask(ctx, []byte(`{"x": 1}`))
	check(t, err)
}

// lists returns a call that fails unless the cluster has exactly these Brains, all active.
func (r *rig) lists(want ...string) func(context.Context) error {
	return func(ctx context.Context) error {
		brains, err := r.user.Brains(ctx)

		var got []string
		for _, b := range brains {
			if len(b.GetActiveModule()) > 0 {
				got = append(got, fmt.Sprint(b.GetNumber(), " ", b.GetName()))
			}
		}
		if err == nil && !slices.Equal(got, want) {
			return fmt.Errorf("the Brains are %q, want %q", got, want)
		}
		return err
	}
}

// askProven fails unless the Brain "second" answers with a proof that the user accepts.
func (r *rig) askProven(ctx context.Context) error {
	b, err := r.user.Open(ctx, "second", client.OpenOptions{Attest: client.AttestWait})
	if err != nil {
		return err
	}

	_, err = b.Ask(ctx, []byte(`{"x": 1}`))
	return err
}

func (r *rig) probe(ctx context.Context) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, r.url+"/readyz", http.NoBody)
	if err != nil {
		return err
	}

	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		err = errors.New(resp.Status)
	}
	return errors.Join(err, resp.Body.Close())
}

func refusedFor(reason string, call func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		err := call(ctx)
		if refused, ok := errors.AsType[*client.RPCError](err); ok && refused.Reason == reason {
			return nil
		}
		return errors.Join(errors.New("want the refusal "+reason), err)
	}
}

func TestSealsWorkWhileOtherCallsWait(t *testing.T) {
	r := newMachine(t).serve(t, Config{Brains: append(squares(t, "first"), answering(t, "second"))})
	plain, early := t.Context(), startup.WithEarlyPass(t.Context())

	takeName := r.publish(t, publish.SealTerms{Name: "first"})
	takeSlot := r.publish(t, publish.SealTerms{Name: "slotted", Brain: 1})
	waiting := map[string]func() error{
		"question":        send(plain, r.askProven),
		"early question":  send(early, r.askProven),
		"early list":      send(early, r.lists("1 first", "2 second")),
		"readiness probe": send(plain, r.probe),
		"seal of a name":  send(early, refusedFor("name_taken", takeName)),
		"seal in a slot":  send(early, refusedFor("invalid_argument", takeSlot)),
		"early description": send(early, func(ctx context.Context) error {
			_, err := r.user.Describe(ctx, "second")
			return err
		}),
	}

	r.useSeal(t)
	r.release(nil)
	check(t, r.finish())

	for name, wait := range waiting {
		if err := wait(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestWaitingCallsLeaveRoomForThePreparation(t *testing.T) {
	r := newMachine(t).serve(t, Config{Brains: squares(t, "first")})

	var waiting []func() error
	for range api.RequestsMaxDefault + 1 {
		waiting = append(waiting, send(t.Context(), r.lists("1 first")))
	}
	r.release(nil)
	check(t, r.finish())

	for _, wait := range waiting {
		// The usual limit applies to the calls once they are released.
		err := wait()
		if refused, ok := errors.AsType[*client.RPCError](err); !ok || refused.Reason != "busy" {
			check(t, err)
		}
	}
}

func TestFailureReleasesWaitingCalls(t *testing.T) {
	full := errors.New("the disk is full")
	broken := plugins.Brain{
		Name: "broken", Module: hosttest.Attach(t, hosttest.EmptyCode(), hosttest.SquareManifest("b")),
	}

	for want, cause := range map[string]error{"development setup: ": full, "register broken: ": nil} {
		r := newMachine(t).serve(t, Config{Brains: []plugins.Brain{broken}})
		wait := send(t.Context(), refusedFor("internal", r.lists()))

		r.release(cause)
		if err := r.finish(); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		check(t, wait())
	}
}

func TestNextStartCompletesAnInterruptedOne(t *testing.T) {
	m, cfg := newMachine(t), Config{Brains: squares(t, "first", "second")}
	r := m.serve(t, cfg)
	wait := send(t.Context(), r.lists())
	check(t, r.publish(t, publish.SealTerms{})(startup.WithEarlyPass(t.Context())))

	r.interrupt()
	if err := r.finish(); !errors.Is(err, context.Canceled) {
		t.Errorf("the preparation ends with %v", err)
	}
	check(t, r.node.Close())
	if err := wait(); !errors.Is(err, client.ErrUnreachable) {
		t.Errorf("the waiting call ends with %v", err)
	}

	r = m.serve(t, cfg)
	r.release(nil)
	check(t, r.finish())
	check(t, r.lists("1 first", "2 second")(t.Context()))
	_, err := publish.New(r.user).SealStatus(t.Context(), "risk")
	check(t, err)
}

// Clients have pinned the Brains of a data directory, so those that come with a newer program
// replace them only if the user names their directory.
func TestPinnedBrainsStay(t *testing.T) {
	m, old := newMachine(t), squares(t, "first", "second")
	module, err := abi.AppendSection(old[1].Module, "newer", nil)
	check(t, err)
	newer := []plugins.Brain{{Name: "second", Module: module}}

	for _, test := range []struct {
		cfg  Config
		want []byte
	}{
		{Config{Brains: old}, old[1].Module},
		{Config{Brains: newer}, old[1].Module},
		{Config{Brains: newer, Replace: true}, module},
	} {
		r := m.serve(t, test.cfg)
		r.release(nil)
		check(t, r.finish())

		listed, err := r.user.Brains(t.Context())
		check(t, err)
		want := Brain{Number: 2, Name: "second", Module: abi.SumDigest(test.want)}
		got, active := r.brains[len(r.brains)-1], abi.Digest(listed[1].GetActiveModule())
		if got != want || active != want.Module {
			t.Errorf("replace %v: got %v with %v active, want %v", test.cfg.Replace, got, active, want)
		}
		check(t, r.node.Close())
	}
}

func TestBusyMachine(t *testing.T) {
	for _, failures := range []int{1, busyAttempts} {
		calls := 0
		err := retryBusy(func() error {
			if calls++; calls > failures {
				return nil
			}
			return errors.Join(client.ErrRefused, &client.RPCError{Reason: "request_expired"})
		})
		if (err == nil) != (failures == 1) || errors.Is(err, client.ErrRefused) {
			t.Errorf("after %d expired requests: %v", failures, err)
		}
	}
}

func TestEmptyDirectoryOfBrains(t *testing.T) {
	if list, err := ReadBrains(t.TempDir(), true); err != nil || len(list) > 0 {
		t.Errorf("an empty directory has %d Brains, %v", len(list), err)
	}
	if _, err := ReadBrains(t.TempDir(), false); !errors.Is(err, client.ErrUsage) {
		t.Errorf("an empty directory without a model gives %v", err)
	}
}
