package client_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

// overtakenStore calls overtake once, just before the first key set is stored.
type overtakenStore struct {
	client.Store

	overtake func()
}

func (s *overtakenStore) before(name string) {
	if overtake := s.overtake; strings.HasPrefix(name, "keysets/") && overtake != nil {
		s.overtake = nil
		overtake()
	}
}

func (s *overtakenStore) Write(name string, data []byte) error {
	s.before(name)
	return s.Store.Write(name, data)
}

func (s *overtakenStore) Create(name string, data []byte) error {
	s.before(name)
	return s.Store.Create(name, data)
}

// TestClientsAgreeOnAKeySet: two clients of one store generate a key set concurrently. Both use the
// one that was stored first, so the cluster holds no key set that the store cannot name.
func TestClientsAgreeOnAKeySet(t *testing.T) {
	node := square(t)
	store := client.NewMemStore()
	fast := newUserOf(t, node.URL, store)
	slow := newUserOf(t, node.URL, &overtakenStore{store, func() { ask(t, fast, "square", "text") }})
	if r := ask(t, slow, "square", "text"); r.Answer.Label != "yes" || r.Bytes.Keys != 0 {
		t.Errorf("the slower client answers %q and uploads %d bytes of keys", r.Answer.Label,
			r.Bytes.Keys)
	}
}
