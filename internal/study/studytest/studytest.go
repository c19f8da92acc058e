// Package studytest plays all parties of a study in one process, for tests and benchmarks.
//
// The parties are honest, and their signing keys follow from their names. A test changes the fields
// of a [Play] to make a party or the log dishonest.
package studytest

import (
	"bytes"
	"crypto/sha3"
	"errors"
	"fmt"
	"io/fs"
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
)

// Cluster is the id of the cluster in which studies are played.
const Cluster = "5707d1e55707d1e55707d1e55707d1e55707d1e55707d1e55707d1e55707d1e5"

// credentialBytes is about the length of a real credential.
const credentialBytes = 520

var errCredential = errors.New("not the stand-in for this person's credential")

// Signer returns the signing key of a name. The parties of a [Play] are "owner", "issuer",
// "aggregator 0" and "person 0", with rising numbers. Sites are aggregators.
func Signer(name string) *identity.Key {
	stream := sha3.NewSHAKE256()
	_, _ = stream.Write([]byte("cerberus studytest " + name)) // a hash does not fail
	key, _ := identity.GenerateKey(stream)                    // fails only if the stream does
	return key
}

// Addresses returns the first n sites or aggregators, for a study's file.
func Addresses(n int) []abi.Address {
	addresses := make([]abi.Address, n)
	for i := range addresses {
		addresses[i] = aggregator(i).Address()
	}
	return addresses
}

func aggregator(i int) *identity.Key { return Signer(fmt.Sprint("aggregator ", i)) }

// Credential returns a stand-in for a person's credential, which [Credentials] accepts.
func Credential(person abi.Address) protocol.Credential {
	c := protocol.Credential{Nullifier: abi.SumDigest(person[:]), Proof: make([]byte, credentialBytes)}
	copy(c.Proof, person[:])
	return c
}

// Credentials accepts the result of [Credential], and nothing else.
func Credentials(person abi.Address, nullifier [32]byte, proof []byte) error {
	if c := Credential(person); nullifier != c.Nullifier || !bytes.Equal(proof, c.Proof) {
		return errCredential
	}
	return nil
}

// A Party has the secrets of the owner or of an aggregator. The owner does not use Key.
type Party struct {
	Signer      *identity.Key
	Key, Reader protocol.Key
}

// A Play is a study in progress. Contribute, Vote, Store and Blob are safe for concurrent use.
type Play struct {
	Study       *protocol.Study
	Log         protocol.Log
	Owner       Party
	Aggregators []Party

	mu    sync.Mutex
	blobs map[abi.Digest][]byte
}

// Start opens a study whose file names [Addresses], and lets all aggregators accept. The issuer
// endorses a study of people.
func Start(file []byte) (*Play, error) {
	p := &Play{
		Owner: Party{Signer: Signer("owner"), Reader: protocol.NewKey()},
		blobs: map[abi.Digest][]byte{},
	}
	var err error
	if p.Study, err = protocol.Open(p.Owner.Signer, Cluster, file, p.Owner.Reader); err != nil {
		return nil, err
	}
	if p.Study.File.People() {
		e, err := p.Study.Endorse(Signer("issuer"), nil)
		if err != nil {
			return nil, err
		}
		p.Log.Endorsement = &e
	}
	for i := range p.Study.File.Aggregators {
		a := Party{aggregator(i), protocol.NewKey(), protocol.NewKey()}
		m, err := p.Study.Accept(a.Signer, a.Key, a.Reader)
		if err != nil {
			return nil, err
		}
		p.Aggregators, p.Log.Acceptances = append(p.Aggregators, a), append(p.Log.Acceptances, m)
	}
	return p, nil
}

// Contribute adds the contribution of the site with the given index.
func (p *Play) Contribute(site int, sums fr.Vector) error {
	return p.record(p.Study.Contribute(p.Aggregators[site].Signer, &p.Log, sums))
}

// Vote adds the ballot of the person with the given number.
func (p *Play) Vote(person int, choices []int) error {
	key := Signer(fmt.Sprint("person ", person))
	return p.record(p.Study.Ballot(key, &p.Log, choices, Credential(key.Address())))
}

func (p *Play) record(c protocol.Contribution, blob []byte, err error) error {
	if err != nil {
		return err
	}
	p.Store(blob)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.Log.Contributions = append(p.Log.Contributions, c)
	return nil
}

// Store keeps a blob and returns its digest.
func (p *Play) Store(blob []byte) abi.Digest {
	digest := abi.SumDigest(blob)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.blobs[digest] = blob
	return digest
}

// Blob is the [protocol.Blobs] of the study.
func (p *Play) Blob(digest abi.Digest) ([]byte, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	blob, ok := p.blobs[digest]
	if !ok {
		return nil, fs.ErrNotExist
	}
	return blob, nil
}

// Check sets the log's checks to those of all aggregators, at the end of a study of people.
func (p *Play) Check() error {
	p.Log.Checks = nil
	for _, a := range p.Aggregators {
		m, err := p.Study.Check(a.Signer, a.Key, &p.Log, p.Blob, Credentials, p.Study.File.Ends)
		if err != nil {
			return err
		}
		p.Log.Checks = append(p.Log.Checks, m)
	}
	return nil
}

// Share sets the log's shares to those of all aggregators.
func (p *Play) Share() error {
	p.Log.Shares = nil
	for _, a := range p.Aggregators {
		m, blob, err := p.Study.Share(a.Signer, a.Key, &p.Log, p.Blob)
		if err != nil {
			return err
		}
		p.Store(blob)
		p.Log.Shares = append(p.Log.Shares, m)
	}
	return nil
}

// Finish plays the checks and the shares, and returns the owner's result.
func (p *Play) Finish() (*protocol.Result, error) {
	if p.Study.File.People() {
		if err := p.Check(); err != nil {
			return nil, err
		}
	}
	if err := p.Share(); err != nil {
		return nil, err
	}
	return p.Study.Result(p.Owner.Reader, &p.Log, p.Blob)
}

// Sites plays a whole study of sites, with one vector for each.
func Sites(file []byte, sums []fr.Vector) (*protocol.Result, error) {
	p, err := Start(file)
	if err != nil {
		return nil, err
	}
	for i, one := range sums {
		if err := p.Contribute(i, one); err != nil {
			return nil, err
		}
	}
	return p.Finish()
}
