// Package safeguard lists the options that make a result safe to trust or to show.
//
// A result that was accepted under weaker options must not reach a stricter client. Every store of
// results therefore keeps a [Set] with them, and compares it with that of its reader: the outputs
// of tables, the caches of scorers, and the replies of a server. A new option of this kind belongs
// in [Of]. docs/FORMATS.md specifies the stored forms.
package safeguard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// A Set has the options under which some results were accepted, or which a client requires.
type Set struct {
	Attest      client.AttestMode `json:"attest,omitempty"`
	Development bool              `json:"development,omitempty"`
	OneNode     bool              `json:"one_node,omitempty"`
	// OnlyGarbled is --garbled=always. It uses no key, and thus implies LimitKeyUse.
	OnlyGarbled bool `json:"only_garbled,omitempty"`
	LimitKeyUse bool `json:"limit_key_use,omitempty"`
	// Confidential is --confidential-results, under which the callers of a server share keys. Only
	// servers set it.
	Confidential bool `json:"confidential,omitempty"`
	// Signers is sorted.
	Signers []abi.Address `json:"signers,omitempty"`
	// Assumed reports that some of the results come from a release that recorded no options.
	Assumed bool `json:"assumed,omitempty"`
}

// Of returns the safeguards among the options with which a public or sealed Brain was opened.
func Of(o client.OpenOptions, sealed bool) Set {
	onlyGarbled := o.Garbled == client.GarbledAlways
	return Set{
		Attest:      o.Attest,
		Development: o.AllowDevelopmentSetup,
		OneNode:     o.OneNode,
		OnlyGarbled: onlyGarbled,
		LimitKeyUse: onlyGarbled || o.LimitKeyUse && sealed,
		Signers:     sorted(o.Signers),
	}
}

func sorted(list []abi.Address) []abi.Address {
	return slices.Compact(slices.SortedFunc(slices.Values(list), seal.CompareAddresses))
}

// String returns the text from which the names of jobs are derived. It must not change for any
// existing option, or their results would be paid for again.
func (s Set) String() string {
	text := fmt.Sprintf("attest=%s one-node=%t development=%t", s.Attest, s.OneNode, s.Development)
	switch {
	case s.OnlyGarbled:
		text += " garbled=always"
	case s.LimitKeyUse:
		text += " limit-key-use"
	}

	var signers strings.Builder
	for _, signer := range s.Signers {
		fmt.Fprintf(&signers, " signer=%x", signer[:])
	}
	return text + signers.String()
}

// Stored returns the safeguards of results that a client with s has found. If the results have no
// record, they get the benefit of the doubt, since they were paid for. But no release without
// records could require a signer.
func (s Set) Stored(record *Set) Set {
	if record != nil {
		return *record
	}

	s.Signers = nil
	s.Assumed = true
	return s
}

// Merge returns the safeguards that hold for the results of s and of other together.
func (s Set) Merge(other Set) Set {
	if !other.Checks() {
		s.Attest = other.Attest
	}
	s.Development = s.Development || other.Development
	s.OneNode = s.OneNode || other.OneNode
	s.OnlyGarbled = s.OnlyGarbled && other.OnlyGarbled
	s.LimitKeyUse = s.LimitKeyUse && other.LimitKeyUse
	s.Confidential = s.Confidential || other.Confidential
	s.Assumed = s.Assumed || other.Assumed

	if len(s.Signers) == 0 || len(other.Signers) == 0 {
		s.Signers = nil
	} else {
		s.Signers = sorted(slices.Concat(s.Signers, other.Signers))
	}
	return s
}

// Checks reports whether an answer is checked before it is decrypted. For the default of releases
// up to 0.8.0 that depended on the node, so only their answers themselves can tell.
func (s Set) Checks() bool {
	return s.Attest != client.AttestNone && s.Attest != client.AttestLater
}

// Lacks returns a phrase such as "without --limit-key-use" if results with the safeguards s must
// not reach a client that requires others, and otherwise "".
func (s Set) Lacks(required Set) string {
	return cmp.Or(s.LacksProtection(required), s.LacksCheck(required))
}

// LacksProtection is [Set.Lacks] for the options whose absence a row of a table does not show.
func (s Set) LacksProtection(required Set) string {
	untrusted := slices.IndexFunc(s.Signers, func(signer abi.Address) bool {
		return !slices.Contains(required.Signers, signer)
	})

	switch {
	case len(required.Signers) > 0 && len(s.Signers) == 0:
		return "without --signer"
	case len(required.Signers) > 0 && untrusted >= 0:
		return "with --signer " + s.Signers[untrusted].String()
	case required.OnlyGarbled && !s.OnlyGarbled:
		return "without --garbled=always"
	case required.LimitKeyUse && !s.LimitKeyUse:
		return "without --limit-key-use"
	case s.Confidential && !required.Confidential:
		return "with --confidential-results"
	}
	return ""
}

// LacksCheck is [Set.Lacks] for the options that show in the attestation of each row.
func (s Set) LacksCheck(required Set) string {
	switch {
	case s.OneNode && !required.OneNode:
		return "with --one-node"
	case s.Development && !required.Development:
		return "with --allow-development-setup"
	case !s.Checks() && required.Checks():
		return "with --attest=" + string(s.Attest)
	}
	return ""
}

// Doubt returns a warning if a protection that a client requires is only assumed, and otherwise "".
func (s Set) Doubt(required Set) string {
	if !s.Assumed || !required.LimitKeyUse {
		return ""
	}

	flag := "--limit-key-use"
	if required.OnlyGarbled {
		flag = "--garbled=always"
	}
	return "an earlier release has answered some of these rows, and did not record whether it had " + flag
}
