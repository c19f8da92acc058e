package mcp

import (
	"fmt"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/frontend/requesttest"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

func TestRequests(t *testing.T) {
	g, err := gateway.New(requesttest.NewClient(t), gateway.Options{})
	if err != nil {
		t.Fatal(err)
	}
	h := connect(t, g)
	described, _ := h.call("describe", fmt.Sprintf(`{"name":%q}`, requesttest.Name))

	requesttest.Run(t, func(t *testing.T, row string) requesttest.Outcome {
		t.Helper()
		r, _ := h.call("ask",
			fmt.Sprintf(`{"name":%q,"module":%q,"request":%s}`, requesttest.Name, described.Module, row))
		if r.Status != statusOK {
			return requesttest.Outcome{Refusal: fmt.Sprint(r.Advice, r.Untrusted)}
		}
		return requesttest.OutcomeOf(t, r.Untrusted)
	})
}

func TestDuplicateKeysJoinNoCall(t *testing.T) {
	h := connect(t, new(fakeGateway))
	h.ask(`{"a":2}`)

	if r := h.ask(`{"a":1,"a":2}`); r.Repeated {
		t.Error("a request with a duplicate key got the answer to its last value")
	}
	if r := h.ask(`{"a":1},"request":{"a":2}`); r.Status != statusError {
		t.Errorf("two requests in one call: %+v", r)
	}
}
