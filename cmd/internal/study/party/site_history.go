package party

import (
	"context"
	"errors"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/privacy"
)

// siteFile has a [siteRecord].
const siteFile = "site.json"

// siteRecord is a site's consent to one study, and its contribution. It has no row and no sum in
// the clear, and it never expires, because later studies are compared with it.
type siteRecord struct {
	Name      string          `json:"name"`
	Ends      time.Time       `json:"ends"`
	Usage     Usage           `json:"usage"`
	Footprint study.Footprint `json:"footprint"`
	// Noise is nil unless the study is private.
	Noise *privacy.Mechanism `json:"noise,omitempty"`
	// Sums is a digest of the sums to which the site consented, without their noise.
	Sums abi.Digest `json:"sums"`
	// Contribution is the signed message, and Blob has the masked sums. They are set once.
	Contribution []byte `json:"contribution,omitempty"`
	Blob         []byte `json:"blob,omitempty"`
}

// joinedAsSite reports whether the store has a site's consent to a study that ref names. It needs
// no cluster.
func (s *Store) joinedAsSite(ctx context.Context, ref string) (joined bool, err error) {
	r, err := parseReference(ref)
	if err != nil {
		return false, err
	}
	err = s.eachSite(ctx, func(_ *Folder, digest abi.Digest, record siteRecord) error {
		joined = joined || r.matches(record.Name, digest)
		return nil
	})
	return joined, err
}

// eachSite calls visit with the locked folder of each study to which the user consented as a site.
func (s *Store) eachSite(ctx context.Context, visit func(*Folder, abi.Digest, siteRecord) error,
) error {
	digests, err := s.Studies()
	if err != nil {
		return err
	}
	for _, digest := range digests {
		var record siteRecord
		found, err := s.peek(digest, siteFile, &record)
		if found {
			err = s.update(ctx, digest, func(f *Folder) error { return visit(f, digest, record) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// compareWithEarlier sets the overlaps and the spent budget of a consent, from the other studies,
// in any cluster, for which the site has given a share or still can.
func (s *Session) compareWithEarlier(ctx context.Context, c *Consent) error {
	c.Overlaps, c.spent = nil, 0
	return s.Store.eachSite(ctx, func(f *Folder, other abi.Digest, earlier siteRecord) error {
		counts, err := s.mayRelease(f, earlier)
		if other == c.Study.Digest || !counts || err != nil {
			return err
		}

		var found []string
		switch {
		case earlier.Noise == nil && c.record.Noise == nil:
			found = c.record.Footprint.Overlap(earlier.Footprint)
		case earlier.Noise == nil:
			found = []string{"That study was exact, so this one's epsilon does not cover people who " +
				"are in both."}
		case c.record.Noise == nil:
			found = []string{"That study was private, and exact sums undo its guarantee for people who " +
				"are in both."}
		default:
			c.spent += earlier.Noise.Rho()
		}

		for _, sentence := range found {
			c.Overlaps = append(c.Overlaps, Ref(earlier.Name, other)+": "+sentence)
		}
		return nil
	})
}

// mayRelease reports whether the site has made its share of a study, or still has the means to. It
// consults only this home, never a node.
func (s *Session) mayRelease(f *Folder, site siteRecord) (bool, error) {
	released, err := f.released()
	if released || err != nil {
		return released, err
	}

	record, _, err := f.aggregator()
	expired := record.Key == nil && s.Now().After(site.Ends.Add(retention))
	return !record.Left && !expired, err
}

// eraseKeysOfEnded erases the site's keys of the studies that failed before its share. They then no
// longer count as overlaps, which is safe even if the node lied about their end.
func (s *Session) eraseKeysOfEnded(ctx context.Context) error {
	var pending []abi.Digest
	err := s.Store.eachSite(ctx, func(f *Folder, digest abi.Digest, _ siteRecord) error {
		record, _, err := f.aggregator()
		if record.Key != nil {
			pending = append(pending, digest)
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, digest := range pending {
		// A study that cannot be read may be in another cluster, and goes on counting.
		if st, err := s.load(ctx, digest); err == nil {
			if err := s.checkRunning(ctx, st, nil); err != nil && !errors.Is(err, ErrOver) {
				return err
			}
		}
	}
	return nil
}

// checkRunning returns [ErrOver] for a study that can get no result. If the log says that it has
// ended, the user's key is erased first.
func (s *Session) checkRunning(ctx context.Context, st *Study, names Names) error {
	if st.Ended() {
		if err := s.eraseKey(ctx, st); err != nil && !errors.Is(err, ErrShareGiven) {
			return err
		}
	}
	return st.over(s.Now(), names)
}
