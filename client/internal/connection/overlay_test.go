package connection

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/cerberus-host/cerberus/client/internal/base"
)

func TestOverlayLimits(t *testing.T) {
	s := &overlayStore{Store: &unwritableStore{Store: new(base.MemStore), err: fs.ErrPermission}}
	s.enable(nil)

	for i, test := range []struct{ got, want error }{
		{s.Create("keys/a", nil), nil},
		{s.Create("keys/a", nil), fs.ErrExist},
		{s.Create("keycounts/a", nil), fs.ErrPermission},
		{s.Write("receipts/a.json", nil), fs.ErrPermission},
		{s.Write("cache/a", make([]byte, overlayBytesMax+1)), fs.ErrPermission},
	} {
		if !errors.Is(test.got, test.want) {
			t.Errorf("write %d: got %v, want %v", i, test.got, test.want)
		}
	}
}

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
