package state

import (
	"bytes"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/order"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

const (
	// SealsMax bounds the seals of a cluster.
	SealsMax = 1024
	// RemovedSealsMax bounds the removed seals that are remembered. The oldest is forgotten first.
	RemovedSealsMax = 1024
	// SealRecordBytesMax bounds the signed record of a seal.
	SealRecordBytesMax = 1024
)

// Seal is a list or Brain whose secret stays with the nodes that its author chose. Only the newest
// seal of a name is kept.
type Seal struct {
	Name   string
	Author abi.Address
	Serial uint64
	// Record is the text that the author signed. The state machine does not parse it.
	Record []byte
	// Subject is the digest of a list's header or of a Brain's module.
	Subject  abi.Digest
	Envelope abi.Digest
	// Parts are the blobs that a list's header names, sorted. A Brain has none.
	Parts []abi.Digest
	// Brain is the slot under which calls are booked, or 0.
	Brain       abi.BrainID
	PublishedMS int64
}

// IsList reports whether the seal is a list rather than a Brain.
func (x *Seal) IsList() bool { return len(x.Parts) > 0 }

// Blobs lists the blobs that the seal keeps alive.
func (x *Seal) Blobs() []abi.Digest {
	return append([]abi.Digest{x.Subject, x.Envelope}, x.Parts...)
}

// kindOf returns the kind of the i-th element of [Seal.Blobs], and the command's field that names
// it.
func (x *Seal) kindOf(i int) (BlobKind, string) {
	switch {
	case i > 1:
		return BlobLibrary, "part_digests"
	case i == 1:
		return BlobEnvelope, "envelope_digest"
	case x.IsList():
		return BlobLibrary, "subject_digest"
	}
	return BlobModule, "subject_digest"
}

func (x *Seal) voucherSubject() abi.Digest { return order.SealSubject(x.Author, x.Name) }

func (x *Seal) clone() Seal {
	c := *x
	c.Record, c.Parts = slices.Clone(x.Record), slices.Clone(x.Parts)
	return c
}

// removedSeal is the last record of a removed seal. It keeps its author from reusing a serial.
type removedSeal struct {
	name   string
	author abi.Address
	serial uint64
	record []byte
}

// publishSeal makes a record the newest seal of a name.
func (c *call) publishSeal(m *raftlogv1.PublishSeal) *Error {
	next, err := c.parseSeal(m)
	if err != nil {
		return err
	}
	old := c.seals[next.Name]
	if err := c.checkSealName(next.Name, old); err != nil {
		return err
	}
	if next.Brain, err = c.chooseSealSlot(m, old); err != nil {
		return err
	}
	if old != nil && old.Serial == next.Serial && old.Brain == next.Brain &&
		bytes.Equal(old.Record, next.Record) {
		c.resp.Brain, c.resp.Existing = old.Brain, true
		return nil
	}
	last, removed := uint64(0), slices.IndexFunc(c.removedSeals, func(r removedSeal) bool {
		return r.name == next.Name && r.author == next.Author
	})
	if old != nil {
		last = old.Serial
	} else if removed >= 0 {
		last = c.removedSeals[removed].serial
	}
	if next.Serial <= last {
		return refuse(CodeSealSerial, "serial", "%d is not above %d, the last serial of %q",
			next.Serial, last, next.Name)
	}
	c.note("publish_seal", "name", next.Name, "serial", next.Serial, "subject", next.Subject,
		"brain", next.Brain)
	if removed >= 0 {
		c.removedSeals = slices.Delete(slices.Clone(c.removedSeals), removed, removed+1)
	}
	c.replaceSeal(old, next)
	c.useLicence(next.Brain)
	c.resp.Brain = next.Brain
	return nil
}

// parseSeal reads a seal, and checks that the signer may publish and that the blobs are committed.
func (c *call) parseSeal(m *raftlogv1.PublishSeal) (*Seal, *Error) {
	if err := c.need(RoleAuthor); err != nil {
		return nil, err
	}
	if err := parseName("name", m.GetName()); err != nil {
		return nil, err
	}
	x := &Seal{
		Name: m.GetName(), Author: c.signer, Serial: m.GetSerial(), Record: slices.Clone(m.GetRecord()),
		PublishedMS: c.nowMS,
	}
	switch parts := len(m.GetPartDigests()); {
	case x.Serial == 0:
		return nil, refuse(CodeInvalidArgument, "serial", "0 is not a valid serial")
	case len(x.Record) == 0 || len(x.Record) > SealRecordBytesMax:
		return nil, refuse(CodeInvalidArgument, "record", "%d bytes, expected 1 to %d", len(x.Record),
			SealRecordBytesMax)
	case parts > PartsMax:
		return nil, refuse(CodeInvalidArgument, "part_digests", "%d parts, the limit is %d", parts,
			PartsMax)
	}
	var err *Error
	if x.Subject, err = parseDigest("subject_digest", m.GetSubjectDigest()); err != nil {
		return nil, err
	}
	if x.Envelope, err = parseDigest("envelope_digest", m.GetEnvelopeDigest()); err != nil {
		return nil, err
	}
	for i, b := range m.GetPartDigests() {
		d, err := parseDigest("part_digests", b)
		if err != nil {
			return nil, err
		}
		if i > 0 && compareDigests(x.Parts[i-1], d) >= 0 {
			return nil, refuse(CodeInvalidArgument, "part_digests",
				"the list is not sorted or has duplicates")
		}
		x.Parts = append(x.Parts, d)
	}
	for i, d := range x.Blobs() {
		kind, field := x.kindOf(i)
		if err := c.holdPublic(field, d, kind); err != nil {
			return nil, err
		}
	}
	return x, nil
}

// checkSealName refuses a name that the signer cannot have. old is the seal of that name, or nil.
func (c *call) checkSealName(name string, old *Seal) *Error {
	slot, brain := c.names[name]
	switch {
	case brain:
		return refuse(CodeNameTaken, "name", "slot %d is named %q", slot, name)
	case c.libraries[name] != nil:
		return refuse(CodeNameOfLibrary, "name", "a library is named %q", name)
	case old != nil && old.Author != c.signer:
		return c.refuseSealName(name)
	case old == nil && len(c.seals) >= SealsMax:
		return refuse(CodeSealLimit, "name", "%d seals are published", len(c.seals))
	}
	return nil
}

// refuseSealName returns a refusal if a seal has the name, and nil otherwise.
func (s *State) refuseSealName(name string) *Error {
	if x, taken := s.seals[name]; taken {
		return refuse(CodeNameOfSeal, "name", "%q is a seal of %s", name, x.Author)
	}
	return nil
}

// chooseSealSlot returns the slot of the seal that replaces old, or 0. Where slots need licences,
// the author must own the licence, even if the author is an admin.
func (c *call) chooseSealSlot(m *raftlogv1.PublishSeal, old *Seal) (abi.BrainID, *Error) {
	number := m.GetBrain()
	switch {
	case old != nil && old.Brain != 0 && (number == 0 || number == uint32(old.Brain)):
		return old.Brain, nil
	case number == 0 && !m.GetAnyBrain():
		return 0, nil
	}
	id, err := c.chooseSlot(c.signer, number, m.GetName())
	if err != nil {
		return 0, err
	}
	if c.inUse(id) {
		return 0, refuse(CodeInvalidArgument, "brain", causeSlotInUse+": %d is %q", id,
			c.brains[id].Name)
	}
	if err := c.needSlot(c.signer, id); err != nil {
		return 0, err
	}
	if l, ok := c.network.licences[id]; ok && l.Owner != c.signer {
		return 0, refuse(CodeLicenceNeeded, "brain", "%s has the licence for slot %d", l.Owner, id)
	}
	return id, nil
}

// removeSeal frees a name and its slot. The blobs are collected when they expire.
func (c *call) removeSeal(m *raftlogv1.RemoveSeal) *Error {
	if err := parseName("name", m.GetName()); err != nil {
		return err
	}
	old, ok := c.seals[m.GetName()]
	if !ok {
		return refuse(CodeUnknownSeal, "name", "no seal is named %q", m.GetName())
	}
	role := RoleAdmin
	if c.signer == old.Author {
		role = RoleAuthor
	}
	if err := c.need(role); err != nil {
		return err
	}
	c.note("remove_seal", "name", old.Name, "author", old.Author)
	c.dropSeal(old)
	return nil
}

// dropSeal removes a seal and remembers its last record.
func (c *call) dropSeal(old *Seal) {
	kept := c.removedSeals[max(0, len(c.removedSeals)+1-RemovedSealsMax):]
	c.removedSeals = append(slices.Clip(kept),
		removedSeal{name: old.Name, author: old.Author, serial: old.Serial, record: old.Record})
	c.replaceSeal(old, nil)
}

// replaceSeal puts next in the place of old; either may be nil. A price moves with its seal.
func (c *call) replaceSeal(old, next *Seal) {
	var price uint64
	if old != nil {
		price = c.network.prices[old.Brain]
		delete(c.network.prices, old.Brain)
		delete(c.sealSlots, old.Brain)
		delete(c.seals, old.Name)
		c.refer(old.Blobs(), -1)
		c.emitSeal(old)
	}
	if next != nil {
		c.seals[next.Name] = next
		c.indexSeal(next)
		if price > 0 {
			c.network.prices[next.Brain] = price
		}
		c.emitSeal(next)
	}
}

// indexSeal adds a seal to the derived tables.
func (s *State) indexSeal(x *Seal) {
	s.refer(x.Blobs(), 1)
	if x.Brain != 0 {
		s.sealSlots[x.Brain] = x.Name
	}
}

func (c *call) emitSeal(x *Seal) {
	c.emit(Event{Kind: EventSeal, Blob: x.Subject})
	if x.IsList() {
		c.emit(Event{Kind: EventLibrary, Blob: x.Subject})
	}
}

// sealAt returns the seal that has a slot.
func (s *State) sealAt(id abi.BrainID) (*Seal, bool) {
	x, ok := s.seals[s.sealSlots[id]]
	return x, ok
}

// occupant returns the name and the owner of the Brain or seal in a slot, and false if it is free.
func (s *State) occupant(id abi.BrainID) (name string, owner abi.Address, ok bool) {
	if x, sealed := s.sealAt(id); sealed {
		return x.Name, x.Author, true
	}
	if s.inUse(id) {
		return s.brains[id].Name, s.ownerOf(s.brains[id]), true
	}
	return "", abi.Address{}, false
}

// occupied reports whether a slot has a Brain or a seal.
func (s *State) occupied(id abi.BrainID) bool {
	_, _, ok := s.occupant(id)
	return ok
}

// refuseSealedSlot returns a refusal with the given code if a seal has the slot, and nil otherwise.
func (s *State) refuseSealedSlot(code Code, id abi.BrainID) *Error {
	if x, sealed := s.sealAt(id); sealed {
		return refuse(code, "brain", causeSlotSealed+": %d is %q", id, x.Name)
	}
	return nil
}
