// Package keycount counts the scores that a key opens, across the processes that share a store, and
// starts a new key when the count would exceed a limit.
package keycount

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strconv"
)

// attemptsMax bounds the attempts at a claim while other processes make theirs.
const attemptsMax = 64

// NonceBytes is the length of a key's nonce.
const NonceBytes = 32

// Store is the part of the client's store that a [Counter] uses.
type Store interface {
	Read(name string) ([]byte, error)
	Create(name string, data []byte) error
	Remove(name string) error
	List(prefix string) ([]string, error)
}

// A Record is the state of a [Counter].
type Record struct {
	// Nonce selects the current key. It is secret, and nil if there is no key yet.
	Nonce []byte `json:"nonce"`
	// Host is the name of the machine that has started the key.
	Host string `json:"host"`
	// Scores is the number of scores that were claimed under the key.
	Scores int `json:"scores"`
}

// A Counter keeps its [Record] in a directory of a store.
type Counter struct {
	Store Store
	Dir   string
	// Host is the name of this machine. A store from another one may be a copy, whose count the
	// original continues, so its key is not used.
	Host  string
	Limit int
	Rand  io.Reader
}

// Claim counts some scores, and returns the nonce of the key for them. Scores beyond the limit get
// a key of their own. Claim also returns the records of the keys that it has replaced.
//
// A store has no locks, but only one process can create a file. So records are numbered, and a
// claim creates the successor of the highest one. Older records are then removed, which would let a
// stalled process create one of them again. A claim therefore holds only if its record is the
// highest afterwards. Otherwise it is repeated, which can waste scores but never reuses them.
func (c *Counter) Claim(scores int) (nonce []byte, replaced []Record, _ error) {
	for range attemptsMax {
		number, old, err := c.read()
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, replaced, err
		}
		next := Record{old.Nonce, c.Host, old.Scores + scores}
		renew := old.Nonce == nil || old.Host != c.Host || old.Scores > c.Limit-scores
		if renew {
			next.Nonce, next.Scores = make([]byte, NonceBytes), scores
			if _, err := io.ReadFull(c.Rand, next.Nonce); err != nil {
				return nil, replaced, fmt.Errorf("generate a key nonce: %w", err)
			}
		}
		text, err := json.Marshal(next)
		if err == nil {
			err = c.Store.Create(c.file(number+1), text)
		}
		if errors.Is(err, fs.ErrExist) {
			continue
		} else if err != nil {
			return nil, replaced, err
		}
		if renew && old.Nonce != nil {
			replaced = append(replaced, old)
		}
		if highest, err := c.prune(); err != nil || highest == number+1 {
			return next.Nonce, replaced, err
		}
	}
	return nil, replaced, fmt.Errorf("too many processes are using %s", c.Dir)
}

// Current returns the record that the next claim would continue. It has no nonce if there is none.
func (c *Counter) Current() Record {
	_, r, err := c.read()
	if err != nil || r.Host != c.Host {
		return Record{}
	}
	return r
}

// file returns the name of a record. Names sort as their numbers do.
func (c *Counter) file(number uint64) string { return fmt.Sprintf("%s/%019d", c.Dir, number) }

// read returns the highest record and its number. A corrupt record has no key.
func (c *Counter) read() (number uint64, r Record, err error) {
	if number, err = c.prune(); err != nil || number == 0 {
		return 0, r, err
	}
	text, err := c.Store.Read(c.file(number))
	if json.Unmarshal(text, &r) != nil || len(r.Nonce) != NonceBytes || r.Scores < 1 {
		r = Record{}
	}
	return number, r, err
}

// prune removes all records but the highest, and returns its number, or 0 if there is none.
func (c *Counter) prune() (highest uint64, _ error) {
	files, err := c.Store.List(c.Dir)
	for _, file := range files {
		number, invalid := strconv.ParseUint(path.Base(file), 10, 63)
		if invalid != nil || file != c.file(number) {
			continue
		}
		if highest > 0 {
			_ = c.Store.Remove(c.file(highest)) // The next claim tries again.
		}
		highest = number
	}
	return highest, err
}
