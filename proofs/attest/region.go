package attest

import "github.com/cerberus-host/cerberus/abi"

// regionLabel separates declarations from everything else that a node's key signs.
const regionLabel = "cerberus region v1"

// RegionDigest returns the digest that a node's key signs to declare the node's region: SHA-256
// over the label "cerberus region v1", the node's address and the region's name, each preceded by
// its length. It is the operator's claim, and proves nothing about the machine.
func RegionDigest(node abi.Address, region string) abi.Digest {
	return abi.LabelledDigest(regionLabel, node[:], []byte(region))
}
