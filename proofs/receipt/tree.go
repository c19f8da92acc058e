package receipt

import (
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// pageLevel is the level of a page's root in the tree, whose leaves have level 0.
	pageLevel = 14
	// PageLength is how many receipts are a page: a full one is a single node of the tree.
	PageLength = 1 << pageLevel
	// SizeMax bounds the tree.
	SizeMax = 1 << 48
)

// levels are the hashes of complete subtrees, by their height.
type levels [][]tlog.Hash

// add appends a hash of the lowest level, and what it completes above, below a height.
func (l *levels) add(h tlog.Hash, below int) {
	for k := range below {
		if k == len(*l) {
			*l = append(*l, nil)
		}
		(*l)[k] = append((*l)[k], h)
		row := (*l)[k]
		if len(row)%2 == 1 {
			return
		}
		h = tlog.NodeHash(row[len(row)-2], row[len(row)-1])
	}
}

func (l levels) get(level int, n int64) (tlog.Hash, bool) {
	if level >= len(l) || n < 0 || n >= int64(len(l[level])) {
		return tlog.Hash{}, false
	}
	return l[level][n], true
}

// Leaves are the hashes of a page. The zero value is an empty page.
type Leaves struct{ levels levels }

// Add appends the hash of a receipt in its canonical form.
func (l *Leaves) Add(leaf []byte) { l.levels.add(tlog.RecordHash(leaf), pageLevel+1) }

// Len returns how many there are.
func (l *Leaves) Len() int {
	if len(l.levels) == 0 {
		return 0
	}
	return len(l.levels[0])
}

// Root returns the root of a full page.
func (l *Leaves) Root() (abi.Digest, bool) {
	h, ok := l.levels.get(pageLevel, 0)
	return abi.Digest(h), ok
}

// Tree is the Merkle tree of RFC 6962 over all receipts: it stores the roots of the pages, and the
// leaves of those that are not sealed. The zero value is an empty tree.
type Tree struct {
	// pages are the levels from the roots of full pages up.
	pages levels
	// open are the pages from the first on that is not sealed.
	open   []*Leaves
	sealed int64
}

// AddSealed appends a page of which the root alone is known; all before it are sealed.
func (t *Tree) AddSealed(root abi.Digest) {
	t.pages.add(tlog.Hash(root), len(t.pages)+1)
	t.sealed++
}

// Add appends a receipt in its canonical form.
func (t *Tree) Add(leaf []byte) {
	if len(t.open) == 0 || t.open[len(t.open)-1].Len() == PageLength {
		t.open = append(t.open, &Leaves{})
	}
	last := t.open[len(t.open)-1]
	last.Add(leaf)
	if root, full := last.Root(); full {
		t.pages.add(tlog.Hash(root), len(t.pages)+1)
	}
}

// Seal forgets the leaves of the oldest page, which must be full, and returns its root.
func (t *Tree) Seal() abi.Digest {
	root, _ := t.open[0].Root()
	t.open = append([]*Leaves(nil), t.open[1:]...)
	t.sealed++
	return root
}

// Size returns the number of receipts.
func (t *Tree) Size() uint64 {
	size := t.sealed * PageLength
	for _, p := range t.open {
		size += int64(p.Len())
	}
	return uint64(size)
}

// Root returns the root that the tree had at a size. Of a size within a sealed page it is
// [ErrVerify], as with the proofs below.
func (t *Tree) Root(size uint64) (abi.Digest, error) {
	if size > t.Size() {
		return abi.Digest{}, t.beyond(size)
	}
	h, err := tlog.TreeHash(int64(size), t.reader(0, nil))
	if err != nil {
		return abi.Digest{}, fmt.Errorf("%w: %w", ErrVerify, err)
	}
	return abi.Digest(h), nil
}

// Check returns nil if path leads from leaf, as the receipt with that number, to the root that the
// tree had at a size, and [ErrVerify] otherwise.
func (t *Tree) Check(number, size uint64, leaf []byte, path []abi.Digest) error {
	root, err := t.Root(size)
	if err != nil {
		return err
	}
	return checkRecord(number, size, root, leaf, path)
}

