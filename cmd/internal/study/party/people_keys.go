package party

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/credential"
)

// memberFile has a person's secret for each pinned issuer.
const memberFile = "member.json"

// MemberKey returns the key that an issuer puts on its list. The first call for an issuer creates
// the secret, and so pins the issuer: a person joins only the studies of pinned issuers.
func MemberKey(
	ctx context.Context, home string, issuer abi.Address,
) (key credential.Key, created bool, err error) {
	store, err := OpenStore(home)
	if err != nil {
		return key, false, err
	}
	f, err := store.Shared(ctx)
	if err != nil {
		return key, false, err
	}
	defer f.Unlock()
	secrets, err := readSecrets(f)
	if err != nil {
		return key, false, err
	}
	secret, pinned := secrets[issuer]
	if pinned {
		return secret.Key(), false, nil
	}
	if _, err := rand.Read(secret[:]); err != nil {
		return key, false, fmt.Errorf("generate member key: %w", err)
	}
	stored := map[abi.Address][]byte{issuer: secret[:]}
	for other, s := range secrets {
		stored[other] = s[:]
	}
	if err := f.WriteJSON(memberFile, stored); err != nil {
		return key, false, err
	}
	return secret.Key(), true, nil
}

// Issuers returns the issuers that the owner of a home directory has pinned, in ascending order.
func Issuers(ctx context.Context, home string) ([]abi.Address, error) {
	store, err := OpenStore(home)
	if err != nil {
		return nil, err
	}
	secrets, err := store.secrets(ctx)
	return issuersOf(secrets), err
}

func issuersOf(secrets map[abi.Address]credential.Secret) []abi.Address {
	return slices.SortedFunc(maps.Keys(secrets), func(a, b abi.Address) int {
		return slices.Compare(a[:], b[:])
	})
}

// secrets returns the member's secrets by issuer.
func (s *Store) secrets(ctx context.Context) (map[abi.Address]credential.Secret, error) {
	f, err := s.Shared(ctx)
	if err != nil {
		return nil, err
	}
	defer f.Unlock()
	return readSecrets(f)
}

func readSecrets(f *Folder) (map[abi.Address]credential.Secret, error) {
	var stored map[abi.Address][]byte
	if _, err := f.ReadJSON(memberFile, &stored); err != nil {
		return nil, err
	}
	secrets := make(map[abi.Address]credential.Secret)
	for issuer, b := range stored {
		if len(b) != len(credential.Secret{}) {
			return nil, fmt.Errorf("%w: %s is corrupt: the secret for %s has %d bytes", client.ErrStore,
				f.path(memberFile), issuer, len(b))
		}
		secrets[issuer] = credential.Secret(b)
	}
	return secrets, nil
}

// keepList records a list of members as one that the owner of a home directory made. An issuer
// endorses only studies of such lists, because anyone can write its address into a list.
func keepList(ctx context.Context, home string, list []byte) error {
	store, err := OpenStore(home)
	if err != nil {
		return err
	}
	f, err := store.Shared(ctx)
	if err != nil {
		return err
	}
	defer f.Unlock()
	return f.Write(ownListFile(abi.SumDigest(list)), list)
}

func ownListFile(list abi.Digest) string { return hex.EncodeToString(list[:]) + ".members" }

// ownList returns a list that [keepList] recorded, or nil.
func (s *Store) ownList(ctx context.Context, digest abi.Digest) ([]byte, error) {
	f, err := s.Shared(ctx)
	if err != nil {
		return nil, err
	}
	defer f.Unlock()
	list, err := f.Read(ownListFile(digest))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return list, err
}

// cacheDir returns the directory for lists and the keys derived from them. It is safe to delete.
func (s *Store) cacheDir() string { return filepath.Join(filepath.Dir(s.root), "cache", "members") }

// A roll is the list of members that a study names, with the study's ranges.
type roll struct {
	*credential.List

	ranges credential.Ranges
}

// parseRoll returns the list in data if it is the one that a study file names.
func parseRoll(file *study.Study, data []byte) (*roll, error) {
	list, err := credential.ParseList(data)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", client.ErrVerification, err)
	case list.Digest() != file.Members:
		return nil, fmt.Errorf("%w: the study names the list %s, but this one is %s",
			client.ErrVerification, file.Members, list.Digest())
	case list.Issuer() != file.Issuer:
		return nil, fmt.Errorf("%w: the study names the issuer %s, but its list is by %s",
			client.ErrVerification, file.Issuer, list.Issuer())
	}
	ranges, err := list.Ranges(whereOf(file))
	if err != nil {
		return nil, fmt.Errorf("%w: the study's \"where\": %w", client.ErrRefused, err)
	}
	return &roll{List: list, ranges: ranges}, nil
}

func whereOf(file *study.Study) map[string][2]uint32 {
	where := make(map[string][2]uint32)
	for _, c := range file.Where {
		where[c.Attribute] = [2]uint32{c.Min, c.Max}
	}
	return where
}

func cachedListFile(list abi.Digest) string { return hex.EncodeToString(list[:]) + ".list" }

// CacheList lets [Session.Open] check studies against a list. Unlike [keepList], it does not let
// the user endorse them.
func CacheList(home string, list []byte) error {
	s, err := OpenStore(home)
	if err != nil {
		return err
	}
	cache, err := client.NewDirStore(s.cacheDir())
	if err != nil {
		return err
	}
	return cache.Write(cachedListFile(abi.SumDigest(list)), list)
}

// checkList refuses a study of people that could never be endorsed, if the home has its list.
func (s *Store) checkList(ctx context.Context, file *study.Study) error {
	list, err := s.ownList(ctx, file.Members)
	if list == nil {
		list, _ = os.ReadFile(filepath.Join(s.cacheDir(), cachedListFile(file.Members))) // optional
	}
	if err != nil || list == nil || abi.SumDigest(list) != file.Members {
		return err
	}
	r, err := parseRoll(file, list)
	if err != nil {
		return err
	}
	return r.checkMinimum(file)
}

// fetchRoll returns the list of a study from the cache or the cluster.
func (s *Session) fetchRoll(ctx context.Context, st *Study) (*roll, error) {
	cache, err := client.NewDirStore(s.Store.cacheDir())
	if err != nil {
		return nil, err
	}
	name := cachedListFile(st.File.Members)
	data, err := cache.Read(name)
	if err != nil || abi.SumDigest(data) != st.File.Members {
		s.progress("downloading the list of members")
		if data, err = s.Client.Members(ctx, st.File.Members); err != nil {
			return nil, err
		}
		if err := cache.Write(name, data); err != nil {
			return nil, err
		}
	}
	return parseRoll(st.File, data)
}

// rollKeys checks the list's powers of tau and derives the keys for credentials from them.
func (s *Session) rollKeys(r *roll) (*credential.Keys, error) {
	s.progress("checking the list of members")
	keys, err := r.Keys(s.Store.cacheDir())
	if err != nil {
		return nil, fmt.Errorf("%w: the list of members: %w", client.ErrVerification, err)
	}
	return keys, nil
}
