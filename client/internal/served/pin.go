package served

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

// Pin checks the signed record against the stored pin and updates it.
func (l *Table) Pin(acceptNew bool) error {
	r := l.Record
	key := l.Cluster + "/" + r.Name
	if l.IsList { // A library can have had the same name.
		key = l.Cluster + "/lists/" + r.Name
	}
	return connection.UpdateTable(l.Conn, librariesLock,
		func(pins map[string]libraryPin) (bool, error) {
			old, seen := pins[key]
			if seen && !acceptNew {
				if err := old.allows(r); err != nil {
					return false, old.problem(r, err)
				}
			}
			if old.Nodes > len(l.Nodes) && !l.OneNode {
				return false, base.Explain(fmt.Errorf("%w: %d nodes signed %s %s before, but only %s does now: %s. "+
					"To trust it alone, retry with --one-node", base.ErrRefused, old.Nodes, l.noun(), r.Name,
					l.Nodes[0], l.Alone), base.ProblemOneNode, l.noun(), r.Name, "node", l.Nodes[0].URL)
			}
			pins[key] = libraryPin{
				Author: r.Author, Serial: r.Serial, Header: r.Digest, Nodes: max(len(l.Nodes), old.Nodes),
			}
			return pins[key] != old, nil
		})
}

// problem attaches a [base.Problem] to an error of allows.
func (p libraryPin) problem(r Record, err error) error {
	if r.Author == p.Author {
		return base.Explain(err, base.ProblemLibraryChanged, "library", r.Name)
	}
	return base.Explain(err, base.ProblemLibraryChanged, "library", r.Name,
		"author", r.Author.String(), "old_author", p.Author.String())
}

// allows refuses a different author, and any change of the texts other than a newer version.
func (p libraryPin) allows(r Record) error {
	const accept = "; if you expected that, retry with --accept-new"
	switch {
	case r.Author != p.Author:
		return fmt.Errorf("%w: %w: library %s is by %s now, but was by %s at first use"+accept,
			base.ErrRefused,
			base.ErrChanged, r.Name, r.Author, p.Author)
	case r.Serial < p.Serial:
		return fmt.Errorf("%w: %w: the nodes have library %s %d, which is older than the %d seen "+
			"before"+accept, base.ErrRefused, base.ErrChanged, r.Name, r.Serial, p.Serial)
	case r.Serial == p.Serial && r.Digest != p.Header:
		return fmt.Errorf("%w: %w: library %s %d has different texts under the same serial number"+accept,
			base.ErrRefused, base.ErrChanged, r.Name, r.Serial)
	}
	return nil
}
