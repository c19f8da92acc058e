package party

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

// A reference is NAME or NAME@DIGEST, of which the digest may be a prefix.
type reference struct{ name, digits string }

func parseReference(text string) (reference, error) {
	name, digits, pinned := strings.Cut(text, "@")
	digits = strings.ToLower(strings.TrimPrefix(digits, "sha256:"))
	invalid := len(digits) < refDigitsMin || strings.Trim(digits, "0123456789abcdef") != ""
	if name == "" || pinned && invalid {
		return reference{}, misuse("%.100q does not name a study: use NAME or NAME@DIGEST, with at "+
			"least %d hexadecimal digits", text, refDigitsMin)
	}
	return reference{name, digits}, nil
}

func (r reference) matches(name string, digest abi.Digest) bool {
	return name == r.name && strings.HasPrefix(hex.EncodeToString(digest[:]), r.digits)
}

// Find returns the study that ref names, as NAME or NAME@DIGEST. A name alone passes over studies
// that ended without a result, and is refused if several others have it.
func (s *Session) Find(ctx context.Context, ref string) (*Study, error) {
	r, err := parseReference(ref)
	if err != nil {
		return nil, err
	}
	found, invalid, err := s.loadAll(ctx, r)
	if err != nil {
		return nil, err
	}
	live := slices.DeleteFunc(slices.Clone(found), (*Study).Ended)
	switch {
	case len(live) == 1:
		return live[0], nil
	case len(live) > 1:
		refs := make([]string, len(live))
		for i, st := range live {
			refs[i] = fmt.Sprintf("%s (owner %s)", st.Ref(), st.Opening.Owner)
		}
		return nil, misuse("%d studies are called %s; name one of them: %s", len(live), r.name,
			strings.Join(refs, ", "))
	case invalid != nil:
		return nil, invalid
	case len(found) > 0:
		return found[0], nil
	default:
		return nil, refusal(ErrUnknown, "the cluster has no study %.100q for %s; `cerberus study list` "+
			"shows yours, and a study is removed 30 days after it is over, or by a restore from a backup",
			ref, s.Client.Address())
	}
}

// List returns the studies that the cluster shows the user, newest first. It leaves out those that
// fail verification, since any account with the client role can open one.
func (s *Session) List(ctx context.Context) ([]*Study, error) {
	found, _, err := s.loadAll(ctx, reference{})
	return found, err
}

// ListOfSites is like [Session.List] for the newest studies of sites, up to limit. It reads no
// study of people under the user's address, and does not wait for an unreachable cluster.
func (s *Session) ListOfSites(ctx context.Context, limit int) (found []*Study, err error) {
	list, err := s.Client.Studies(ctx, "")
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(list, byOpening)
	for _, x := range slices.Backward(list) {
		if len(found) == limit || !addressOf(x.GetTerms().GetIssuer()).IsZero() {
			continue
		}
		if st, err := s.load(ctx, digestOf(x.GetDigest())); err == nil {
			found = append(found, st)
		} else if !errors.Is(err, client.ErrVerification) && !errors.Is(err, ErrUnknown) {
			return nil, err
		}
	}
	return found, nil
}

// loadAll returns the studies that match r, newest first, and the error of one that failed
// verification. A reference without a name matches all.
func (s *Session) loadAll(ctx context.Context, r reference) (found []*Study, invalid, err error) {
	if err := s.Store.eraseExpired(ctx, s.Now()); err != nil {
		return nil, nil, err
	}
	digests, err := s.digests(ctx, r.name)
	if err != nil {
		return nil, nil, err
	}
	for _, digest := range slices.Backward(digests) {
		if !r.matches(r.name, digest) {
			continue
		}
		var st *Study
		err := s.Retry(ctx, func() (err error) {
			st, err = s.load(ctx, digest)
			return err
		})
		switch {
		case errors.Is(err, client.ErrVerification):
			invalid = err
		case errors.Is(err, ErrUnknown): // it was removed meanwhile
		case err != nil:
			return nil, nil, err
		case r.name == "" || r.matches(st.File.Name, digest):
			found = append(found, st)
		}
	}
	return found, invalid, nil
}

// Refresh reads the study from the log again, and verifies it.
func (s *Session) Refresh(ctx context.Context, st *Study) error {
	return s.Retry(ctx, func() error { return s.refresh(ctx, st) })
}

func (s *Session) refresh(ctx context.Context, st *Study) error {
	now, err := s.load(ctx, st.Digest)
	if err == nil {
		*st = *now
	}
	return err
}
