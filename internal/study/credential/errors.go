package credential

import "errors"

var (
	// ErrKey is returned when a text is not a member key.
	ErrKey = errors.New("invalid member key")
	// ErrList is returned when a list of members is malformed.
	ErrList = errors.New("invalid list of members")
	// ErrPowers is returned when a proof with a list's powers of tau might identify its member.
	ErrPowers = errors.New("the list's setup is unsafe")
	// ErrPolicy is returned when a policy or its ranges are malformed.
	ErrPolicy = errors.New("invalid membership policy")
	// ErrProof is returned when a credential does not verify.
	ErrProof = errors.New("invalid credential")
	// ErrNullifier is returned when a nullifier is not in its canonical form.
	ErrNullifier = errors.New("invalid nullifier")
	// ErrNotListed is returned when a secret's key is not on the list.
	ErrNotListed = errors.New("your member key is not on the issuer's list")
	// ErrOutOfRange is returned when a member's attributes are outside a study's ranges.
	ErrOutOfRange = errors.New("your attributes on the issuer's list do not fit this study")
)
