package feasible_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/feasible"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestUnmet(t *testing.T) {
	t.Parallel()
	both, miner := &cerberusv1.Node{Miner: true, Validator: true}, &cerberusv1.Node{Miner: true}
	three := []*cerberusv1.Node{both, both, both}
	for name, test := range map[string]struct {
		policy *cerberusv1.Policy
		nodes  []*cerberusv1.Node
		flags  string
	}{
		"defaults on one node":  {&cerberusv1.Policy{VerdictQuorum: 1, BlobCopies: 2}, three[:1], ""},
		"all that three can do": {&cerberusv1.Policy{VerdictQuorum: 2, BlobCopies: 3}, three, ""},
		"one more": {
			&cerberusv1.Policy{VerdictQuorum: 3, BlobCopies: 4}, three, "verdict-quorum blob-copies",
		},
		"a miner that is no validator": {
			&cerberusv1.Policy{VerdictQuorum: 2}, []*cerberusv1.Node{both, both, miner}, "",
		},
		"short deadlines": {
			&cerberusv1.Policy{ProofDeadlineMs: 1, VerdictDeadlineMs: 1000, QueueDeadlineMs: 999}, three,
			"proof-deadline queue-deadline",
		},
		"a size without its unit": {
			&cerberusv1.Policy{BlobBytesPerOwnerMax: 10}, three, "blob-bytes-per-owner-max",
		},
	} {
		var flags []string
		for _, warning := range feasible.Unmet(test.policy, test.nodes) {
			flag, _, _ := strings.Cut(warning, " ")
			flags = append(flags, flag)
			if !strings.Contains(warning, "`cerberus cluster policy --"+flag+" 0`") {
				t.Errorf("%s: %q names no fix", name, warning)
			}
		}
		if !slices.Equal(flags, strings.Fields(test.flags)) {
			t.Errorf("%s: warnings about %q, want %q", name, flags, test.flags)
		}
	}
}
