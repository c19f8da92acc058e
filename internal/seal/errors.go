package seal

import "errors"

var (
	// ErrInvalid is returned for a record that is malformed, not signed by its author, or signed for
	// another cluster or name.
	ErrInvalid = errors.New("invalid seal")
	// ErrExpired is returned for a record whose last day has passed.
	ErrExpired = errors.New("the seal has expired")
	// ErrEnvelope is returned for an envelope that cannot be decrypted or belongs to another record.
	ErrEnvelope = errors.New("invalid envelope")
	// ErrRecipient is returned for a recipient that is malformed or not signed by its member.
	ErrRecipient = errors.New("invalid recipient")
	// ErrKey is returned for a malformed seal key.
	ErrKey = errors.New("invalid seal key")
)
