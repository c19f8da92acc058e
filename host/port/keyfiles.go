package port

import (
	"crypto/tls"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// keyFilesPause is the least time between two looks at the operator's files.
const keyFilesPause = time.Second

// keyFiles is the operator's certificate, as it stands in two files now.
type keyFiles struct {
	certFile, keyFile string
	now               func() time.Time
	log               *slog.Logger

	current atomic.Pointer[tls.Certificate]

	// mu is held by the one handshake that looks at the files; others do not wait for a disk.
	mu     sync.Mutex
	looked time.Time
	// seen is what the files were when they were read last, whatever came of it.
	seen [2]fs.FileInfo
	// complaint is the latest error that the log was told of.
	complaint string
}

// openKeyFiles reads the files. It returns [ErrConfig] if they hold no pair of certificate
// and key.
func openKeyFiles(
	certFile, keyFile string, now func() time.Time, log *slog.Logger,
) (*keyFiles, error) {
	k := &keyFiles{certFile: certFile, keyFile: keyFile, now: now, log: log, looked: now()}
	if err := k.read(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	return k, nil
}

// certificate returns the latest certificate that was whole.
func (k *keyFiles) certificate() *tls.Certificate {
	if k.mu.TryLock() {
		defer k.mu.Unlock()
		if now := k.now(); now.Sub(k.looked).Abs() >= keyFilesPause {
			k.looked = now
			k.refresh()
		}
	}
	return k.current.Load()
}

// refresh reads the files if they changed. While one of them is new and the other is not
// yet, they are no pair, and the old one stays.
func (k *keyFiles) refresh() {
	before := k.current.Load()
	err := k.read()
	complaint := ""
	if err != nil {
		complaint = err.Error()
	}
	switch {
	case err != nil && complaint != k.complaint:
		k.log.Error("reloading the TLS certificate failed; the previous one stays in use",
			"error", err)
	case k.current.Load() != before:
		k.log.Info("reloaded the TLS certificate", "file", k.certFile, "until",
			k.current.Load().Leaf.NotAfter)
	}
	k.complaint = complaint
}

// read reads the files unless they are the ones that were read last.
func (k *keyFiles) read() error {
	var now [2]fs.FileInfo
	for i, name := range []string{k.certFile, k.keyFile} {
		info, err := os.Stat(name)
		if err != nil {
			return fmt.Errorf("TLS certificate: %w", err)
		}
		now[i] = info
	}
	if sameFile(now[0], k.seen[0]) && sameFile(now[1], k.seen[1]) {
		return nil
	}
	// What changes from here on is seen at the next look.
	k.seen = now
	pair, err := tls.LoadX509KeyPair(k.certFile, k.keyFile)
	if err != nil {
		return fmt.Errorf("TLS certificate %s with key %s: %w", k.certFile, k.keyFile, err)
	}
	k.current.Store(&pair)
	return nil
}

func sameFile(a, b fs.FileInfo) bool {
	return b != nil && os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}
