package main

import (
	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// clusterID is the cluster's name.
const clusterID = "sim"

// person has an address and the key to it: a client, an admin or a node.
type person struct {
	abi.Address

	key *secp256k1.PrivateKey
}

// newPerson returns the person with that name, in every run the same.
func newPerson(name string) *person {
	secret := abi.SumDigest([]byte("key of " + name))
	p := &person{key: secp256k1.PrivKeyFromBytes(secret[:])}
	// Who signed something tells the address.
	p.Address, _ = attest.Recover(secret, p.sign(secret))
	return p
}

func (p *person) sign(d abi.Digest) attest.Signature {
	// The library puts the recovery byte first, and adds 27 to it.
	compact := ecdsa.SignCompact(p.key, d[:], false)
	s := attest.Signature(append(compact[1:], compact[0]-27))
	return s
}

// meet remembers a person's key.
func (r *run) meet(name string) *person {
	p := newPerson(name)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.people[p.Address] = p
	return p
}

// command makes a command as its signer would: once the cluster knows signatures, with them.
func command[B state.Body](r *run, signer abi.Address, body B) (*raftlogv1.Command, error) {
	request := r.request(signer)
	voucher, redeems := any(body).(*raftlogv1.Redeem)
	if _, act := any(body).(*raftlogv1.Act); act || redeems {
		request.Nonce = append(request.Nonce, make([]byte, state.NonceBytesMax-len(request.Nonce))...)
	}
	r.mu.Lock()
	signs, who := r.signs, r.people[signer]
	if redeems {
		signVoucher(voucher, request, r.people[abi.Address(voucher.GetClient())])
	}
	r.mu.Unlock()
	if m, ok := any(body).(*raftlogv1.JudgeTask); ok && abi.Address(m.GetValidator()) != signer {
		signs = false // a relayed verdict keeps its pool's signature
	}
	if !signs || redeems {
		return state.NewCommand(request, body)
	}
	return state.NewSignedCommand(request, clusterID, who.sign, body)
}
