package client

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

const (
	setupFolder = "setups"
	// pinSuffix marks a setup as trusted; setupSuffix is its verifying key, which may come
	// later and from anywhere, since the pin names its digest.
	pinSuffix   = ".pin"
	setupSuffix = ".vk"
	// SetupBytesMax bounds a setup's verifying key.
	SetupBytesMax = 8 << 20
)

// Setup is a proving setup that this client trusts.
type Setup struct {
	Digest abi.Digest `json:"digest"`
	// Kind is "development", "operator", "ceremony" or "transparent". It is empty until the store has
	// the verifying key, which [Client.TrustSetupDigest] does not fetch.
	Kind string `json:"kind"`
	// Size is the number of elements of a committed vector; 0 until the store has the verifying key.
	Size int `json:"size"`
}

// ReadSetup returns the setup that a verifying key describes, without trusting it.
func ReadSetup(key []byte) (Setup, error) {
	v, err := readSetup(key)
	if err != nil {
		return Setup{}, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	return setupOf(v), nil
}

// TrustSetup pins the setup of a verifying key, and stores the key. Any party that knows the
// secrets of a setup can forge attestations under it: trust a ceremony that you took part in or
// checked, one whose digest came from a participant, or the setup of an operator whom you trust.
func (c *Client) TrustSetup(key []byte) (Setup, error) {
	v, err := readSetup(key)
	if err != nil {
		return Setup{}, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	if err := c.keepSetup(v.Digest(), key); err != nil {
		return Setup{}, err
	}
	return setupOf(v), c.pinTrust(v.Digest())
}

// TrustSetupDigest pins a setup by its digest. Its verifying key is taken from the first node, pack
// or directory that has it.
func (c *Client) TrustSetupDigest(d abi.Digest) error { return c.pinTrust(d) }

// RemoveSetup stops trusting a setup and deletes its verifying key.
func (c *Client) RemoveSetup(d abi.Digest) error {
	trusted, err := c.TrustsSetup(d)
	if err != nil {
		return err
	}
	if !trusted {
		return fmt.Errorf("%w: setup %s is not trusted: see `cerberus setup list`", ErrUsage, d)
	}
	files, err := c.conn.Store.List(setupFolder)
	for _, f := range files {
		if strings.HasPrefix(f, setupName(d, ".")) && strings.HasSuffix(f, ownSuffix) {
			err = errors.Join(err, c.conn.Store.Remove(f))
		}
	}
	return errors.Join(err, c.conn.Store.Remove(setupName(d, pinSuffix)),
		c.conn.Store.Remove(setupName(d, setupSuffix)))
}

// Setups lists the setups that are trusted, ordered by digest.
func (c *Client) Setups() ([]Setup, error) {
	files, err := c.conn.Store.List(setupFolder)
	if err != nil {
		return nil, err
	}
	var out []Setup
	for _, f := range files {
		name, ok := strings.CutSuffix(strings.TrimPrefix(f, setupFolder+"/"), pinSuffix)
		if !ok {
			continue
		}
		d, err := abi.ParseDigest("sha256:" + name)
		if err != nil {
			return nil, fmt.Errorf("%w: %s does not name a digest: remove it", ErrStore, f)
		}
		s := Setup{Digest: d}
		v, err := c.findSetup(d, nil)
		switch {
		case err == nil:
			s = setupOf(v)
		case !errors.Is(err, ErrMissing):
			return nil, err
		}
		out = append(out, s)
	}
	return out, nil
}

// SetupKey returns the verifying key of a trusted setup, for distribution.
func (c *Client) SetupKey(d abi.Digest) ([]byte, error) {
	raw, err := c.conn.Store.Read(setupName(d, setupSuffix))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: the verifying key of setup %s is not in the store", ErrMissing, d)
	}
	return raw, err
}

// TrustsSetup reports whether a setup is trusted.
func (c *Client) TrustsSetup(d abi.Digest) (bool, error) {
	_, err := c.conn.Store.Read(setupName(d, pinSuffix))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// trustedSetup returns the verifier of a setup, if this client trusts it and may use it. A
// development setup requires explicit permission.
func (c *Client) trustedSetup(
	d abi.Digest, sources []Source, development bool,
) (opening.Verifier, error) {
	trusted, err := c.TrustsSetup(d)
	if err != nil {
		return nil, err
	}
	if !trusted {
		return nil, untrusted(d, "")
	}
	v, err := c.findSetup(d, sources)
	if err != nil {
		return nil, err
	}
	return v, allowed(v, development)
}

// untrusted returns the error for an untrusted setup. The kind is empty if the verifying key is
// unavailable.
func untrusted(d abi.Digest, kind opening.SetupKind) error {
	condition := "if you have this digest from a trusted source"
	if kind == opening.SetupOperator {
		condition = "it is an operator setup, whose creator could forge attestations; if you trust " +
			"that operator and have this digest from them"
	}
	return base.Explain(fmt.Errorf("%w: %w: you do not trust setup %s; %s, run `cerberus setup trust %s`",
		ErrVerification, ErrSetup, d, condition, d),
		ProblemSetupUntrusted, "digest", d.String(), "kind", string(kind))
}

// allowed refuses a development setup unless the caller permits one.
func allowed(v opening.Verifier, development bool) error {
	if v.Kind() != opening.SetupDevelopment || development {
		return nil
	}
	return base.Explain(fmt.Errorf("%w: %w: %s is a development setup: its creator can forge "+
		"attestations; to try things out, retry with --allow-development-setup", ErrVerification,
		ErrSetup, v.Digest()),
		ProblemDevelopmentSetup, "digest", v.Digest().String(), "kind", string(v.Kind()))
}

// findSetup looks for a verifying key in the store, then in sources. A key from a source is stored
// if the setup is trusted.
func (c *Client) findSetup(d abi.Digest, sources []Source) (opening.Verifier, error) {
	own := func(abi.Digest, int64) ([]byte, error) {
		return c.conn.Store.Read(setupName(d, setupSuffix))
	}
	for i, s := range append([]Source{own}, sources...) {
		key, err := s(d, SetupBytesMax)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		v, err := readSetup(key)
		if err != nil || !v.Digest().Equal(d) {
			continue // damaged, or another one: the digest decides, not the place
		}
		if trusted, err := c.TrustsSetup(d); i > 0 && (trusted || err != nil) {
			return v, errors.Join(err, c.keepSetup(d, key))
		}
		return v, nil
	}
	return nil, fmt.Errorf("%w: the verifying key of setup %s is neither in the client's store, nor "+
		"beside the bundle, nor in a --with directory", ErrMissing, d)
}

func (c *Client) pinTrust(d abi.Digest) error {
	return c.conn.Store.Write(setupName(d, pinSuffix), []byte(d.String()+"\n"))
}

func (c *Client) keepSetup(d abi.Digest, key []byte) error {
	return c.conn.Store.Write(setupName(d, setupSuffix), key)
}

func setupName(d abi.Digest, suffix string) string {
	return setupFolder + "/" + base.HexName(d) + suffix
}

// readSetup parses a complete verifying key.
func readSetup(key []byte) (opening.Verifier, error) {
	v, err := opening.ParseVerifier(key)
	if err != nil {
		return nil, fmt.Errorf("read verifying key: %w", err)
	}
	return v, nil
}

func setupOf(v opening.Verifier) Setup {
	return Setup{Digest: v.Digest(), Kind: string(v.Kind()), Size: v.Size()}
}
