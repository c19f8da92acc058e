package pool

import (
	"encoding/binary"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

// The labels keep a signature of one kind from passing for another.
const (
	consentLabel        = "cerberus pool consent v1"
	claimLabel          = "cerberus pool claim v1"
	rerunStatementLabel = "cerberus rerun statement v1"
	rerunBlobsLabel     = "cerberus rerun blobs v1"
	rerunRunLabel       = "cerberus rerun run v1"
)

// Consent returns the digest that a pool's key signs to work for an account.
func Consent(cluster string, account abi.Address) abi.Digest {
	return abi.LabelledDigest(consentLabel, []byte(cluster), account[:])
}

// A Job has every field of a task that determines whether a result or a proof is right.
type Job struct {
	Task                                 abi.TaskID
	Module, Program, Plan, KeySet, Setup abi.Digest
	Args                                 abi.Args
	// Inputs are sorted by name.
	Inputs       []attest.NamedDigest
	Client       abi.Address
	ProofVersion uint32
}

// Result returns the digest of the statement that the Plan turns the job's inputs into the given
// outputs, which are sorted by name.
func (j *Job) Result(outputs []attest.NamedDigest) abi.Digest {
	in, out := sumNamed(j.Inputs), sumNamed(outputs)
	return abi.LabelledDigest(rerunStatementLabel, j.Task[:], j.Plan[:], j.KeySet[:], in[:], out[:])
}

// Run binds a result to a miner's lease, so that a verdict on one run does not count for the next.
func Run(result abi.Digest, miner abi.Address, fence uint64) abi.Digest {
	return abi.LabelledDigest(rerunRunLabel, result[:], miner[:], number(fence))
}

// Claim returns the digest that a pool signs for an assignment. The reported digests begin with the
// [Job.Result]. A proof adds those of its bundle and statement, and an admitted validator the [Run]
// of its verdict's digest.
func (j *Job) Claim(cluster string, fence uint64, reported ...abi.Digest) abi.Digest {
	inputs := sumNamed(j.Inputs)
	parts := [][]byte{
		[]byte(cluster), number(fence), j.Task[:], j.Module[:], j.Program[:], j.Plan[:], j.KeySet[:],
		j.Setup[:], []byte(j.Args.String()), inputs[:], j.Client[:], number(uint64(j.ProofVersion)),
	}
	for i := range reported {
		parts = append(parts, reported[i][:])
	}
	return abi.LabelledDigest(claimLabel, parts...)
}

func number(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

func sumNamed(list []attest.NamedDigest) abi.Digest {
	parts := make([][]byte, 0, 2*len(list))
	for i := range list {
		parts = append(parts, []byte(list[i].Name), list[i].Digest[:])
	}
	return abi.LabelledDigest(rerunBlobsLabel, parts...)
}
