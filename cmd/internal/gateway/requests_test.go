package gateway_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/requesttest"
)

// TestAskRowAddsNotices covers the way of Go programs, which no front end takes.
func TestAskRowAddsNotices(t *testing.T) {
	b, err := requesttest.NewClient(t).Open(t.Context(), requesttest.Name, client.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	table, err := b.ReadRows(strings.NewReader(`{"age":1,"gender":2}`), client.RowOptions{})
	if err != nil {
		t.Fatal(err)
	}

	result, err := b.AskRow(t.Context(), table, 0)
	if err != nil || len(result.Notices) != 1 || !strings.Contains(result.Notices[0], `"gender"`) {
		t.Errorf("got %+v, %v", result, err)
	}
}
