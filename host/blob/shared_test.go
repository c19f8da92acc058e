package blob_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
)

// committedByClient returns a store in which a client has uploaded and committed data.
func committedByClient(t *testing.T, data []byte) (*blob.Store, blob.Upload) {
	t.Helper()
	s := open(t, blob.Config{Dir: t.TempDir()})
	u := describe(data, 1)
	u.Posted = true
	start(t, s, u)
	put(t, s, u, data, 0)
	if _, err := s.Commit(u.ID(), u.Owner); err != nil {
		t.Fatal(err)
	}
	return s, u
}

// TestSharedUpload: three clients of one account upload the same blob. The first has committed it,
// and the third starts before the second commits. All succeed and no upload stays open.
func TestSharedUpload(t *testing.T) {
	data := content(100)
	s, u := committedByClient(t, data)
	third, err := s.Start(u, 0, noLimit)
	if err != nil || third.ID != u.ID() || third.ChunkBytes != blob.PostedBytes ||
		len(third.Missing) > 0 {
		t.Errorf("the third client starts: %+v, %v", third, err)
	}
	got, err := s.Finish(u.ID(), u.Owner, func() { t.Error("the blob is stored twice") })
	if err != nil || got != u {
		t.Errorf("the second client commits: %+v, %v", got, err)
	}
	if err := s.PutChunk(u.ID(), u.Owner, 0, data, u.Digest); err != nil {
		t.Errorf("a late chunk: %v", err)
	}
	wantError(t, s.PutChunk(u.ID(), u.Owner, 1, data, u.Digest), blob.ErrChunk)
	if stats, err := s.Stats(); err != nil || stats.Uploads != 0 || stats.Blobs != 1 {
		t.Errorf("%+v, %v", stats, err)
	}
}

// TestCommittedUploadIsNoShortcut: knowing the digest of a stored blob does not replace its bytes,
// for another owner, for another kind, or after the blob was deleted.
func TestCommittedUploadIsNoShortcut(t *testing.T) {
	s, u := committedByClient(t, content(100))
	needsBytes := func(u blob.Upload) {
		t.Helper()
		_, err := s.Commit(u.ID(), u.Owner)
		wantError(t, err, blob.ErrUpload)
		if p, err := s.Start(u, 0, noLimit); err != nil || len(p.Missing) != 1 {
			t.Errorf("%+v, %v", p, err)
		}
		_, err = s.Commit(u.ID(), u.Owner)
		wantError(t, err, blob.ErrIncomplete)
	}
	otherOwner, otherKind := u, u
	otherOwner.Owner = abi.Address{2}
	otherKind.Kind++
	_, err := s.Commit(u.ID(), otherOwner.Owner)
	wantError(t, err, blob.ErrUpload)
	needsBytes(otherOwner)
	needsBytes(otherKind)
	if err := s.Delete(u.Digest); err != nil {
		t.Fatal(err)
	}
	needsBytes(u)
}
