package publish

import (
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

func TestAgreedQuotas(t *testing.T) {
	one, two := SealUsage{Quotas: SealQuotas{Anybody: 1}}, SealUsage{Quotas: SealQuotas{Anybody: 2}}
	absent := SealUsage{Err: client.ErrUnreachable}
	if q, err := agreedQuotas([]SealUsage{absent, one, one}); err != nil || q.Anybody != 1 {
		t.Errorf("with an absent member: %v, %v", q, err)
	}
	for _, reports := range [][]SealUsage{
		{absent}, {one, one, two}, {one, {Err: &client.RPCError{Reason: "seal_replaced"}}},
	} {
		if q, err := agreedQuotas(reports); q != nil || err == nil {
			t.Errorf("%v agree on %v, %v", reports, q, err)
		}
	}
}
