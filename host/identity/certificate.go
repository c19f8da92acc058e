package identity

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// certificateLife is how long a certificate is good for from the moment it is made, and
	// certificateBefore how long before it: clocks of nodes differ.
	certificateLife   = 24 * time.Hour
	certificateBefore = time.Hour
	// certificateRenewal is the age at which the next one is made; what is left of its life
	// is for peers whose clock is ahead.
	certificateRenewal = 12 * time.Hour
)

// Certificates makes the TLS certificates of a node: short-lived, self-signed, with a fresh
// P-256 key each, and bound to the node's own key by the extension that libp2p defined for
// this. docs/FORMATS.md describes them under "Node certificates". It is safe for concurrent
// use.
type Certificates struct {
	key *Key
	now func() time.Time

	mu      sync.Mutex
	current *tls.Certificate
	made    time.Time
}

// NewCertificates returns the certificates of a key's address. now is the clock that they
// are dated by.
func NewCertificates(key *Key, now func() time.Time) *Certificates {
	return &Certificates{key: key, now: now}
}

// Address is the account that the certificates are bound to.
func (c *Certificates) Address() abi.Address { return c.key.Address() }

// Current returns a certificate that is good for half a day at least. It makes the next one
// when that is needed, which is why nothing has to run in the background. The caller must
// not change it.
func (c *Certificates) Current() (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// Peers judge by the wall clock, so a certificate is replaced when that is set, either way.
	now := c.now().Round(0)
	age := now.Sub(c.made)
	if c.current != nil && age > -certificateBefore/2 && age < certificateRenewal {
		return c.current, nil
	}
	next, err := c.key.certify(now)
	if err != nil {
		return nil, err
	}
	c.current, c.made = next, now
	return next, nil
}

// certify makes a certificate for a key that nobody else ever sees.
func (k *Key) certify(now time.Time) (*tls.Certificate, error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate certificate key: %w", err)
	}
	public, err := x509.MarshalPKIXPublicKey(private.Public())
	if err != nil {
		return nil, fmt.Errorf("encode certificate key: %w", err)
	}
	binding, err := k.signKey(public)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: k.Address().String()},
		NotBefore: now.Add(-certificateBefore), NotAfter: now.Add(certificateLife),
		SignatureAlgorithm: x509.ECDSAWithSHA256,
		ExtraExtensions:    []pkix.Extension{{Id: signedKeyID(), Value: binding}},
	}
	raw, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		return nil, fmt.Errorf("create certificate: %w", err)
	}
	leaf, err := x509.ParseCertificate(raw)
	if err != nil {
		return nil, fmt.Errorf("create certificate: %w", err)
	}
	return &tls.Certificate{Certificate: [][]byte{raw}, PrivateKey: private, Leaf: leaf}, nil
}

// PeerAddress returns the account that a node's certificate is bound to. chain is the chain that
// the other end of a TLS connection presented, and now the current time. It returns
// [ErrCertificate] unless the chain is one certificate that is currently valid, signed by its own
// P-256 key, and has the extension that binds this key to an account, in its one canonical form,
// and no other.
//
// That identifies the certificate's maker. The TLS handshake proves that the other end has the
// certificate's key.
func PeerAddress(chain []*x509.Certificate, now time.Time) (abi.Address, error) {
	if len(chain) != 1 {
		return abi.Address{}, fmt.Errorf("%w: %d certificates were presented instead of one",
			ErrCertificate, len(chain))
	}
	cert := chain[0]
	switch {
	case now.Before(cert.NotBefore):
		return abi.Address{}, fmt.Errorf("%w: it is not valid before %s, and the local time is %s; compare the "+
			"clocks", ErrCertificate, stamp(cert.NotBefore), stamp(now))
	case now.After(cert.NotAfter):
		return abi.Address{}, fmt.Errorf("%w: it expired at %s, and the local time is %s; compare the "+
			"clocks", ErrCertificate, stamp(cert.NotAfter), stamp(now))
	case len(cert.Extensions) != 1 || !cert.Extensions[0].Id.Equal(signedKeyID()):
		return abi.Address{}, fmt.Errorf("%w: it is not bound to an account", ErrCertificate)
	case !onP256(cert) || cert.SignatureAlgorithm != x509.ECDSAWithSHA256:
		return abi.Address{}, fmt.Errorf("%w: it is not signed with P-256 and SHA-256",
			ErrCertificate)
	}
	err := cert.CheckSignature(cert.SignatureAlgorithm, cert.RawTBSCertificate, cert.Signature)
	if err != nil {
		return abi.Address{}, fmt.Errorf("%w: it is not signed by its own key", ErrCertificate)
	}
	return verifySignedKey(cert.Extensions[0].Value, cert.RawSubjectPublicKeyInfo)
}

func onP256(cert *x509.Certificate) bool {
	public, ok := cert.PublicKey.(*ecdsa.PublicKey)
	return ok && public.Curve == elliptic.P256()
}

// stamp prints a time for people who compare two clocks.
func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
