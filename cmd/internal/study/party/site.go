package party

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
)

// Join takes a site through a study after the user's consent: it accepts, contributes and gives
// its share. In between it waits for the other sites, or returns early if wait is false. It
// continues an earlier call wherever that stopped, and leaves c.Study up to date.
func (s *Session) Join(ctx context.Context, c *Consent, wait bool) error {
	if err := s.recordConsent(ctx, c); err != nil {
		return err
	}
	st := c.Study
	steps := []struct {
		// after is the step that all sites must have taken before this one.
		after func(abi.Address) bool
		take  func() error
	}{
		{func(abi.Address) bool { return true }, func() error { return s.Accept(ctx, st) }},
		{st.Accepted, func() error { return s.contribute(ctx, c) }},
		{st.Contributed, func() error { return s.shareAsSite(ctx, st, c.options.Names) }},
	}
	for _, step := range steps {
		ready := false
		err := s.Await(ctx, st, func() (string, error) {
			ready = len(st.missing(step.after)) == 0
			if err := s.checkRunning(ctx, st, c.options.Names); ready || !wait || err != nil {
				return "", err
			}
			return st.Status(s.Now(), c.options.Names), nil
		})
		if !ready || err != nil {
			return err
		}
		if err := step.take(); err != nil {
			return s.explain(ctx, c, err)
		}
	}
	return s.Refresh(ctx, st)
}

// explain replaces a node's refusal of a step by the cause of the study's end, if it has ended.
func (s *Session) explain(ctx context.Context, c *Consent, err error) error {
	if _, ok := errors.AsType[*client.RPCError](err); !ok || s.refresh(ctx, c.Study) != nil {
		return err
	}
	if over := s.checkRunning(ctx, c.Study, c.options.Names); over != nil {
		return over
	}
	return err
}

// recordConsent stores the consent unless a check fails. The shared lock keeps two studies that are
// joined at once from overlooking each other. The stored consent reserves a private study's part of
// the budget.
func (s *Session) recordConsent(ctx context.Context, c *Consent) error {
	shared, err := s.Store.Shared(ctx)
	if err != nil {
		return err
	}
	defer shared.Unlock()
	if !c.Resumed {
		if err := s.compareWithEarlier(ctx, c); err != nil {
			return err
		}
	}
	if err := c.Err(); err != nil {
		return err
	}
	return s.Store.update(ctx, c.Study.Digest, func(f *Folder) error {
		var stored siteRecord
		if _, err := f.ReadJSON(siteFile, &stored); err != nil || stored.Sums == c.record.Sums {
			return err
		}
		if stored.Contribution != nil {
			return tableChanged(c.Study, stored)
		}
		return f.WriteJSON(siteFile, c.record)
	})
}

// contribute sends the site's only contribution, which it computes and stores at the first call.
func (s *Session) contribute(ctx context.Context, c *Consent) error {
	st, published := c.Study, c.Study.contribution(c.me)
	if st.Shared(c.me) {
		return nil
	}
	var record siteRecord
	err := s.Store.update(ctx, st.Digest, func(f *Folder) error {
		switch _, err := f.ReadJSON(siteFile, &record); {
		case err != nil:
			return err
		case record.Sums != c.record.Sums:
			return refusal(ErrTableChanged, "another process has joined study %s with a different "+
				"table, and continues in place of this one", st.Ref())
		case record.Contribution != nil:
			return nil
		case published != nil:
			return storeDiffers(st, "contribution")
		}
		contribution, blob, err := st.Contribute(s.Signer(), &st.Log, st.File.Protect(c.Sums))
		if err != nil {
			return stepError(st, err)
		}
		record.Blob = blob
		if record.Contribution, err = contribution.MarshalBinary(); err != nil {
			return err
		}
		return f.WriteJSON(siteFile, record)
	})
	if err != nil {
		return err
	}
	var contribution protocol.Contribution
	if err := contribution.UnmarshalBinary(record.Contribution); err != nil {
		return fmt.Errorf("%w: the contribution to study %s: %w", client.ErrStore, st.Ref(), err)
	}
	switch {
	case published == nil:
		return s.sendContribution(ctx, &contribution, record.Blob)
	case published.Digest() != contribution.Digest():
		return storeDiffers(st, "contribution")
	default:
		return nil
	}
}

// shareAsSite checks all contributions and gives the share, or ends the study if one does not fit.
func (s *Session) shareAsSite(ctx context.Context, st *Study, names Names) error {
	var blobs protocol.Blobs
	if !st.Shared(s.Client.Address()) { // the cluster drops the contributions soon after the end
		var err error
		if blobs, err = s.Contributions(ctx, st, true); err != nil {
			return err
		}
	}
	err := s.GiveShare(ctx, st, func(key protocol.Key) (protocol.Share, []byte, error) {
		share, blob, err := st.Share(s.Signer(), key, &st.Log, blobs)
		if err != nil {
			err = stepError(st, err)
		}
		return share, blob, err
	})
	fault, ok := errors.AsType[*protocol.FaultError](err)
	if !ok || !errors.Is(err, protocol.ErrUnfit) {
		return err
	}
	if err := s.End(ctx, st, protocol.ErrUnfit.Error(), fault.Party); err != nil {
		return fmt.Errorf("end the study, because %w: %w", fault, err)
	}
	return refusal(ErrOver, "you ended study %s and released nothing, because the contribution of %s "+
		"does not fit: %w", st.Ref(), names.Of(fault.Party), fault.Err)
}

func tableChanged(st *Study, stored siteRecord) error {
	return refusal(ErrTableChanged, "this table's sums differ from those of the %d rows that you have "+
		"contributed to study %s, and a contribution cannot change: run `cerberus study join %[2]s` "+
		"without a table to continue with those, or `cerberus study leave %[2]s`", stored.Usage.Rows,
		st.Ref())
}
