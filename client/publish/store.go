package publish

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// authoredFormat is the format of the files [authored], [secretHistory], [orderBook] and
// [archiveEntry].
const authoredFormat = 1

// authored is the author's stored record of one seal in one cluster, in seals/ID.json. The
// secret of the published record is in seals/ID.secret.
type authored struct {
	Format int `json:"format"`
	// Serial is the highest serial that was signed, even if publishing then failed. No serial is
	// signed twice.
	Serial uint64 `json:"serial"`
	// Published is nil before the first record was published, and after the seal was removed.
	Published *publishedSeal `json:"published,omitempty"`
	// Pending is a record that was sent without a response. It applies if the cluster has it.
	Pending *publishedSeal `json:"pending,omitempty"`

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
	// NoArchive is that of [SealTerms], which renewals keep.
	NoArchive bool `json:"no_archive,omitempty"`
}

// publishedSeal has all that is needed to sign the next record, except the secret.
type publishedSeal struct {
	sealSubject

	Serial   uint64        `json:"serial"`
	Record   abi.Digest    `json:"record"`
	Secret   abi.Digest    `json:"secret_digest"`
	SecretID abi.Digest    `json:"secret_id"`
	Quotas   seal.Quotas   `json:"quotas"`
	Valid    time.Duration `json:"valid_ns"`
	// Recipients has one element for each member. It lets the author sign while a member is absent.
	Recipients []seal.Recipient `json:"recipients"`
	// VersionOf is the seal of which this is a kept version, or else its own name. It is empty if
	// another store or an earlier release began the seal.
	VersionOf string `json:"version_of,omitempty"`
	// Renewable is false in the records of releases without automatic renewal.
	Renewable bool `json:"renewable,omitempty"`
	// Orders lists the sales that Quotas include, and that may still be incomplete.
	Orders []string `json:"orders,omitempty"`
	// Entitlements is empty unless the members have changed under this secret.
	Entitlements entitlements `json:"entitlements,omitempty"`
	// Moves has the state of each [Move] as of Quotas, by the old address.
	Moves map[abi.Address]movedQuota `json:"moves,omitempty"`
}

// secretHistory records the disclosures by one secret's envelopes in one cluster, under any name.
// No later record can take that back. It is kept in seals/ID.history.json.
type secretHistory struct {
	Format int `json:"format"`
	// Holders are the nodes that received the key of a list.
	Holders []abi.Address `json:"holders,omitempty"`
	// Granted has, for each node that was ever a member of a linear model, the highest share of each
	// account, and the shares inherited from other clusters. It is dropped when AllowCopy is set.
	Granted   map[abi.Address]seal.Quotas `json:"granted,omitempty"`
	AllowCopy bool                        `json:"allow_copy,omitempty"`

	path string
}

func (c *Client) readAuthored(cluster, name string) (*authored, error) {
	a := &authored{Format: authoredFormat, path: c.sealPath(cluster, "name", []byte(name))}
	return a, c.readSealFile(a.path+".json", a, &a.Format)
}

func (c *Client) readSecretHistory(cluster string, id abi.Digest) (*secretHistory, error) {
	h := &secretHistory{
		Format: authoredFormat, path: c.sealPath(cluster, "secret", id[:]) + ".history.json",
	}
	return h, c.readSealFile(h.path, h, &h.Format)
}

// sealPath returns a name in the store without its extension. It is a hash, because some names of
// seals are no valid file names, or differ only in case.
func (c *Client) sealPath(cluster, what string, id []byte) string {
	author := c.conn.Address()
	d := abi.LabelledDigest("cerberus seal store 1", []byte(cluster), author[:], []byte(what), id)
	return fmt.Sprintf("seals/%x", d[:16])
}

