package admin

import (
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// ProfileDurationMax is the longest CPU profile that a node takes.
const ProfileDurationMax = time.Minute

// Profile returns a profile in the format of pprof, and the address of the node that it describes:
// the first of the client's nodes that answers. A CPU profile lasts d, rounded up to whole seconds,
// or 10 seconds if d is 0. It needs the admin role, but no leader.
func (c *Client) Profile(
	ctx context.Context, kind cerberusv1.ProfileKind, d time.Duration,
) (profile []byte, node abi.Address, err error) {
	if d < 0 || d > ProfileDurationMax {
		return nil, node, fmt.Errorf("%w: a profile can last at most %s, not %s", client.ErrUsage,
			ProfileDurationMax, d)
	}
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, node, err
	}
	resp, err := c.conn.Debug.GetProfile(ctx, &cerberusv1.GetProfileRequest{
		Kind: kind, Seconds: uint32((d + time.Second - 1) / time.Second),
	})
	if err != nil {
		return nil, node, base.WrapRPC("get profile", err)
	}
	if len(resp.GetNode()) != abi.AddressBytes {
		return nil, node, fmt.Errorf("%w: the profile names no node", client.ErrVerification)
	}
	return resp.GetProfile(), abi.Address(resp.GetNode()), nil
}

// Diagnostics returns the settings, metrics and latest log messages of the first of the client's
// nodes that answers. It needs the admin role, but no leader.
func (c *Client) Diagnostics(ctx context.Context) (*cerberusv1.GetDiagnosticsResponse, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, err
	}
	resp, err := c.conn.Debug.GetDiagnostics(ctx, &cerberusv1.GetDiagnosticsRequest{})
	return resp, base.WrapRPC("get diagnostics", err)
}
