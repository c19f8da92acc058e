package gateway

import (
	"fmt"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/safeguard"
)

// SignerAdvice says what an answer of two members is worth without [client.OpenOptions.Signers].
const SignerAdvice = "two signatures protect against a faulty node, but not against the author; " +
	"see --signer"

// Safeguards returns the options that a server requires of a Brain's stored results, and those
// that hold for its own. The two differ if garbled rows are only its default, because the CKKS
// results of earlier releases were paid for.
func (g *Gateway) Safeguards(b *client.Brain) (required, own safeguard.Set) {
	required = safeguard.Of(g.options.Open, b.Sealed())
	required.Confidential = b.Sealed() && !b.OnlyGarbles() && !b.OwnKeys()

	own = required
	if b.OnlyGarbles() {
		own.OnlyGarbled = true
		own.LimitKeyUse = true
	}
	return required, own
}

// refuseSigners refuses a list or a library if a signer is required, whose signature they lack.
func (g *Gateway) refuseSigners(kind, name string) error {
	if len(g.options.Open.Signers) == 0 {
		return nil
	}
	return fmt.Errorf("%w: only a sealed Brain can have a required signer; ask the %s %.80q without "+
		"--signer", client.ErrUsage, kind, name)
}
