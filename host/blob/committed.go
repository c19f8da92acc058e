package blob

import "slices"

// Clients of one account that send the same blob share an upload, because its id follows from its
// description. When one of them commits it, the others are still at any step of the protocol. The
// store therefore remembers committed client uploads and treats them as complete: without that, a
// late Start would open an empty upload with the same id under a client that is about to commit.

// committedMax bounds the committed uploads that a store remembers.
const committedMax = 1024

// rememberCommitted records that the blob of a client's upload is stored. The caller holds u.mu.
func (s *Store) rememberCommitted(u *upload) {
	if !u.Posted {
		return
	}
	u.committed = true
	u.chunks = nil
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.committed) == committedMax {
		s.committed = slices.Delete(s.committed, 0, 1)
	}
	s.committed = append(s.committed, u)
}

// lookUp returns the open upload with an id, or else the committed one if its blob is still stored.
// The caller holds mu.
func (s *Store) lookUp(id UploadID) (*upload, bool) {
	if u, ok := s.uploads[id]; ok {
		return u, true
	}
	for _, u := range s.committed {
		if u.id == id && s.blobs[u.Digest] != nil {
			return u, true
		}
	}
	return nil, false
}
