package admin

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Time returns the cluster's log time, the clocks of its voters, and the bans.
func (c *Client) Time(ctx context.Context) (*cerberusv1.GetTimeResponse, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, err
	}
	resp, err := c.conn.Times.GetTime(ctx, &cerberusv1.GetTimeRequest{})
	return resp, base.WrapRPC("read the time", err)
}

// SetTime moves a log time that is ahead back to this client's time, which has to agree with the
// nodes' clocks. It needs the admin role and cluster level 5.
func (c *Client) SetTime(ctx context.Context) (*cerberusv1.SetTimeResponse, error) {
	seen, err := c.Time(ctx)
	if err != nil {
		return nil, err
	}
	resp, err := c.conn.Times.SetTime(ctx, &cerberusv1.SetTimeRequest{
		TimeMs: c.conn.Now().UnixMilli(), FromMs: seen.GetLogTimeMs(), Corrections: seen.GetCorrections(),
	})
	return resp, c.toLeader(ctx, base.WrapRPC("set the time", err))
}

// LiftBan lets a node that let leases expire take priced tasks again, and reports whether it was
// banned. It needs the admin role and cluster level 5.
func (c *Client) LiftBan(ctx context.Context, node abi.Address) (bool, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return false, err
	}
	resp, err := c.conn.Times.LiftBan(ctx, &cerberusv1.LiftBanRequest{Node: node[:]})
	return resp.GetChanged(), base.WrapRPC("lift the ban", err)
}
