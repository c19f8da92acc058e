package journal

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// Equal rows under one nonce give equal questions. If the storage of a shared journal could put a
// nonce into two entries, a node would see which of their rows are equal.
//
// A shared entry therefore stores only a salt. Its nonce is an HMAC of that salt and of the entry's
// place, so a copy elsewhere has an unrelated one. The nonce itself is never stored, and so cannot
// be put into an entry of an earlier version either, which has its nonce in clear.
//
// The storage can still invent such an entry. That of a block must name its question, which the
// storage knows only if an earlier release has sent it. That of a task must name the client's store
// by an ID that only earlier releases disclose.

const (
	nonceLabel   = "cerberus client journal nonce v1"
	storeIDLabel = "cerberus client journal store v1"
	storeIDFile  = "store.id"
)

// SetNonce gives a new nonce to the entry that begins at a row. Without a journal, it stays nil.
func (j *Journal) SetNonce(index int, e *Entry) error {
	if j == nil {
		return nil
	}

	random := make([]byte, typed.NonceBytes)
	if _, err := io.ReadFull(j.env.Rand, random); err != nil {
		return fmt.Errorf("generate a nonce: %w", err)
	}

	e.Nonce = random
	if j.IsShared() {
		e.Salt = random
		e.Day = j.today()
		e.Nonce = j.deriveNonce(index, e)
	}
	return nil
}

// deriveNonce returns the nonce of an entry with a salt that begins at a row.
func (j *Journal) deriveNonce(index int, e *Entry) []byte {
	secret := j.env.Identity.Marshal()
	defer clear(secret)

	row, day := strconv.Itoa(index), strconv.Itoa(e.Day)
	place := abi.LabelledDigest(nonceLabel, []byte(j.name), []byte(row), []byte(day), e.Salt)

	mac := hmac.New(sha256.New, secret)
	mac.Write(place[:])
	return mac.Sum(nil)
}

// StoreID returns a random name of the client's store, or "" if the journal lies in that store.
func (j *Journal) StoreID() string {
	if !j.IsShared() {
		return ""
	}

	_ = j.env.Store.Create(storeIDFile, []byte(rand.Text())) // It usually exists.
	id, _ := j.env.Store.Read(storeIDFile)
	return hideStoreID(string(id))
}

// hideStoreID returns the form of a store's ID in an entry with a salt.
func hideStoreID(id string) string {
	if id == "" {
		return ""
	}
	return abi.LabelledDigest(storeIDLabel, []byte(id)).String()
}
