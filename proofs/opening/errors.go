package opening

import "errors"

var (
	// ErrOpening is returned when an opening does not prove its claim.
	ErrOpening = errors.New("invalid opening")
	// ErrSetup is returned for a setup that is malformed, damaged, of another version or size,
	// or whose parts do not belong together.
	ErrSetup = errors.New("invalid setup")
	// ErrVector is returned for a vector that does not have the setup's size or an element
	// that is too large.
	ErrVector = errors.New("vector cannot be committed")
)
