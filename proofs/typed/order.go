package typed

import (
	"encoding/binary"

	"github.com/cerberus-host/cerberus/abi"
)

// Order holds the parameters of a task other than those that [Ask] shows.
type Order struct {
	Client                      abi.Address
	Module, KeySet, Plan, Setup abi.Digest
	Args                        []abi.Arg
	Inputs                      []Input
	IdempotencyKey              []byte
	Attestation, ProofVersion   uint32
	Regions                     []string
}

// Input is a blob with the name under which the module reads it.
type Input struct {
	Name   string
	Digest abi.Digest
}

// contentLabel separates the digests of orders from all others.
const contentLabel = "cerberus order v1"

// Content returns the digest that stands for the order in [Ask]. Lists are signed in the order that
// they have: that of the log is by name.
func (o *Order) Content() abi.Digest {
	parts := [][]byte{
		o.Client[:], o.Module[:], o.KeySet[:], o.Plan[:], o.Setup[:], o.IdempotencyKey,
		count(o.Attestation), count(o.ProofVersion), count(uint32(len(o.Args))),
	}
	for _, a := range o.Args {
		parts = append(parts, []byte(a.Name), []byte(a.Value))
	}
	parts = append(parts, count(uint32(len(o.Inputs))))
	for _, in := range o.Inputs {
		parts = append(parts, []byte(in.Name), in.Digest[:])
	}
	parts = append(parts, count(uint32(len(o.Regions))))
	for _, r := range o.Regions {
		parts = append(parts, []byte(r))
	}
	return abi.LabelledDigest(contentLabel, parts...)
}

func count(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }
