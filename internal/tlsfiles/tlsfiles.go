// Package tlsfiles serves a TLS certificate from two files, and reloads them when they change.
package tlsfiles

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// checkInterval is the least time between two looks at the operator's files.
const checkInterval = time.Second

// expiryNotice is how long before its end a certificate is reported. A short-lived one is reported
// in the last quarter of its life, since automatic renewals are due after two thirds.
const expiryNotice = 14 * 24 * time.Hour

// Pair is the operator's certificate, as it stands in two files now.
type Pair struct {
	certFile, keyFile string
	now               func() time.Time
	log               *slog.Logger

	current atomic.Pointer[tls.Certificate]

	// mu is held by the one handshake that looks at the files; others do not wait for a disk.
	mu     sync.Mutex
	looked time.Time
	// seen has the metadata of both files at the last read, even if that read failed.
	seen [2]fs.FileInfo
	// complaint is the latest error that the log was told of.
	complaint string
	// warned is when the expiry of the current certificate was last logged.
	warned time.Time
}

// Open reads the files. It fails unless they hold a certificate and its key.
func Open(
	certFile, keyFile string, now func() time.Time, log *slog.Logger,
) (*Pair, error) {
	k := &Pair{certFile: certFile, keyFile: keyFile, now: now, log: log, looked: now()}
	if err := k.read(); err != nil {
		return nil, err
	}
	k.warn()
	return k, nil
}

// Expiry returns when the certificate expires, and whether that time is near or past.
func (k *Pair) Expiry() (expiry time.Time, expiring bool) {
	leaf := k.Certificate().Leaf
	return leaf.NotAfter, k.expiring(leaf)
}

// Reload reads the files even if they look unchanged, and logs the outcome.
func (k *Pair) Reload() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.seen, k.complaint = [2]fs.FileInfo{}, ""
	k.refresh()
}

func (k *Pair) expiring(leaf *x509.Certificate) bool {
	return leaf.NotAfter.Sub(k.now()) < min(expiryNotice, leaf.NotAfter.Sub(leaf.NotBefore)/4)
}

// warn logs a certificate that needs renewal, once an hour.
func (k *Pair) warn() {
	leaf, now := k.current.Load().Leaf, k.now()
	if !k.expiring(leaf) || now.Sub(k.warned) < time.Hour {
		return
	}
	k.warned = now
	if now.After(leaf.NotAfter) {
		k.log.Error("the TLS certificate has expired, and clients reject it: renew it",
			"file", k.certFile, "until", leaf.NotAfter)
		return
	}
	k.log.Warn("the TLS certificate expires soon: renew it", "file", k.certFile,
		"until", leaf.NotAfter)
}

// Certificate returns the latest certificate that was whole.
func (k *Pair) Certificate() *tls.Certificate {
	if k.mu.TryLock() {
		defer k.mu.Unlock()
		if now := k.now(); now.Sub(k.looked).Abs() >= checkInterval {
			k.looked = now
			k.refresh()
		}
	}
	return k.current.Load()
}

// refresh reads the files if they changed. While one of them is new and the other is not
// yet, they are no pair, and the old one stays.
func (k *Pair) refresh() {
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
	k.warn()
}

// read reads the files unless they are the ones that were read last.
func (k *Pair) read() error {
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
	k.warned = time.Time{}
	return nil
}

func sameFile(a, b fs.FileInfo) bool {
	return b != nil && os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}
