package gateway

import (
	"errors"

	"github.com/cerberus-host/cerberus/client"
)

// ExplainUnknownName returns the error for a name that was refused as a Brain, and then failed as a
// library.
func ExplainUnknownName(asBrain, asLibrary error) error {
	var brain, library *client.RPCError
	if !errors.As(asBrain, &brain) || !errors.As(asLibrary, &library) ||
		library.Reason != CodeUnknownLibrary {
		return asLibrary
	}

	both := *brain
	both.Message += ", nor a library or seal of that name"
	both.Fix = "List Brains, libraries and seals with `cerberus brains`"
	return &both
}
