package client_test

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

// comparisonCounter counts the key commitments that a client records as compared.
type comparisonCounter struct {
	client.Store

	written atomic.Int32
}

func (s *comparisonCounter) Write(name string, data []byte) error {
	if strings.HasPrefix(name, "keycommitments/") {
		s.written.Add(1)
	}
	return s.Store.Write(name, data)
}

// TestKeyCommitmentsConcurrently checks that verifications which all find the key commitments
// unknown compare them once between them.
func TestKeyCommitmentsConcurrently(t *testing.T) {
	node, store := provingNode(t), &comparisonCounter{Store: client.NewMemStore()}
	u := newUserWith(t, node.URL, store, true)
	commitKeys(t, node, u)
	pack := export(t, u, ask(t, u, "square", "text").Task, true)
	files, err := store.List("keycommitments")
	if err != nil || len(files) != 1 {
		t.Fatalf("kept %v, %v", files, err)
	}
	if err := store.Remove(files[0]); err != nil {
		t.Fatal(err)
	}
	store.written.Store(0)
	const callers = 3
	var arrived, all sync.WaitGroup
	arrived.Add(callers)
	for range callers {
		all.Go(func() {
			arrive := sync.OnceFunc(arrived.Done)
			defer arrive() // a caller that fails early does not block the others
			ctx := client.WithEvents(t.Context(), func(e client.Event) {
				if e.Phase == "check key commitments" {
					arrive()
					arrived.Wait()
				}
			})
			if _, err := u.Verify(ctx, pack); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if n := store.written.Load(); n != 1 {
		t.Errorf("compared %d times", n)
	}
}
