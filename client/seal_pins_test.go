package client

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// An unwritableStore fails to write while err is set.
type unwritableStore struct {
	base.Store

	err error
}

func (s *unwritableStore) Write(name string, data []byte) error {
	if s.err != nil {
		return s.err
	}
	return s.Store.Write(name, data)
}

func (s *unwritableStore) Create(string, []byte) error { return s.err }

func connectTo(t *testing.T, store base.Store) *connection.Conn {
	t.Helper()
	key, err := identity.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	env := base.Env{Identity: key, Store: store, Rand: rand.Reader, Now: time.Now}
	c, err := connection.New(connection.Config{Env: env, Node: "http://node"})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestOverlayKeepsPins(t *testing.T) {
	disk := &unwritableStore{Store: new(base.MemStore), err: fs.ErrPermission}
	server, other := connectTo(t, disk), connectTo(t, disk.Store)
	pin := func(c *connection.Conn, author byte, serial uint64, want error) {
		t.Helper()
		record := seal.Record{Name: "risk", Author: abi.Address{author}, Serial: serial}
		if err := seals.Remember(c, &seal.Signed{Record: record}, SealOptions{}); !errors.Is(err, want) {
			t.Errorf("author %d, serial %d: got %v, want %v", author, serial, err, want)
		}
	}

	pin(server, 1, 2, fs.ErrPermission)
	warnings := 0
	server.EnableOverlay(func(error) { warnings++ })
	pin(server, 1, 2, nil)
	pin(server, 1, 3, nil)
	pin(server, 1, 2, base.ErrVerification)
	pin(server, 2, 9, base.ErrChanged)
	if warnings != 1 {
		t.Errorf("got %d warnings, want 1", warnings)
	}

	// The next pin reaches a disk that works again.
	disk.err = nil
	pin(server, 1, 4, nil)
	pin(other, 1, 3, base.ErrVerification)

	// It does not overwrite the newer pin of another process.
	disk.err = fs.ErrPermission
	pin(server, 1, 5, nil)
	pin(other, 1, 8, nil)
	disk.err = nil
	pin(server, 1, 6, nil)
	pin(server, 1, 5, base.ErrVerification)
	pin(other, 1, 7, base.ErrVerification)
}
