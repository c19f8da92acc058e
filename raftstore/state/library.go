package state

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

const (
	// snapshotLibraries is the first snapshot version with libraries.
	snapshotLibraries = snapshotClustered + level.Libraries

	// LibrariesMax bounds the names of libraries.
	LibrariesMax = 1024
	// PartsMax bounds the blobs that a header names.
	PartsMax = 64
	// EditionsMax bounds the collections of one library that are kept.
	EditionsMax = 8
	// EditionKeptMS is how long a collection is kept after it was replaced.
	EditionKeptMS = 7 * 24 * 60 * 60 * 1000
)

// Library is a name under which an author publishes collections of texts.
type Library struct {
	Name   string
	Author abi.Address
	// Editions are the collections, at least one, in the order of their serial numbers. The last one
	// is the newest; those before it are kept for clients that have not seen it yet.
	Editions []Edition
}

// Edition is one collection.
type Edition struct {
	Serial uint64
	// Header is the digest of its header.
	Header abi.Digest
	// Parts are the blobs that the header names, sorted.
	Parts []abi.Digest
	// PublishedMS is the log time of publication.
	PublishedMS int64
}

// Newest returns the collection that was published last.
func (l *Library) Newest() Edition { return l.Editions[len(l.Editions)-1] }

func (e *Edition) blobs() []abi.Digest { return append([]abi.Digest{e.Header}, e.Parts...) }

// blobs lists the blobs that all collections need, duplicates included.
func (l *Library) blobs() []abi.Digest {
	var list []abi.Digest
	for i := range l.Editions {
		list = append(list, l.Editions[i].blobs()...)
	}
	return list
}

func (l *Library) clone() Library {
	c := *l
	c.Editions = slices.Clone(l.Editions)
	for i := range c.Editions {
		c.Editions[i].Parts = slices.Clone(c.Editions[i].Parts)
	}
	return c
}

func compareLibraries(a, b *Library) int { return strings.Compare(a.Name, b.Name) }

// publishLibrary makes a collection the newest one of a name.
func (c *call) publishLibrary(m *raftlogv1.PublishLibrary) *Error {
	next, err := c.parseEdition(m)
	if err != nil {
		return err
	}
	if slot, taken := c.names[m.GetName()]; taken {
		return refuse(CodeNameTaken, "name", "slot %d is named %q", slot, m.GetName())
	}
	if err := c.refuseSealName(m.GetName()); err != nil {
		return err
	}
	library := Library{Name: m.GetName(), Author: c.signer}
	if old, ok := c.libraries[m.GetName()]; ok {
		if old.Author != c.signer {
			return refuse(CodeLibraryTaken, "name", "%q belongs to %s", old.Name, old.Author)
		}
		newest := old.Newest()
		if newest.Serial == next.Serial && newest.Header == next.Header {
			c.resp.Existing = true
			return nil
		}
		if newest.Serial >= next.Serial {
			return refuse(CodeSerialUsed, "serial", "%d is not above %d, the newest serial number of %q",
				next.Serial, newest.Serial, old.Name)
		}
		library = old.clone()
	} else if len(c.libraries) >= LibrariesMax {
		return refuse(CodeLibraryLimit, "name", "%d libraries are published", len(c.libraries))
	}
	if other, _, ok := c.edition(next.Header); ok {
		return refuse(CodeInvalidArgument, "header_digest", causeSameLibrary+" as %q",
			other.Name)
	}
	c.note("publish_library", "name", library.Name, "serial", next.Serial, "header", next.Header)
	library.Editions = append(library.Editions, next)
	c.refer(next.blobs(), 1)
	c.libraries[library.Name] = &library
	c.emit(Event{Kind: EventLibrary, Blob: next.Header})
	c.endEditions()
	return nil
}

// parseEdition reads a collection and checks that the signer may publish it, and that its blobs are
// there.
func (c *call) parseEdition(m *raftlogv1.PublishLibrary) (Edition, *Error) {
	if err := c.need(RoleAuthor); err != nil {
		return Edition{}, err
	}
	if err := parseName("name", m.GetName()); err != nil {
		return Edition{}, err
	}
	if m.GetSerial() == 0 {
		return Edition{}, refuse(CodeInvalidArgument, "serial", "0 is not a valid serial number")
	}
	header, err := parseDigest("header_digest", m.GetHeaderDigest())
	if err != nil {
		return Edition{}, err
	}
	if err := c.holdPublic("header_digest", header, BlobLibrary); err != nil {
		return Edition{}, err
	}
	if n := len(m.GetPartDigests()); n == 0 || n > PartsMax {
		return Edition{}, refuse(CodeInvalidArgument, "part_digests", "%d parts, expected 1 to %d", n,
			PartsMax)
	}
	e := Edition{Serial: m.GetSerial(), Header: header, PublishedMS: c.nowMS}
	for i, b := range m.GetPartDigests() {
		d, err := parseDigest("part_digests", b)
		if err != nil {
			return Edition{}, err
		}
		if i > 0 && compareDigests(e.Parts[i-1], d) >= 0 {
			return Edition{}, refuse(CodeInvalidArgument, "part_digests",
				"the list is not sorted or has duplicates")
		}
		if err := c.holdPublic("part_digests", d, BlobLibrary); err != nil {
			return Edition{}, err
		}
		e.Parts = append(e.Parts, d)
	}
	return e, nil
}

