package service

import (
	"context"
	"errors"
	"io/fs"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// TestSectionsOfModules: a module is read once, one that is not there is asked for again, and a
// section that no client would take is not sent.
func TestSectionsOfModules(t *testing.T) {
	module := []byte("\x00asm\x01\x00\x00\x00")
	for name, content := range map[string][]byte{
		abi.ManifestSection: []byte("{}"), abi.AboutSection: make([]byte, abi.AboutBytesMax+1),
	} {
		var err error
		if module, err = abi.AppendSection(module, name, content); err != nil {
			t.Fatal(err)
		}
	}
	reads, missing := 0, fs.ErrNotExist
	read := func(abi.Digest, int64) ([]byte, error) {
		reads++
		return module, missing
	}
	c := newSectionCache()
	if _, err := c.of(t.Context(), abi.Digest{1}, read); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a module that is not there: %v", err)
	}
	missing = nil
	for range 2 {
		s, err := c.of(t.Context(), abi.Digest{1}, read)
		if err != nil || string(s.manifest) != "{}" || s.about != nil || reads != 2 {
			t.Errorf("%q, %d bytes, %v after %d reads", s.manifest, len(s.about), err, reads)
		}
	}
	c.reading <- struct{}{}
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if _, err := c.of(ctx, abi.Digest{2}, read); !errors.Is(err, context.Canceled) || reads != 2 {
		t.Errorf("a second module at once: %v", err)
	}
}
