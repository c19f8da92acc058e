package seals

import (
	"context"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// quotaTimeout bounds the wait for a member's quota, and quotaRetryTimeout that for a member that
// has timed out recently. A quota is only information, so it must not delay a table for long.
const (
	quotaTimeout      = 5 * time.Second
	quotaRetryTimeout = 500 * time.Millisecond
)

// Quota is the unused part of an account's quota for a seal, as the members report it.
type Quota struct {
	// Left is the number of questions that the responding members still allow. If the account uses
	// the pool, other accounts can take them.
	Left uint64 `json:"left"`
	// Unlimited reports that the account is the author's.
	Unlimited bool `json:"unlimited,omitempty"`
	// Absent counts the members that did not respond. Their shares are not part of Left.
	Absent int `json:"absent,omitempty"`
}

// AskQuota asks the members of a seal for the remainder of this client's quota. It spends nothing,
// and returns nil if no member responds. The seal must be a result of this client.
func AskQuota(ctx context.Context, c *connection.Conn, s *Seal) *Quota {
	if s.Author == c.Address() {
		return &Quota{Unlimited: true}
	}
	var mu sync.Mutex
	quota, silent := new(Quota), transport.SilentNodes(&c.Env)
	members.InParallel(s.Members, func(_ int, member abi.Address) {
		timeout := quotaTimeout
		if _, found := silent[member.String()]; found {
			timeout = quotaRetryTimeout
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		left, err := quotaAt(ctx, c, s.Signed, member)
		mu.Lock()
		defer mu.Unlock()
		if quota.Left += min(left, seal.QuotaMax); err != nil {
			quota.Absent++
		}
	})
	if quota.Absent == len(s.Members) {
		return nil
	}
	return quota
}

func quotaAt(
	ctx context.Context, c *connection.Conn, s *seal.Signed, member abi.Address,
) (uint64, error) {
	conn, err := c.Transport.DialMember(ctx, member)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	digest := s.Digest()
	resp, err := conn.Calls.GetQuota(ctx, &cerberusv1.GetQuotaRequest{
		Call: &cerberusv1.SealCall{Name: s.Name, SealDigest: digest[:], Member: member[:]},
	})
	return resp.GetQuestionsLeft(), err
}
