package client

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// An unwritableStore fails to write while err is set.
type unwritableStore struct {
	Store

	err error
}

func (s *unwritableStore) Write(name string, data []byte) error {
	if s.err != nil {
		return s.err
	}
	return s.Store.Write(name, data)
}

func (s *unwritableStore) Create(string, []byte) error { return s.err }

func TestOverlayKeepsPins(t *testing.T) {
	disk := &unwritableStore{Store: NewMemStore(), err: fs.ErrPermission}
	overlay := &overlayStore{Store: disk}
	server, other := &Client{store: overlay}, &Client{store: disk.Store}
	pin := func(c *Client, author byte, serial uint64, want error) {
		t.Helper()
		record := seal.Record{Name: "risk", Author: abi.Address{author}, Serial: serial}
		if err := c.pinSeal(&seal.Signed{Record: record}, SealOptions{}); !errors.Is(err, want) {
			t.Errorf("author %d, serial %d: got %v, want %v", author, serial, err, want)
		}
	}

	pin(server, 1, 2, fs.ErrPermission)
	warnings := 0
	overlay.enable(func(error) { warnings++ })
	pin(server, 1, 2, nil)
	pin(server, 1, 3, nil)
	pin(server, 1, 2, ErrVerification)
	pin(server, 2, 9, ErrChanged)
	if warnings != 1 {
		t.Errorf("got %d warnings, want 1", warnings)
	}

	// The next pin reaches a disk that works again.
	disk.err = nil
	pin(server, 1, 4, nil)
	pin(other, 1, 3, ErrVerification)

	// It does not overwrite the newer pin of another process.
	disk.err = fs.ErrPermission
	pin(server, 1, 5, nil)
	pin(other, 1, 8, nil)
	disk.err = nil
	pin(server, 1, 6, nil)
	pin(server, 1, 5, ErrVerification)
	pin(other, 1, 7, ErrVerification)
}

func TestOverlayLimits(t *testing.T) {
	s := &overlayStore{Store: &unwritableStore{Store: NewMemStore(), err: fs.ErrPermission}}
	s.enable(nil)

	for i, test := range []struct{ got, want error }{
		{s.Create("keys/a", nil), nil},
		{s.Create("keys/a", nil), fs.ErrExist},
		{s.Create("keycounts/a", nil), fs.ErrPermission},
		{s.Write(receiptName("a"), nil), fs.ErrPermission},
		{s.Write("cache/a", make([]byte, overlayBytesMax+1)), fs.ErrPermission},
	} {
		if !errors.Is(test.got, test.want) {
			t.Errorf("write %d: got %v, want %v", i, test.got, test.want)
		}
	}
}
