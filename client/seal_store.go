package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// authoredFormat is the format of an [authored] file.
const authoredFormat = 1

// authored is what an author's store keeps about one seal in one cluster, in seals/ID.json. The
// secret of the published record is in seals/ID.secret.
type authored struct {
	Format int `json:"format"`
	// Serial is the highest serial that was signed, even if publishing then failed. No serial is signed
	// twice.
	Serial uint64 `json:"serial"`
	// Published is nil before the first record was published, and after the seal was removed.
	Published *publishedSeal `json:"published,omitempty"`
	// Secrets has the history of every secret that was put into an envelope, by its id.
	Secrets map[abi.Digest]secretHistory `json:"secrets"`

	// path is the file's name without its extension.
	path string
}

// sealSubject describes the blobs and the secret of a seal.
type sealSubject struct {
	Kind   seal.Kind    `json:"kind"`
	Digest abi.Digest   `json:"subject"`
	Parts  []abi.Digest `json:"parts,omitempty"`
	// CopyAnswers is the number of inputs of a linear model, and 0 for other secrets.
	CopyAnswers uint64 `json:"copy_answers,omitempty"`
}

// publishedSeal has all that is needed to sign the next record, except the secret.
type publishedSeal struct {
	sealSubject

	Serial   uint64        `json:"serial"`
	Record   abi.Digest    `json:"record"`
	SecretID abi.Digest    `json:"secret_id"`
	Quotas   seal.Quotas   `json:"quotas"`
	Valid    time.Duration `json:"valid_ns"`
	// Recipients has one element for each member. It lets the author sign while a member is absent.
	Recipients []seal.Recipient `json:"recipients"`
}

// secretHistory is what earlier envelopes have disclosed, which no later record can take back.
type secretHistory struct {
	// Holders are the nodes that received the key of a list.
	Holders []abi.Address `json:"holders,omitempty"`
	// Granted has the highest quota that each account had for a linear model, until AllowCopy is set.
	Granted   seal.Quotas `json:"granted"`
	AllowCopy bool        `json:"allow_copy,omitempty"`
}

func (c *Client) readAuthored(cluster, name string) (*authored, error) {
	// Names are hashed, because some are no valid file names or differ only in case.
	id := order.SealSubject(c.Address(), cluster+"/"+name)
	a := &authored{Format: authoredFormat, path: fmt.Sprintf("seals/%x", id[:16])}
	data, err := c.store.Read(a.path + ".json")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err == nil {
		if err := a.parse(data); err != nil {
			return nil, fmt.Errorf("%w: %s.json, the terms of seal %s: %w; rename it and publish the seal "+
				"again", ErrStore, a.path, name, err)
		}
	}
	if a.Secrets == nil {
		a.Secrets = map[abi.Digest]secretHistory{}
	}
	return a, nil
}

func (a *authored) parse(data []byte) error {
	if err := json.Unmarshal(data, a); err != nil {
		return fmt.Errorf("the file is corrupt: %w", err)
	}
	if a.Format != authoredFormat {
		return fmt.Errorf("the file has format %d, but this binary reads format %d", a.Format,
			authoredFormat)
	}
	return nil
}

func (c *Client) writeAuthored(a *authored) error {
	data, err := json.MarshalIndent(a, "", "  ")
	if err != nil {
		return fmt.Errorf("write the terms of a seal: %w", err)
	}
	return c.store.Write(a.path+".json", append(data, '\n'))
}

// members returns the members of the published record.
func (p *publishedSeal) members() []abi.Address {
	list := make([]abi.Address, len(p.Recipients))
	for i, r := range p.Recipients {
		list[i] = r.Member
	}
	return list
}

// addHolders records the members of a list. It refuses to leave out a node that already has the key,
// because that node could go on asking without a quota.
func (h *secretHistory) addHolders(members []abi.Address) error {
	for _, holder := range h.Holders {
		if !slices.Contains(members, holder) {
			return fmt.Errorf("%w: node %s has this list's key, so removing it as a member needs a new "+
				"key: run `cerberus list build` with --new-key, and publish that file", ErrUsage, holder)
		}
	}
	h.Holders = members
	return nil
}

// grant records the quotas of a linear model with the given number of inputs. It refuses them if,
// together with the earlier ones, they allow enough answers to solve for the weights.
func (h *secretHistory) grant(q seal.Quotas, inputs uint64, allowCopy bool) error {
	if h.AllowCopy || allowCopy {
		*h = secretHistory{AllowCopy: true}
		return nil
	}
	granted := seal.Quotas{
		Anybody: max(q.Anybody, h.Granted.Anybody), Accounts: map[abi.Address]uint64{},
	}
	for _, accounts := range []map[abi.Address]uint64{h.Granted.Accounts, q.Accounts} {
		for account, n := range accounts {
			if n > granted.Accounts[account] {
				granted.Accounts[account] = n
			}
		}
	}
	if total := granted.Total(); total > inputs {
		return fmt.Errorf("%w: the model is linear in %d inputs, so about as many answers make a copy, "+
			"and its quotas so far add up to %d: lower them, or accept that with --allow-copy", ErrUsage,
			inputs, total)
	}
	h.Granted = granted
	return nil
}
