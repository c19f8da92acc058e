package bundle

import "github.com/cerberus-host/cerberus/proofs/identity"

// NewestVersion is the newest proof version that this binary can verify; a client sends it when it
// requests a proof.
func NewestVersion() identity.Version { return identity.Versions()[0] }

// Version returns the version of the proof that the statement names, which [Verify] checks it by.
// The error wraps [ErrStatement] and identity.ErrVersion if this program does not know it.
func (b *Bundle) Version() (identity.Version, error) {
	v, err := identity.ParseVersion(b.Statement.Protocol)
	if err != nil {
		return 0, &versionError{err}
	}
	return v, nil
}

// versionError is an [ErrStatement] whose text does not blame the statement.
type versionError struct{ error }

// Unwrap returns both kinds.
func (e *versionError) Unwrap() []error { return []error{ErrStatement, e.error} }
