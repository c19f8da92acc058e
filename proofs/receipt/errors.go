package receipt

import "errors"

var (
	// ErrFormat is returned for data that is not in its canonical form.
	ErrFormat = errors.New("malformed receipt")
	// ErrVerify is returned if a receipt, a path, a signature or a root does not fit the rest.
	ErrVerify = errors.New("the receipt is not proven")
)
