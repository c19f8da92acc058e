package admin

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Slots lists the slots that are in use, or licensed but empty.
func (c *Client) Slots(ctx context.Context) (brains, empty []*cerberusv1.Brain, err error) {
	resp, err := c.conn.Brains.ListBrains(ctx, &cerberusv1.ListBrainsRequest{})
	if err != nil {
		return nil, nil, base.WrapRPC("list Brains", err)
	}
	return resp.GetBrains(), resp.GetEmpty(), nil
}

// slotFor returns the slot of the Brain with a name. A new Brain gets a slot that holds neither a
// Brain nor a seal: one that the caller has a licence for, or else the first without a licence.
func (c *Client) slotFor(ctx context.Context, name string) (abi.BrainID, error) {
	brains, licensed, err := c.Slots(ctx)
	if err != nil {
		return 0, err
	}

	taken := make(map[abi.BrainID]bool)
	for _, b := range brains {
		if b.GetName() == name {
			return abi.BrainID(b.GetNumber()), nil
		}
		taken[abi.BrainID(b.GetNumber())] = true
	}

	seals, _ := c.Seals(ctx) // If they cannot be listed, the cluster still refuses their slots.
	for _, s := range seals {
		taken[s.Brain] = true
	}

	caller := c.Address()
	for _, b := range licensed {
		id := abi.BrainID(b.GetNumber())
		if !taken[id] && bytes.Equal(b.GetLicence().GetOwner(), caller[:]) {
			return id, nil
		}
		taken[id] = true
	}

	for id := abi.BrainID(1); id <= abi.BrainsMax; id++ {
		if !taken[id] {
			return id, nil
		}
	}
	return 0, fmt.Errorf("%w: all %d slots are taken; free one with `cerberus brain retire`, or with "+
		"`cerberus brain release` if it has a licence", client.ErrRefused, abi.BrainsMax)
}

// ReclaimBrain gives notice to a licence that has been idle for 180 days, and returns the end of
// the notice. If that has passed, it ends the licence and returns the zero time. All numbers must
// be taken.
func (c *Client) ReclaimBrain(ctx context.Context, id abi.BrainID) (time.Time, error) {
	now, err := c.Checkpoint(ctx)
	if err != nil {
		return time.Time{}, err
	}
	resp, err := c.conn.History.ReclaimBrain(ctx, &cerberusv1.ReclaimBrainRequest{
		Brain: uint32(id), Checkpoint: now.Text(), Signatures: now.Signatures,
	})
	if resp.GetNoticeEndsMs() == 0 {
		return time.Time{}, base.WrapRPC("reclaim the Brain", err)
	}
	return time.UnixMilli(resp.GetNoticeEndsMs()), nil
}
