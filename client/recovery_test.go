package client_test

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// The answer of an interrupted question can be fetched, with the same calls whether or not the
// request was refused. A question that needs a rerun is never detached, which would skip its check.
func TestInterruptedQuestionIsDetached(t *testing.T) {
	t.Parallel()
	ctx, node := t.Context(), hosttest.Start(t, time.Now, nil)
	node.Install(1, curved(t))
	u := newUserBy(t, client.Config{Node: node.URL, Store: client.NewMemStore(), RetryTimeout: 1})
	fetch := func(attest client.AttestMode, request string) (calls []string, _ error) {
		brain, err := u.Open(ctx, "curved", client.OpenOptions{Attest: attest})
		if err != nil {
			t.Fatal(err)
		}
		u.wire.refuse = func(procedure string, _ []byte) api.Reason {
			if procedure == cerberusv1connect.TaskServiceWatchTaskProcedure {
				return api.NotReady
			}
			return ""
		}
		_, err = brain.Ask(ctx, []byte(request))
		if !errors.Is(err, client.ErrUnreachable) || !strings.Contains(err.Error(), "may be charged") {
			t.Fatalf("%s: %v", request, err)
		}
		id, err := abi.ParseTaskID(regexp.MustCompile(`[0-9a-f]{64}`).FindString(err.Error()))
		if err != nil {
			t.Fatal(err)
		}
		u.wire.refuse, u.wire.trail = nil, nil
		_, err = brain.Result(ctx, id)
		return u.wire.trail, err
	}
	answered, err := fetch(client.AttestNone, "aaa")
	if err != nil {
		t.Error(err)
	}
	refused, err := fetch(client.AttestNone, "aaaaa")
	if !errors.Is(err, client.ErrRefused) || !slices.Equal(answered, refused) {
		t.Errorf("a refused request: %v, with the calls %q instead of %q", err, refused, answered)
	}
	if _, err := fetch(client.AttestRerun, "aaa"); err != nil {
		t.Errorf("a question that needs a rerun: %v", err)
	}
}
