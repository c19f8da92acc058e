package gateway

import (
	"fmt"

	"github.com/cerberus-host/cerberus/client"
)

// WarningKeyNotRenewed is the code of the warning that all questions to a Brain share one key,
// which revealed results can expose. Values: name.
const WarningKeyNotRenewed = "key_not_renewed"

// KeyAdvice tells the user of such a Brain how to protect the key.
const KeyAdvice = "hide all results from the members, even yes-or-no decisions, which could " +
	"reveal the key and every row sent under it"

// A KeyUser is a [client.Brain] or a [client.Description].
type KeyUser interface {
	Sealed() bool
	RenewsKeys() bool
}

// RenewsKeys returns the value of the JSON field "renews_keys", which is nil for a public Brain.
func RenewsKeys(b KeyUser) *bool {
	if !b.Sealed() {
		return nil
	}
	return new(b.RenewsKeys())
}

// deepKeyAdvice is [KeyAdvice] for a public Brain that bootstraps.
const deepKeyAdvice = "hide its numbers from the nodes' operators, who could compute the key " +
	"from them and read every row sent under it"

// keyWarnings warns of a Brain whose key is not renewed, once for each module. b may be nil.
func (g *Gateway) keyWarnings(b *client.Brain) []Warning {
	var advice string
	switch {
	case b == nil:
		return nil
	case b.Sealed() && !b.RenewsKeys() && !b.OnlyGarbles():
		advice = KeyAdvice
	case !b.Sealed() && b.Manifest().Bootstraps():
		advice = deepKeyAdvice
	default:
		return nil
	}

	if _, warned := g.keysWarned.LoadOrStore(b.Module(), true); warned {
		return nil
	}

	return []Warning{{
		Code:   WarningKeyNotRenewed,
		Values: map[string]string{"name": b.Name()},
		Text:   fmt.Sprintf("your key for %s is not renewed: %s", b.Name(), advice),
	}}
}

// RenewalText says whether a client's keys for a sealed Brain are renewed.
func RenewalText(renewed bool) string {
	if renewed {
		return "renewed automatically"
	}
	return "not renewed: clients must " + KeyAdvice
}
