package service

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

func reasonRow(word string) (api.ReasonRow, bool) {
	rows := api.Reasons()
	i := slices.IndexFunc(rows, func(r api.ReasonRow) bool { return string(r.Reason) == word })
	if i < 0 {
		return api.ReasonRow{}, false
	}
	return rows[i], true
}

func TestEveryFailureOfTheStateIsAReason(t *testing.T) {
	for f := state.FailureGuest; f <= state.FailureCancelled; f++ {
		if _, ok := reasonRow(f.String()); !ok {
			t.Errorf("failure %s is no reason", f)
		}
	}
}

func TestEverySentinelHasAReason(t *testing.T) {
	for _, row := range sentinelReasons() {
		if _, ok := reasonRow(string(row.reason)); !ok {
			t.Errorf("%v: reason %s is not in the table", row.err, row.reason)
		}
		var refused *api.Error
		if !errors.As(refusal(fmt.Errorf("context: %w", row.err)), &refused) ||
			refused.Reason != row.reason {
			t.Errorf("%v is refused with %v", row.err, refused)
		}
	}
	unforeseen := errors.New("unforeseen")
	if got := refusal(unforeseen); !errors.Is(got, unforeseen) {
		t.Errorf("an unforeseen error became %v", got)
	}
	both := errors.Join(raftstore.ErrMaybeApplied, raftstore.ErrFailed)
	if got := refusal(both); !errors.Is(got, &api.Error{Reason: api.StorageFailed}) {
		t.Errorf("a failed disk is refused with %v", got)
	}
}

func TestModuleAboveTheLevelIsRefused(t *testing.T) {
	if err := checkLevel(1, 1); err != nil {
		t.Errorf("the cluster's own level: %v", err)
	}
	var refused *api.Error
	if err := checkLevel(2, 1); !errors.As(err, &refused) || refused.Reason != api.Unsupported {
		t.Errorf("a level above: %v", err)
	}
}
