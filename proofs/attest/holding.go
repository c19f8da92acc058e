package attest

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// HoldingBytesMax bounds the text of a holding.
	HoldingBytesMax = 16 << 10
	// StaysMax bounds the stays that one holding lists; of more, the newest are listed.
	StaysMax = 64
)

const (
	holdingHeader = "cerberus holding 1"
	holdingLabel  = "cerberus holding v1"
)

// HoldingState is the state of a blob that a node declares in a holding.
type HoldingState string

// The states. Their words are part of the signed text.
const (
	// HoldingPresent means that the node has the blob.
	HoldingPresent HoldingState = "present"
	// HoldingDeleted means that it had the blob and has deleted it.
	HoldingDeleted HoldingState = "deleted"
	// HoldingAbsent means that it has not had the blob since [Holding.Since].
	HoldingAbsent HoldingState = "absent"
)

// Moment is a point in time, in milliseconds since 1970: the cluster's log time as the node
// knew it, which may lag, and the node's own clock, which may be wrong.
type Moment struct{ LogMS, ClockMS int64 }

// Change records when and why a node stored or removed a blob.
type Change struct {
	Moment

	// Why is a stable word, 1 to [ReasonBytesMax] of a-z, 0-9 and "_"; docs/FORMATS.md lists
	// those that nodes write. Empty if the change has not happened.
	Why string
}

// Stay is a period during which a node stored a blob.
type Stay struct {
	Came Change
	// Went is zero while the blob is there.
	Went Change
}

// Holding is a node's declaration of whether and when it stored a blob. It serves as a custody
// record and as a deletion receipt. A Holding from [ParseHolding] is well-formed; others are
// checked by [Holding.Check].
type Holding struct {
	// Cluster is the cluster's id.
	Cluster string
	Node    abi.Address
	// Region is where the node's operator says that it stands; empty if undeclared.
	Region string
	Blob   abi.Digest
	// Written is when the node said this.
	Written Moment
	// Since is from when on the node's record is complete.
	Since Moment
	// Omitted counts earlier stays that are not listed.
	Omitted int64
	// Stays are in order, at most [StaysMax]; only the last one can still last.
	Stays []Stay
}

// State returns the blob's state according to the last stay.
func (h *Holding) State() HoldingState {
	switch n := len(h.Stays); {
	case n == 0:
		return HoldingAbsent
	case h.Stays[n-1].Went == Change{}:
		return HoldingPresent
	default:
		return HoldingDeleted
	}
}

// Check returns nil if every field has a form that the text can hold and none is missing;
// otherwise the error wraps [ErrFormat].
func (h *Holding) Check() error {
	switch {
	case !validWord(h.Cluster):
		return formatError("cluster", "%.100q is not 1 to %d printable bytes without spaces",
			h.Cluster, VersionBytesMax)
	case h.Node.IsZero():
		return formatError("node", "is missing")
	case h.Region != "" && !abi.ValidName(h.Region):
		return formatError("region", "%.80q is not a valid name", h.Region)
	case h.Blob.IsZero():
		return formatError("blob", "is missing")
	case len(h.Stays) > StaysMax:
		return formatError("came", "%d entries, at most %d", len(h.Stays), StaysMax)
	case h.Omitted < 0 || (h.Omitted > 0 && len(h.Stays) == 0):
		return formatError("omitted", "%d before %d", h.Omitted, len(h.Stays))
	}
	for _, m := range []Moment{h.Written, h.Since} {
		if min(m.LogMS, m.ClockMS) < 0 {
			return formatError("written", "a time is negative")
		}
	}
	for i, s := range h.Stays {
		if err := s.Came.check("came"); err != nil {
			return err
		}
		if (s.Went == Change{}) && i == len(h.Stays)-1 {
			return nil
		}
		if err := s.Went.check("went"); err != nil {
			return err
		}
	}
	return nil
}

func (c Change) check(field string) error {
	if !validReason(c.Why) {
		return formatError(field, "%.60q is not a word of a-z, 0-9 and _", c.Why)
	}
	if min(c.LogMS, c.ClockMS) < 0 {
		return formatError(field, "a time is negative")
	}
	return nil
}

// Bytes returns the canonical text, which [ParseHolding] reads if the holding passes
// [Holding.Check].
func (h *Holding) Bytes() []byte {
	b := fmt.Appendf(nil, "%s\ncluster %s\nnode %s\n", holdingHeader, h.Cluster, h.Node)
	if h.Region != "" {
		b = fmt.Appendf(b, "region %s\n", h.Region)
	}
	b = fmt.Appendf(b, "blob %s\nstate %s\nwritten %s\nsince %s\nomitted %d\n", h.Blob,
		h.State(), h.Written, h.Since, h.Omitted)
	for _, s := range h.Stays {
		b = fmt.Appendf(b, "came %s %s\n", s.Came.Moment, s.Came.Why)
		if s.Went != (Change{}) {
			b = fmt.Appendf(b, "went %s %s\n", s.Went.Moment, s.Went.Why)
		}
	}
	return b
}

// String returns both times, as they stand in the text.
func (m Moment) String() string { return fmt.Sprintf("%d %d", m.LogMS, m.ClockMS) }

// SigningDigest returns the digest that the node signs.
func (h *Holding) SigningDigest() abi.Digest { return abi.LabelledDigest(holdingLabel, h.Bytes()) }

// ParseHolding parses exactly the output of [Holding.Bytes]. Errors wrap [ErrFormat].
func ParseHolding(text []byte) (*Holding, error) {
	if len(text) > HoldingBytesMax {
		return nil, formatError("length", "%d bytes, at most %d", len(text), HoldingBytesMax)
	}
	r := &reader{rest: string(text)}
	h := &Holding{}
	r.header(holdingHeader)
	h.Cluster, h.Node = r.word("cluster"), r.address("node")
	if r.follows("region") {
		h.Region = r.word("region")
	}
	h.Blob = r.digest("blob")
	_ = r.word("state") // it follows from the stays, and is compared with them below
	h.Written, _ = r.moment("written")
	h.Since, _ = r.moment("since")
	h.Omitted = r.count("omitted")
	for r.follows("came") && len(h.Stays) <= StaysMax {
		s := Stay{Came: r.change("came")}
		if r.follows("went") {
			s.Went = r.change("went")
		}
		h.Stays = append(h.Stays, s)
	}
	if err := r.end(); err != nil {
		return nil, err
	}
	if err := h.Check(); err != nil {
		return nil, err
	}
	if !bytes.Equal(h.Bytes(), text) {
		return nil, formatError("text", "is not in canonical form")
	}
	return h, nil
}

// VerifyHolding reads a holding and checks that the node that it names signed it. It returns
// [ErrFormat] or [ErrSignature].
func VerifyHolding(text []byte, sig Signature) (*Holding, error) {
	h, err := ParseHolding(text)
	if err != nil {
		return nil, err
	}
	signer, err := Recover(h.SigningDigest(), sig)
	if err != nil {
		return nil, err
	}
	if signer != h.Node {
		return nil, fmt.Errorf("%w: %s signed for %s", ErrSignature, signer, h.Node)
	}
	return h, nil
}

// moment takes a line of two times and returns what follows them.
func (r *reader) moment(field string) (Moment, string) {
	first, rest, _ := strings.Cut(r.word(field), " ")
	second, rest, _ := strings.Cut(rest, " ")
	return Moment{LogMS: r.toCount(field, first), ClockMS: r.toCount(field, second)}, rest
}

func (r *reader) change(field string) Change {
	m, why := r.moment(field)
	return Change{Moment: m, Why: why}
}
