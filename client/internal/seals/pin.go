package seals

import (
	"encoding/hex"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// Pin is the client's record of a name.
type Pin struct {
	// Author is zero if the user has accepted a Brain or library in the place of the seal.
	Author abi.Address `json:"author"`
	// Newest has the highest serial that was seen of each author, so that a change of the author and
	// back does not admit older records.
	Newest map[abi.Address]SeenRecord `json:"newest"`
	// Several is set for good once a record of the name has had more than one member.
	Several bool `json:"several_members,omitempty"`
	// Garbled is set for good once client.OpenOptions.Isolated has relied on the name's garbled rows.
	Garbled bool `json:"garbled,omitempty"`
	// Modules has the modules that were opened by the name, and LatestModule is the last new one.
	Modules      map[abi.Digest]SeenModule `json:"modules,omitempty"`
	LatestModule abi.Digest                `json:"latest_module,omitzero"`
}

// SeenRecord identifies the newest record of one author.
type SeenRecord struct {
	Serial uint64     `json:"serial"`
	Record abi.Digest `json:"record"`
}

// SeenModule is the client's record of the members that have held a module for one name. It
// includes those of the other names to which the client has followed the module.
type SeenModule struct {
	// Members are those of the latest record.
	Members []abi.Address `json:"members"`
	// Several is set for good once a record has had more than one member.
	Several bool `json:"several_members,omitempty"`
}

// Remember compares a verified record with the earlier ones of its name, and remembers it.
func Remember(c *connection.Conn, s *seal.Signed, opts Options) error {
	key, seen := s.Cluster+"/"+s.Name, SeenRecord{Serial: s.Serial, Record: s.Digest()}
	return connection.UpdateTable(c, connection.SealsFile, func(pins map[string]Pin) (bool, error) {
		pin := pins[key]
		if err := pin.allows(s, opts); err != nil {
			return false, err
		}
		if pin.Author == s.Author && pin.Newest[s.Author] == seen {
			return false, nil
		}
		if pin.Newest == nil {
			pin.Newest = map[abi.Address]SeenRecord{}
		}
		pin.Author, pin.Newest[s.Author] = s.Author, seen
		pin.Several = pin.Several || len(s.Members) > 1
		pins[key] = pin
		return true, nil
	})
}

// RefuseUnsealed refuses a public Brain or library whose name is pinned as a seal. A node could
// otherwise deny the seal, and answer in its place without the author's signature. With acceptNew
// it releases the name instead, and keeps the serials. The client must be connected.
func RefuseUnsealed(c *connection.Conn, name string, acceptNew bool) error {
	return connection.UpdateTable(c, connection.SealsFile, func(pins map[string]Pin) (bool, error) {
		if len(pins) == 0 {
			return false, nil
		}
		key := hex.EncodeToString(c.Transport.ID()[:]) + "/" + name
		pin := pins[key]
		switch {
		case pin.Author.IsZero():
			return false, nil
		case !acceptNew:
			return false, fmt.Errorf("%w: %w: %s was a seal of %s, but the node now offers a public Brain "+
				"or library of that name; if you expected that, retry with --accept-new", base.ErrRefused,
				base.ErrChanged, name, pin.Author)
		}
		pin.Author = abi.Address{}
		pins[key] = pin
		return true, nil
	})
}

func (p Pin) allows(s *seal.Signed, opts Options) error {
	const renew = "; try another node, or ask the author to run `cerberus seal set`"
	switch newest := p.Newest[s.Author]; {
	case !opts.Author.IsZero() && opts.Author != s.Author:
		return fmt.Errorf("%w: seal %s is signed by %s, not by %s", base.ErrVerification, s.Name, s.Author,
			opts.Author)
	case opts.Author.IsZero() && !opts.AcceptNew && !p.Author.IsZero() && p.Author != s.Author:
		return fmt.Errorf("%w: %w: seal %s is by %s now, but was by %s before; if you expected that, "+
			"retry with --author %[4]s", base.ErrRefused, base.ErrChanged, s.Name, s.Author, p.Author)
	case s.Serial < newest.Serial:
		return fmt.Errorf("%w: the node has serial %d of seal %s, but %d was seen before"+renew,
			base.ErrVerification, s.Serial, s.Name, newest.Serial)
	case s.Serial == newest.Serial && s.Digest() != newest.Record:
		return fmt.Errorf("%w: seal %s has two different records with serial %d"+renew,
			base.ErrVerification, s.Name, s.Serial)
	}
	return nil
}
