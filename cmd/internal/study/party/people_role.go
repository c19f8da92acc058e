package party

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"

	"github.com/cerberus-host/cerberus/internal/study/protocol"
)

// A member can also be a site, an owner, an issuer or an aggregator, and these sign with the home's
// identity. The checks in this file run anonymously before such a step, so that a mistaken command
// does not tell the node who sends the next ballot from the same network address.

// check calls test with the study of people that ref names.
func (p *Person) check(ctx context.Context, ref string, test func(*Study) error) error {
	return p.Read(func(s *Session) error {
		st, err := s.Find(ctx, ref)
		if errors.Is(err, ErrUnknown) {
			return refusal(ErrUnknown, "the cluster has no study of people called %.100q; `cerberus "+
				"study list` shows yours, and a site first joins with its table", ref)
		}
		if err != nil {
			return err
		}
		return test(st)
	})
}

// CheckIssuer returns an error unless the user is the issuer of the study that ref names.
func (p *Person) CheckIssuer(ctx context.Context, ref string) error {
	return p.check(ctx, ref, func(st *Study) error { return st.checkIssuer(p.parent.Address()) })
}

// CheckAggregator returns an error unless the user aggregates the study that ref names.
func (p *Person) CheckAggregator(ctx context.Context, ref string) error {
	return p.check(ctx, ref, func(st *Study) error { return st.checkAggregator(p.parent.Address()) })
}

// CheckSite returns an error if ref names a study of people, unless that ended without a result.
func (p *Person) CheckSite(ctx context.Context, ref string) error {
	err := p.check(ctx, ref, func(st *Study) error {
		if st.Ended() || !st.File.People() {
			return nil
		}
		return misuseOfTable(st)
	})
	if errors.Is(err, ErrUnknown) {
		return nil
	}
	return err
}

// CheckReader returns an error unless the home has opened, aggregated or joined as a site the study
// that ref names. It relies on the store, because any owner can name the user as a reader.
func (p *Person) CheckReader(ctx context.Context, ref string) error {
	var live bool
	err := p.check(ctx, ref, func(st *Study) error {
		live = !st.Ended()
		return p.store.update(ctx, st.Digest, func(f *Folder) error {
			for _, name := range []string{ownerKeyFile, readerKeyFile, resultFile} {
				if _, err := os.Stat(f.path(name)); err == nil {
					return nil
				}
			}
			return refusal(protocol.ErrNotReader, "this home is not a reader of study %s; ask its "+
				"owner for the result file", st.Ref())
		})
	})
	if live || !errors.Is(err, ErrUnknown) && !errors.Is(err, protocol.ErrNotReader) {
		return err
	}
	// An anonymous caller sees neither studies of sites nor removed studies.
	site, errSite := p.store.joinedAsSite(ctx, ref)
	owner, errOwner := p.store.opened(ctx, ref)
	result, errResult := (&Session{Store: p.store}).storedResult(ctx, ref)
	if site || owner || result != nil {
		return nil
	}
	return cmp.Or(errSite, errOwner, errResult, err)
}

// opened reports whether the home has opened a study with the name in ref.
func (s *Store) opened(ctx context.Context, ref string) (bool, error) {
	shared, err := s.Shared(ctx)
	if err != nil {
		return false, err
	}
	defer shared.Unlock()
	name, _, _ := strings.Cut(ref, "@")
	files, err := fs.Glob(os.DirFS(shared.path("")), "opening-*.json")
	for _, file := range files {
		var record openingRecord
		if _, err := shared.ReadJSON(file, &record); err != nil {
			return false, err
		}
		if o := new(protocol.Opening); o.UnmarshalBinary(record.Opening) == nil && o.Name == name {
			return true, nil
		}
	}
	return false, err
}
