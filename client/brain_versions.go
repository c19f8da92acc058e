package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/wording"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// found holds a node's record of a Brain and the selected version.
type found struct {
	*cerberusv1.GetBrainResponse

	version *cerberusv1.ModuleVersion
	module  abi.Digest
}

// lookUp asks the node for a Brain, and refuses a pin that is neither active nor kept.
func (c *Client) lookUp(ctx context.Context, name string, pin *abi.Digest) (*found, error) {
	resp, err := c.conn.Brains.GetBrain(ctx, brainKey(name))
	if err != nil {
		return nil, base.WrapRPC("find Brain "+name, err)
	}
	if err := sameBrain(name, resp.GetBrain()); err != nil {
		return nil, err
	}
	if pin != nil {
		if kept := findKept(resp, *pin); kept != nil {
			return kept, nil
		}
	}

	version, err := selectVersion(resp.GetBrain(), pin)
	if err != nil {
		return nil, err
	}
	digest, err := abi.DigestFromBytes(version.GetModuleDigest())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrVerification, err)
	}
	return &found{resp, version, digest}, nil
}

// selectVersion returns the active version, and refuses a pin that is not the active one.
func selectVersion(brain *cerberusv1.Brain, pin *abi.Digest) (*cerberusv1.ModuleVersion, error) {
	name, active := base.Clean(brain.GetName()), brain.GetActiveModule()
	if len(active) == 0 {
		return nil, fmt.Errorf("%w: Brain %s has no active version", ErrRefused, name)
	}
	for _, v := range brain.GetVersions() {
		if !bytes.Equal(v.GetModuleDigest(), active) {
			continue
		}
		if pin != nil && !bytes.Equal(active, pin[:]) {
			return nil, fmt.Errorf("%w: Brain %s runs sha256:%.32x, %w %s, which its author does not "+
				"offer; review the active version, then name its digest instead", ErrRefused, name, active,
				ErrNotPinned, pin)
		}
		return v, nil
	}
	return nil, fmt.Errorf("%w: the node lists no version %.32x of Brain %s", ErrVerification,
		active, name)
}

// findKept selects a module if the Brain keeps it, and returns nil otherwise. The result lacks the
// response's manifest and texts, because they describe the active version.
func findKept(resp *cerberusv1.GetBrainResponse, module abi.Digest) *found {
	for _, v := range resp.GetBrain().GetVersions() {
		if isKept(v) && bytes.Equal(v.GetModuleDigest(), module[:]) {
			record := &cerberusv1.GetBrainResponse{Brain: resp.GetBrain(), Usual: resp.GetUsual()}
			return &found{record, v, module}
		}
	}
	return nil
}

func isKept(v *cerberusv1.ModuleVersion) bool {
	return v.GetState() == cerberusv1.ModuleState_MODULE_STATE_KEPT
}

// preferPinned returns the version that was pinned at first use if the Brain keeps it, and
// otherwise the active one.
func (c *Client) preferPinned(cluster, ref string, active *found) *found {
	pins, err := c.Pins()
	if err != nil {
		return active // The check of the pin reports it, before any question is sent.
	}
	if pinned, seen := pins.Brains[cluster+"/"+ref]; seen {
		if kept := findKept(active.GetBrainResponse, pinned); kept != nil {
			return kept
		}
	}
	return active
}

// noticeKept tells that a kept version was selected.
func (c *Client) noticeKept(ctx context.Context, ref string, f *found) {
	if !isKept(f.version) {
		return
	}

	active := fmt.Sprintf("%s@sha256:%.32x", ref, f.GetBrain().GetActiveModule())
	c.noticeOnce(ctx, f.module, active, fmt.Sprintf("%s has a new active version; you stay with the "+
		"pinned %s until its author retires it. Review the new one with `cerberus brains %s`, then "+
		"switch with --accept-new, or by its digest if you name one", ref,
		base.Clean(f.version.GetVersion()), active))
}

// noticeKeptSeal tells that a pinned module is asked under another name than the caller gave.
func (c *Client) noticeKeptSeal(ctx context.Context, named, kept *Seal) {
	if named.Kind != SealBrain || named.Subject == kept.Subject {
		return
	}

	active := named.Name + "@" + named.Subject.String()
	c.noticeOnce(ctx, kept.Subject, active, fmt.Sprintf("%s has a new active version; you stay with "+
		"the pinned one, which is kept as %s until its author retires it. Review the new one with "+
		"`cerberus brains %s`, then switch by its digest. If you use an offer's file, ask the vendor "+
		"for a new one instead", named.Name, kept.Name, active))
}

// noticeOnce sends one notice for each pinned and active version, since a server looks its Brains
// up again and again.
func (c *Client) noticeOnce(ctx context.Context, pinned abi.Digest, active, text string) {
	if _, told := c.keptNotices.LoadOrStore(pinned.String()+active, true); !told {
		c.event(ctx, Event{Phase: phases.KeptVersion, Detail: text})
	}
}

// findAny returns the public Brain or else the sealed Brain of a name or number. Only a seal has an
// author, so a caller that names one gets no public Brain. signers are those of findVersion.
func (c *Client) findAny(
	ctx context.Context, name string, pin *abi.Digest, opts SealOptions, signers ...abi.Address,
) (*found, *Seal, error) {
	var public error
	if opts.Author.IsZero() {
		f, err := c.lookUp(ctx, name, pin)
		if err == nil {
			// The two differ if name is a number.
			return f, nil, cmp.Or(seals.RefuseUnsealed(c.conn, name, opts.AcceptNew),
				seals.RefuseUnsealed(c.conn, f.GetBrain().GetName(), opts.AcceptNew))
		}
		if !errors.Is(err, ErrRefused) {
			return nil, nil, err
		}
		public = err
	}
	s, err := c.Seal(ctx, name, opts)
	switch {
	case public != nil && errors.Is(err, ErrNoSeal):
		return nil, nil, public
	case errors.Is(err, ErrNoSeal):
		return nil, nil, fmt.Errorf("%w. Naming an author excludes public Brains", err)
	case errors.Is(err, ErrVerification), errors.Is(err, seal.ErrExpired):
		return nil, nil, base.NotAsked(ctx, name, err)
	case err != nil:
		return nil, nil, err
	case s.Kind != SealBrain:
		return nil, nil, fmt.Errorf("%w: %s %w", ErrUsage, s.Name, wording.ErrSealedList)
	case pin != nil && *pin != s.Subject:
		kept := seals.FindVersion(ctx, c.conn, s, *pin, signers)
		if kept == nil {
			return nil, nil, fmt.Errorf("%w: Brain %s runs %s, %w %s, which its author no longer offers",
				ErrRefused, s.Name, s.Subject, ErrNotPinned, pin)
		}
		c.noticeKeptSeal(ctx, s, kept)
		kept.KeptFor = s.Name
		s = kept
	}
	record := &cerberusv1.Brain{Number: uint32(s.Brain), Name: s.Name, Price: s.Price}
	return &found{GetBrainResponse: &cerberusv1.GetBrainResponse{Brain: record}, module: s.Subject},
		s, nil
}
