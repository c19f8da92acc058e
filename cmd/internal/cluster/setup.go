package cluster

import (
	"bytes"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A SetupMatch says how the proving setup that a node has loaded compares with the cluster's. Its
// values appear in JSON.
type SetupMatch string

// The results of [CompareSetup].
const (
	SetupUnreported SetupMatch = ""
	SetupSame       SetupMatch = "same"
	SetupDifferent  SetupMatch = "different"
	SetupNone       SetupMatch = "none"
)

// CompareSetup compares the setup in a node's report with the cluster's.
func CompareSetup(setup *cerberusv1.Setup, h *cerberusv1.NodeHealth) SetupMatch {
	switch {
	case h == nil:
		return SetupUnreported
	case len(h.GetSetupDigest()) == 0:
		return SetupNone
	case bytes.Equal(h.GetSetupDigest(), setup.GetDigest()):
		return SetupSame
	default:
		return SetupDifferent
	}
}
