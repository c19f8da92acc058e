//go:build slow

package oneround

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/bert"
	"github.com/cerberus-host/cerberus/internal/level"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// callLog records the procedure and size of each call, and marks those with a long deadline.
type callLog struct {
	http.Transport

	mu    sync.Mutex
	calls []string
}

func (l *callLog) RoundTrip(r *http.Request) (*http.Response, error) {
	call := path.Base(r.URL.Path)
	if deadline, _ := r.Context().Deadline(); time.Until(deadline) > 5*time.Minute {
		call = "long " + call
	}
	l.mu.Lock()
	l.calls = append(l.calls, call, fmt.Sprint(r.ContentLength))
	l.mu.Unlock()
	return l.Transport.RoundTrip(r)
}

func TestSealedQuestion(t *testing.T) {
	f := withOutlier(shape{1, 16, 2, 16, 2})
	f.options.Sealed = true
	m, d, report := f.build(t, testLanes)
	ctx, store, log := t.Context(), client.NewMemStore(), new(callLog)
	t.Cleanup(log.CloseIdleConnections)
	connect := func(url string) *client.Client {
		c := must(client.New(client.Config{
			Node: url, Store: store, Transport: log, AllowInsecureParams: true,
		}))
		t.Cleanup(func() { c.Close() })
		return c
	}
	author := connect("http://127.0.0.1:1").Address()
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Config.Admins, o.Config.SealsOf = append(o.Config.Admins, author), []abi.Address{author}
		o.Config.MemoryBytes, o.Engine = report.Sealed.MemberBytes, must(native.New(native.Options{}))
	})
	hosttest.Await(t, "the level", func() bool {
		status, _ := node.Admin.Nodes.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
		return status.GetLevel() >= level.Bootstrapping
	})
	c := connect(node.URL)
	must(publish.New(c).PublishSealedBrain(ctx, d.module, d.blob, publish.SealTerms{}))
	brain := must(c.Open(ctx, "tiny", client.OpenOptions{}))

	interrupted, cancel := context.WithCancel(ctx)
	defer cancel()
	_, err := brain.Ask(client.WithEvents(interrupted, func(e client.Event) {
		if e.Phase == "upload evaluation keys" {
			cancel()
		}
	}), []byte("a b"))
	r := must(brain.Ask(ctx, []byte("a b")))
	if !errors.Is(err, context.Canceled) || r.Bytes.Keys == 0 ||
		r.Bytes.Keys >= report.Costs.KeyBytes {
		t.Errorf("after %v, the upload sent %d bytes", err, r.Bytes.Keys)
	}
	want := bert.Softmax(m.logits(m.Tokens("a b")), 1)
	if got, _ := r.Answer.Get("confidence"); r.Answer.Label != report.Labels[argMax(want)] ||
		math.Abs(got-slices.Max(want)) > 0.02 || len(r.Notices) > 0 || len(r.Precision.Numbers) != 1 ||
		r.Precision.Scores != d.rounding.scheme.Errors()[bert.Output] {
		t.Errorf("got %+v with %+v, want %v", r, r.Precision, want)
	}
	if keys := must(c.Keys()); len(keys) != 1 || !strings.HasPrefix(keys[0].Name, "sealed-") {
		t.Errorf("the keys are %v", keys)
	}

	log.calls = nil
	must(brain.Ask(ctx, []byte("c")))
	usual := log.calls
	if !slices.Contains(usual, "long Run") {
		t.Errorf("the calls are %q", usual)
	}
	for text, want := range map[string]string{
		"a z": fhe.ErrRange.Error(), "a b c d e f g": "9 tokens",
	} {
		log.calls = nil
		_, err := brain.Ask(ctx, []byte(text))
		if !errors.Is(err, client.ErrNoAnswer) || !strings.Contains(err.Error(), want) ||
			!slices.Equal(log.calls, usual) {
			t.Errorf("%q: %v after the calls %q, want %q", text, err, log.calls, usual)
		}
	}
}