func checkRecord(number, size uint64, root abi.Digest, leaf []byte, path []abi.Digest) error {
	if number >= size {
		return fmt.Errorf("%w: it has number %d, but the tree has %d receipts", ErrVerify, number, size)
	}
	if err := tlog.CheckRecord(hashes(path), int64(size), tlog.Hash(root), int64(number),
		tlog.RecordHash(leaf)); err != nil {
		return fmt.Errorf("%w: receipt %d is not in the tree", ErrVerify, number)
	}
	return nil
}

// Prove returns the hashes from a receipt to the root of the tree of a size. Those of its page are
// needed if that is sealed, otherwise nil.
func (t *Tree) Prove(number, size uint64, page *Leaves) ([]abi.Digest, error) {
	if size > t.Size() || number >= size {
		return nil, t.beyond(max(size, number))
	}
	path, err := tlog.ProveRecord(int64(size), int64(number),
		t.reader(int64(number/PageLength), page))
	return digests(path), wrap(err)
}

// ProveGrowth returns the consistency proof between the trees of sizes earlier and size. If the
// earlier tree ends in a sealed page, page must hold its hashes; otherwise it is nil.
func (t *Tree) ProveGrowth(earlier, size uint64, page *Leaves) ([]abi.Digest, error) {
	if size > t.Size() || earlier > size {
		return nil, t.beyond(max(size, earlier))
	}
	if earlier == 0 {
		return nil, nil
	}
	path, err := tlog.ProveTree(int64(size), int64(earlier),
		t.reader(int64(earlier/PageLength), page))
	return digests(path), wrap(err)
}

func (t *Tree) beyond(size uint64) error {
	return fmt.Errorf("%w: the tree has %d receipts, not %d", ErrVerify, t.Size(), size)
}

// reader finds the hashes that a proof needs; of a sealed page they are in extra.
func (t *Tree) reader(number int64, extra *Leaves) tlog.HashReader {
	return tlog.HashReaderFunc(func(indexes []int64) ([]tlog.Hash, error) {
		list := make([]tlog.Hash, len(indexes))
		for i, index := range indexes {
			level, n := tlog.SplitStoredHashIndex(index)
			var ok bool
			if level >= pageLevel {
				list[i], ok = t.pages.get(level-pageLevel, n)
			} else {
				page := n >> (pageLevel - level)
				var leaves *Leaves
				switch open := page - t.sealed; {
				case open >= 0 && open < int64(len(t.open)):
					leaves = t.open[open]
				case extra != nil && page == number:
					leaves = extra
				default:
					return nil, fmt.Errorf("page %d is sealed", page)
				}
				list[i], ok = leaves.levels.get(level, n-page<<(pageLevel-level))
			}
			if !ok {
				return nil, fmt.Errorf("there is no hash %d of level %d", n, level)
			}
		}
		return list, nil
	})
}

func wrap(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrVerify, err)
}

func digests(path []tlog.Hash) []abi.Digest {
	out := make([]abi.Digest, len(path))
	for i, h := range path {
		out[i] = abi.Digest(h)
	}
	return out
}

func hashes(path []abi.Digest) []tlog.Hash {
	out := make([]tlog.Hash, len(path))
	for i, d := range path {
		out[i] = tlog.Hash(d)
	}
	return out
}

// CheckGrowth returns nil if a tree continues an earlier one, and [ErrVerify] otherwise.
func CheckGrowth(earlier, now *Checkpoint, path []abi.Digest) error {
	switch {
	case earlier.Cluster != now.Cluster:
		return fmt.Errorf("%w: the checkpoints are of different clusters", ErrVerify)
	case earlier.Size == 0:
		return nil
	case earlier.Size > now.Size:
		return fmt.Errorf("%w: the tree shrank from %d receipts to %d", ErrVerify, earlier.Size,
			now.Size)
	case earlier.Size == now.Size:
		if earlier.Root != now.Root {
			return fmt.Errorf("%w: two different roots for the same %d receipts", ErrVerify, now.Size)
		}
		return nil
	}
	return wrap(tlog.CheckTree(hashes(path), int64(now.Size), tlog.Hash(now.Root),
		int64(earlier.Size), tlog.Hash(earlier.Root)))
}
