// Package member keeps the path of a type that a released signature names. The code of a seal's
// member is in host/internal/seal/member.
package member

import "github.com/cerberus-host/cerberus/host/internal/seal/member"

// Cluster is the result of MemberCluster in package host/service.
type Cluster interface{ member.Cluster }
