package recipe

import (
	"encoding/base64"
	"math"
)

// The kinds of [Feature].
const (
	FeatureNumber   = "number"
	FeatureCategory = "category"
	FeatureElement  = "element"
)

// Feature declares the next of the values that [Walk] lines test, which are numbered from 0.
type Feature struct {
	Kind string
	// Of is a number of the request, or the field of a category.
	Of Value
	// Values are the categories. The feature is the index of the field's value, or -1.
	Values []string
	// From is an element of a vector. The feature is that element times 2^Shift.
	From  Place
	Shift int
}

func (l *Feature) words(c *codec) {
	c.keyword("feature")
	c.choice(&l.Kind, FeatureNumber, FeatureCategory, FeatureElement)
	switch l.Kind {
	case FeatureCategory:
		c.name(&l.Of.Field)
		c.texts(&l.Values)
	case FeatureElement:
		l.From.words(c)
		c.whole(&l.Shift)
	default:
		l.Of.words(c)
	}
}

// Walk puts 1 into the slot of the leaf of a decision tree that the features lead to.
type Walk struct {
	To Place
	// Nodes holds the nodes in preorder: a branch, its subtree for no, then its subtree for yes. Each
	// begins with a header, an unsigned varint.
	//
	// The header of a leaf is 0 if the leaf takes the next unused slot, and 2(n+1) if it shares the
	// tree's slot n with an earlier leaf.
	//
	// The header of a branch is 8 times its feature plus the flags below. Its thresholds follow as
	// little-endian float32s. The answer is yes if the feature is above an odd number of them.
	Nodes []byte
}

// The flags in the header of a branch.
const ( //nolint:iotamixing // featureShift counts the flags.
	isBranch = 1 << iota
	// missingYes answers yes for a missing value.
	missingYes
	// counted puts the number of thresholds after the header, as a varint. Otherwise there is one.
	counted

	featureShift = iota
)

const thresholdBytes = 4

func (l *Walk) words(c *codec) {
	c.keyword("walk")
	l.To.words(c)
	if c.writing {
		c.put(base64.RawStdEncoding.EncodeToString(l.Nodes), false)
		return
	}
	word := c.take()
	var err error
	if l.Nodes, err = base64.RawStdEncoding.DecodeString(word); err != nil {
		c.fail(word, "is not base64")
	}
}

// AddLeaf appends a leaf that takes the next unused slot.
func (l *Walk) AddLeaf() { l.addVarint(0) }

// AddSharedLeaf appends a leaf that shares a slot with an earlier one.
func (l *Walk) AddSharedLeaf(slot int) { l.addVarint(2 * (slot + 1)) }

// AddBranch appends a branch. missing is its answer for a missing value.
func (l *Walk) AddBranch(feature int, thresholds []float32, missing bool) {
	header := feature<<featureShift | isBranch
	if missing {
		header |= missingYes
	}
	if len(thresholds) == 1 {
		l.addVarint(header)
	} else {
		l.addVarint(header | counted)
		l.addVarint(len(thresholds))
	}
	for _, t := range thresholds {
		b := math.Float32bits(t)
		l.Nodes = append(l.Nodes, byte(b), byte(b>>8), byte(b>>16), byte(b>>24))
	}
}

// addVarint stands in for package binary, which imports reflect.
func (l *Walk) addVarint(n int) {
	for ; n >= 0x80; n >>= 7 {
		l.Nodes = append(l.Nodes, byte(n)|0x80)
	}
	l.Nodes = append(l.Nodes, byte(n))
}

// varint reads a number below 2^28 and returns the offset after it. The number is -1 if it is
// invalid.
func varint(b []byte, at int) (n, next int) {
	for shift := 0; shift < 28 && at < len(b); shift += 7 {
		n |= int(b[at]&0x7f) << shift
		if at++; b[at-1] < 0x80 {
			return n, at
		}
	}
	return -1, at
}

// node reads the node at an offset, and returns the offset after it. The header is -1 if the node
// is invalid.
func (l *Walk) node(at int) (header int, thresholds []byte, next int) {
	header, at = varint(l.Nodes, at)
	if header < 0 || header&isBranch == 0 {
		return header, nil, at
	}
	count := 1
	if header&counted != 0 {
		count, at = varint(l.Nodes, at)
	}
	if count < 0 || count > (len(l.Nodes)-at)/thresholdBytes {
		return -1, nil, at
	}
	next = at + count*thresholdBytes
	return header, l.Nodes[at:next], next
}

func threshold(b []byte) float32 {
	return math.Float32frombits(uint32(b[0]) | uint32(b[1])<<8 | uint32(b[2])<<16 | uint32(b[3])<<24)
}

// Leaf returns the slot of the leaf that features lead to, and the number of slots that the tree
// has. A missing value is NaN. ok is false unless the nodes form one tree over these features.
//
// It reads every node, whichever leaf is reached, so that its running time says little about the
// features.
func (l *Walk) Leaf(features []float32) (slot, slots int, ok bool) {
	// open counts the subtrees that are still to be read, and skip those before the next node of the
	// path.
	at, open, skip := 0, 1, 0
	for open > 0 {
		header, thresholds, next := l.node(at)
		at = next
		switch {
		case header < 0:
			return 0, 0, false
		case header&isBranch != 0:
			feature := header >> featureShift
			if feature >= len(features) {
				return 0, 0, false
			}
			open++
			if skip > 0 || answer(features[feature], header, thresholds) {
				skip++
			}
			continue
		case header/2 > slots:
			return 0, 0, false
		case header == 0:
			slots++
			header = 2 * slots
		}
		if skip == 0 {
			slot, skip = header/2-1, open
		}
		open--
		skip--
	}
	return slot, slots, at == len(l.Nodes)
}

// answer returns the answer of a branch for a value.
func answer(v float32, header int, thresholds []byte) (yes bool) {
	for ; len(thresholds) > 0; thresholds = thresholds[thresholdBytes:] {
		yes = yes != (v > threshold(thresholds))
	}
	return yes || header&missingYes != 0 && math.IsNaN(float64(v))
}

// Thresholds calls visit for each threshold of the tree, up to the first invalid node.
func (l *Walk) Thresholds(visit func(feature int, threshold float32)) {
	for header, b, at := l.node(0); header >= 0; header, b, at = l.node(at) {
		for ; len(b) > 0; b = b[thresholdBytes:] {
			visit(header>>featureShift, threshold(b))
		}
	}
}
