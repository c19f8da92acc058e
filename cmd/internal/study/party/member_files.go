package party

import (
	"context"
	"crypto/rand"
	"os"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/study/credential"
)

// ReadMemberFile reads an issuer's table, as [readMembers] does. Every error is a usage error.
func ReadMemberFile(path string, o MemberOptions) (*MemberTable, error) {
	if err := ingest.CheckEncoding(o.Encoding); err != nil {
		return nil, usage.Wrap(err)
	}

	file, err := os.Open(path)
	if err != nil {
		return nil, usage.Wrap(err)
	}
	defer func() { _ = file.Close() }() // Nothing was written.

	table, err := readMembers(file, o)
	if err != nil {
		return nil, usage.Errorf("%s: %w", path, err)
	}
	return table, nil
}

// WriteList makes a new list of the table's members, writes it to path, and keeps a copy in the
// issuer's home directory. It returns the digest by which studies name the list.
func (t *MemberTable) WriteList(
	ctx context.Context, home string, issuer abi.Address, path string,
) (abi.Digest, error) {
	list, err := credential.NewList(issuer, t.Attributes, t.Members, rand.Reader)
	if err != nil {
		return abi.Digest{}, err
	}
	if err := userfile.Create(path, list, 0o644); err != nil {
		return abi.Digest{}, err
	}

	if err := keepList(ctx, home, list); err != nil {
		_ = os.Remove(path) // Without the copy, the list's studies could not be endorsed.
		return abi.Digest{}, err
	}
	return abi.SumDigest(list), nil
}