// removeLibrary frees a name. Its blobs are collected when they expire.
func (c *call) removeLibrary(m *raftlogv1.RemoveLibrary) *Error {
	if err := parseName("name", m.GetName()); err != nil {
		return err
	}
	library, ok := c.libraries[m.GetName()]
	if !ok {
		return refuse(CodeUnknownLibrary, "name", "no library is named %q", m.GetName())
	}
	if c.signer == library.Author {
		if err := c.need(RoleAuthor); err != nil {
			return err
		}
	} else if err := c.need(RoleAdmin); err != nil {
		return err
	}
	c.note("remove_library", "name", library.Name, "author", library.Author)
	delete(c.libraries, library.Name)
	c.dropEditions(library.Editions)
	return nil
}

func (c *call) dropEditions(list []Edition) {
	for i := range list {
		c.refer(list[i].blobs(), -1)
		c.emit(Event{Kind: EventLibrary, Blob: list[i].Header})
	}
}

// endEditions drops the collections that were replaced long ago, and those beyond [EditionsMax].
func (c *call) endEditions() {
	var due []string
	for name, l := range c.libraries {
		if l.ended(c.nowMS) > 0 {
			due = append(due, name)
		}
	}
	slices.Sort(due)
	for _, name := range due {
		library := c.libraries[name].clone()
		n := library.ended(c.nowMS)
		c.dropEditions(library.Editions[:n])
		library.Editions = slices.Clip(library.Editions[n:])
		c.libraries[name] = &library
	}
}

// ended counts the collections, from the oldest on, that are to be kept no longer.
func (l *Library) ended(nowMS int64) int {
	n := 0
	for n+1 < len(l.Editions) &&
		(len(l.Editions)-n > EditionsMax || l.Editions[n+1].PublishedMS+EditionKeptMS <= nowMS) {
		n++
	}
	return n
}

// edition finds a collection that is kept by its header.
func (s *State) edition(header abi.Digest) (*Library, int, bool) {
	for _, l := range s.libraries {
		for i := range l.Editions {
			if l.Editions[i].Header == header {
				return l, i, true
			}
		}
	}
	return nil, 0, false
}

// keepNewest drops the collections that were replaced: no node holds their blobs any more.
func (s *State) keepNewest() {
	for name, old := range s.libraries {
		l := old.clone()
		l.Editions = []Edition{l.Newest()}
		s.libraries[name] = &l
	}
}

// checkLibraries returns ErrSnapshot if the libraries break an invariant. brains are the names of
// slots in use.
func (s *State) checkLibraries(brains map[string]bool) error {
	headers := map[abi.Digest]bool{}
	for name, l := range s.libraries {
		if l.Name != name || !abi.ValidName(name) || l.Author.IsZero() || brains[name] ||
			len(l.Editions) == 0 || len(l.Editions) > EditionsMax {
			return broken("library %q has invalid fields", name)
		}
		for i := range l.Editions {
			e := &l.Editions[i]
			if e.Serial == 0 || headers[e.Header] || len(e.Parts) == 0 || e.PublishedMS > s.nowMS ||
				(i > 0 && (l.Editions[i-1].Serial >= e.Serial ||
					l.Editions[i-1].PublishedMS > e.PublishedMS)) {
				return broken("library %q has an invalid collection %d", name, e.Serial)
			}
			headers[e.Header] = true
			for j, d := range e.blobs() {
				if b, ok := s.blobs[d]; !ok || !b.Kinds.Has(BlobLibrary) {
					return broken("collection %d of library %q is missing blob %s", e.Serial, name, d)
				}
				if j > 1 && compareDigests(e.Parts[j-2], d) >= 0 {
					return broken("collection %d of library %q has unsorted parts", e.Serial, name)
				}
			}
		}
	}
	return nil
}

func codeLibrary(c *coder, l *Library) {
	c.str(&l.Name, abi.NameBytesMax)
	c.fixed(l.Author[:])
	list(c, &l.Editions, EditionsMax, func(c *coder, e *Edition) {
		c.u64(&e.Serial)
		c.fixed(e.Header[:])
		list(c, &e.Parts, PartsMax, func(c *coder, d *abi.Digest) { c.fixed(d[:]) })
		c.time(&e.PublishedMS)
	})
}

// Library returns a library by its name.
func (v *View) Library(name string) (Library, bool) {
	l, ok := v.s.libraries[name]
	if !ok {
		return Library{}, false
	}
	return l.clone(), true
}

// Edition returns a collection that is kept, by its header, and the library that it belongs to.
func (v *View) Edition(header abi.Digest) (Library, Edition, bool) {
	l, i, ok := v.s.edition(header)
	if !ok {
		return Library{}, Edition{}, false
	}
	c := l.clone()
	return c, c.Editions[i], true
}

// Libraries returns all libraries, sorted by name.
func (v *View) Libraries() []Library {
	list := make([]Library, 0, len(v.s.libraries))
	for _, l := range v.s.libraries {
		list = append(list, l.clone())
	}
	slices.SortFunc(list, func(a, b Library) int { return strings.Compare(a.Name, b.Name) })
	return list
}
