package secagg

import "errors"

var (
	// ErrKey is returned for bytes that are not a usable public key.
	ErrKey = errors.New("invalid public key")
	// ErrFormat is returned for a contribution or a share that cannot be decoded.
	ErrFormat = errors.New("invalid encoding")
	// ErrMask is returned when an envelope does not yield the mask that was committed to.
	ErrMask = errors.New("the envelope does not match the commitment to its mask")
	// ErrVector is returned when a masked vector is not the sum of the committed vector and masks.
	ErrVector = errors.New("the masked vector does not match its commitments")
	// ErrChoice is returned when the proof of one choice in each table is false.
	ErrChoice = errors.New("the proof of one choice in each table is false")
	// ErrSealed is returned when a reader's key does not decrypt a share.
	ErrSealed = errors.New("the reader's key does not decrypt it")
	// ErrSum is returned when a sum or a share is not the one that the commitments determine.
	ErrSum = errors.New("the numbers do not match the contributors' commitments")
)
