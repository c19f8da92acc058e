package client

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
)

// librariesLock is the file with the pins of libraries, by the cluster's id and the library's name,
// joined by "/".
const librariesLock = "libraries.lock"

// libraryPin is the client's stored record of a library that it has used.
type libraryPin struct {
	Author abi.Address `json:"author"`
	// Serial is the highest that was seen, and Header the digest of its header.
	Serial uint64     `json:"serial"`
	Header abi.Digest `json:"header"`
	// Nodes is how many nodes have signed, at most two.
	Nodes int `json:"nodes"`
}

// pin checks the signed record against the stored pin and updates it.
func (l *servedTable) pin(acceptNew bool) error {
	r := l.record
	key := l.cluster + "/" + r.name
	if l.isList { // A library can have had the same name.
		key = l.cluster + "/lists/" + r.name
	}
	return connection.UpdateTable(l.client.conn, librariesLock, func(pins map[string]libraryPin) (bool, error) {
		old, seen := pins[key]
		if seen && !acceptNew {
			if err := old.allows(r); err != nil {
				return false, old.problem(r, err)
			}
		}
		if old.Nodes > len(l.nodes) && !l.oneNode {
			return false, base.Explain(fmt.Errorf("%w: %d nodes signed %s %s before, but only %s does now: %s. "+
				"To trust it alone, retry with --one-node", ErrRefused, old.Nodes, l.noun(), r.name,
				l.nodes[0], l.alone), ProblemOneNode, l.noun(), r.name, "node", l.nodes[0].url)
		}
		pins[key] = libraryPin{
			Author: r.author, Serial: r.serial, Header: r.digest, Nodes: max(len(l.nodes), old.Nodes),
		}
		return pins[key] != old, nil
	})
}

// problem attaches a [Problem] to an error of allows.
func (p libraryPin) problem(r libraryRecord, err error) error {
	if r.author == p.Author {
		return base.Explain(err, ProblemLibraryChanged, "library", r.name)
	}
	return base.Explain(err, ProblemLibraryChanged, "library", r.name, "author", r.author.String(),
		"old_author", p.Author.String())
}

// allows refuses a different author, and any change of the texts other than a newer version.
func (p libraryPin) allows(r libraryRecord) error {
	const accept = "; if you expected that, retry with --accept-new"
	switch {
	case r.author != p.Author:
		return fmt.Errorf("%w: %w: library %s is by %s now, but was by %s at first use"+accept,
			ErrRefused,
			ErrChanged, r.name, r.author, p.Author)
	case r.serial < p.Serial:
		return fmt.Errorf("%w: %w: the nodes have library %s %d, which is older than the %d seen "+
			"before"+accept, ErrRefused, ErrChanged, r.name, r.serial, p.Serial)
	case r.serial == p.Serial && r.digest != p.Header:
		return fmt.Errorf("%w: %w: library %s %d has different texts under the same serial number"+accept,
			ErrRefused, ErrChanged, r.name, r.serial)
	}
	return nil
}