// readSealFile decodes a file into v, whose field format it then checks. A missing file leaves v
// unchanged.
func (c *Client) readSealFile(path string, v any, format *int) error {
	data, err := c.conn.Store.Read(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	err = json.Unmarshal(data, v)
	if *format != authoredFormat {
		return fmt.Errorf("%w: %s has format %d, but this binary reads format %d: install a newer "+
			"release", client.ErrStore, path, *format, authoredFormat)
	}
	if err != nil {
		return fmt.Errorf("%w: %s is corrupt: %w; rename it and publish the seal again", client.ErrStore, path,
			err)
	}
	return nil
}

func (c *Client) writeSealFile(path string, v any) error {
	data, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return c.conn.Store.Write(path, append(data, '\n'))
}

func (c *Client) writeAuthored(a *authored) error { return c.writeSealFile(a.path+".json", a) }

// members returns the members of the published record.
func (p *publishedSeal) members() []abi.Address {
	list := make([]abi.Address, len(p.Recipients))
	for i, r := range p.Recipients {
		list[i] = r.Member
	}
	return list
}

// addHolders records the members of a list. It refuses to leave out a node that already has the
// key, because that node could go on asking without a quota.
func (h *secretHistory) addHolders(members []abi.Address) error {
	for _, holder := range h.Holders {
		if !slices.Contains(members, holder) {
			return fmt.Errorf("%w: node %s has this list's key, so removing it as a member needs a new "+
				"key: run `cerberus seal build` with --new-key, and publish that file", client.ErrUsage, holder)
		}
	}
	h.Holders = members
	return nil
}

// grant records the members' shares of the quotas q for a linear model with the given number of
// inputs. It refuses them if, together with all earlier shares, they allow more answers than
// that. Each answer is a linear equation in the weights, so that many answers copy the model.
//
// Checking q alone would not suffice. Each member counts for itself, by secret and account, and
// never resets a count. A new record thus renews nothing at an old member, but a new member or
// account begins at zero, and a former one may already have used its share. The answers that can
// have been given are bounded by the sum, over all members and accounts, of the highest share
// that each pair ever had. h.Granted holds those maxima, with the pool as one more account.
//
// For example, let the model have 100 inputs, and an account a quota of 80 at the only member.
// Raising the quota to 90 is accepted. Moving the quota of 80 to another member is refused,
// because the two could give 160 answers.
//
// A record that adds no answers is always accepted, because a restored store can recover shares
// beyond the limit.
//
// A refusal leaves h unchanged. After a success, the caller must store h before the envelope
// leaves this machine. allowCopy ends the check for this secret, also for all later records.
func (h *secretHistory) grant(r *seal.Record, q seal.Quotas, inputs uint64, allowCopy bool) error {
	if h.AllowCopy || allowCopy {
		h.Granted, h.AllowCopy = nil, true
		return nil
	}
	next := secretHistory{Granted: maps.Clone(h.Granted)}
	for _, member := range r.Members {
		next.raise(member, r.Shares(q, member))
	}
	if total := next.total(); total > max(inputs, h.total()) {
		return fmt.Errorf("%w: the model is linear or additive, so about %d answers make a copy, "+
			"and its quotas so far allow %d: lower them, or accept that with --allow-copy", client.ErrUsage,
			inputs+1, total)
	}
	h.Granted = next.Granted
	return nil
}

// raise increases the shares that are recorded for a member to at least q.
func (h *secretHistory) raise(member abi.Address, q seal.Quotas) {
	if h.Granted == nil {
		h.Granted = map[abi.Address]seal.Quotas{}
	}
	old, accounts := h.Granted[member], map[abi.Address]uint64{}
	maps.Copy(accounts, old.Accounts)
	for account, n := range q.Accounts {
		accounts[account] = max(accounts[account], n)
	}
	h.Granted[member] = seal.Quotas{Accounts: accounts, Anybody: max(old.Anybody, q.Anybody)}
}

func (h *secretHistory) total() (answers uint64) {
	for _, shares := range h.Granted {
		answers += shares.Total()
	}
	return answers
}
