package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/bits"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

const (
	// Format names the version of a [File].
	Format = "cerberus checkpoint 1"
	// DetailedPages is the number of newest pages whose leaf hashes a new file gets.
	DetailedPages = 64
	// BytesMax bounds a file.
	BytesMax = 64 << 20
)

var (
	// ErrFork is returned for evidence of two different histories.
	ErrFork = errors.New("the history was rewritten, or restored from a backup")
	// ErrUndecided is returned if a checkpoint lacks the hashes for a comparison.
	ErrUndecided = errors.New("the checkpoint cannot confirm it")
)

// File is the JSON form of a [History].
type File struct {
	Format     string        `json:"format"`
	Checkpoint string        `json:"checkpoint"`
	Signatures [][]byte      `json:"signatures"`
	Voters     []abi.Address `json:"voters"`
	// Roots has the roots of the oldest pages, and Hashes the leaf hashes of all later receipts.
	Roots  []byte `json:"roots"`
	Hashes []byte `json:"hashes"`
}

// History is a checkpoint whose hashes lead to its root.
type History struct {
	receipt.Checkpoint

	file File
	// first is the number of the first receipt that has a leaf hash.
	first uint64
}

// Is reports whether data looks like a [File].
func Is(data []byte) bool {
	return bytes.Contains(data[:min(len(data), 64)], []byte(`"cerberus checkpoint `))
}

// Parse reads a file, and checks its hashes and the signatures of the voters that it names.
func Parse(data []byte) (*History, error) {
	var f File
	if len(data) > BytesMax || json.Unmarshal(data, &f) != nil || f.Format != Format {
		return nil, errors.New("the file is incomplete, or not from `cerberus network checkpoint`")
	}
	c, err := receipt.ParseCheckpoint(f.Checkpoint)
	if err != nil {
		return nil, err
	}
	const signaturesMax = 64
	if err := c.Check(f.Signatures[:min(len(f.Signatures), signaturesMax)], f.Voters); err != nil {
		return nil, err
	}
	h := &History{*c, f, uint64(len(f.Roots)) / tlog.HashSize * receipt.PageLength}
	if h.first+uint64(len(f.Hashes))/tlog.HashSize != c.Size || h.Extends(c) != nil {
		return nil, fmt.Errorf("%w: the hashes do not lead to the signed root", receipt.ErrVerify)
	}
	return h, nil
}

// middle returns the point at which RFC 6962 splits the receipts from lo to hi.
func middle(lo, hi uint64) uint64 { return lo + 1<<(bits.Len64(hi-lo-1)-1) }

// hash returns the root of the subtree from lo to hi, and whether the file determines it.
func (h *History) hash(lo, hi uint64) (tlog.Hash, bool) {
	switch {
	case hi > h.Size || lo < h.first && hi-lo < receipt.PageLength:
		return tlog.Hash{}, false
	case lo < h.first && hi-lo == receipt.PageLength:
		return tlog.Hash(h.file.Roots[lo/receipt.PageLength*tlog.HashSize:]), true
	case hi-lo == 1:
		return tlog.Hash(h.file.Hashes[(lo-h.first)*tlog.HashSize:]), true
	}
	left, ok := h.hash(lo, middle(lo, hi))
	right, both := h.hash(middle(lo, hi), hi)
	return tlog.NodeHash(left, right), ok && both
}

func (h *History) checkCluster(c *receipt.Checkpoint) error {
	if c.Cluster != h.Cluster {
		return fmt.Errorf("it belongs to cluster %s, but the checkpoint to %s", c.Cluster, h.Cluster)
	}
	if c.Size > h.Size && c.AtMS < h.AtMS-clockSkewMS ||
		c.Size < h.Size && c.AtMS > h.AtMS+clockSkewMS {
		return fmt.Errorf("%w: the voters signed for %d receipts, and later for only %d", ErrFork,
			max(c.Size, h.Size), min(c.Size, h.Size))
	}
	return nil
}

// clockSkewMS is the time by which two checkpoints must differ for their order to be certain.
const clockSkewMS = 5 * 60 * 1000

// Extends returns nil if the receipts of an earlier checkpoint are the first ones of h.
func (h *History) Extends(earlier *receipt.Checkpoint) error {
	if err := h.checkCluster(earlier); err != nil || earlier.Size == 0 {
		return err
	}
	switch root, ok := h.hash(0, earlier.Size); {
	case !ok:
		return fmt.Errorf("%w: add a checkpoint from between the two", ErrUndecided)
	case abi.Digest(root) != earlier.Root:
		return fmt.Errorf("%w: the checkpoints differ within receipts 0 to %d", ErrFork, earlier.Size-1)
	}
	return nil
}

// Check returns nil if a receipt is one of h, or its tree begins with all of h. The proof must have
// been verified, and c is its checkpoint.
func (h *History) Check(p *receipt.Proof, c *receipt.Checkpoint) error {
	err, confirmed := h.checkCluster(c), h.Size == 0
	compare := func(lo, hi uint64, got tlog.Hash) tlog.Hash {
		switch want, ok := h.hash(lo, hi); {
		case !ok || err != nil:
		case got == want:
			// Subtrees before the receipt are contiguous from 0 on.
			confirmed = confirmed || lo <= p.Number && (p.Number < hi || hi == h.Size)
		case hi-lo == 1:
			err = fmt.Errorf("%w: the checkpoint has another receipt %d", ErrFork, lo)
		default:
			err = fmt.Errorf("%w: the two differ within receipts %d to %d", ErrFork, lo, hi-1)
		}
		return got
	}
	var walk func(lo, hi uint64, path []abi.Digest) tlog.Hash
	walk = func(lo, hi uint64, path []abi.Digest) tlog.Hash {
		if len(path) == 0 {
			return compare(lo, hi, tlog.RecordHash(p.Leaf))
		}
		mid, sibling, below := middle(lo, hi), tlog.Hash(path[len(path)-1]), path[:len(path)-1]
		if p.Number < mid {
			return compare(lo, hi, tlog.NodeHash(walk(lo, mid, below), compare(mid, hi, sibling)))
		}
		own := walk(mid, hi, below)
		return compare(lo, hi, tlog.NodeHash(compare(lo, mid, sibling), own))
	}
	switch walk(0, c.Size, p.Path); {
	case err != nil || confirmed:
		return err
	case p.Number >= h.Size:
		return fmt.Errorf("%w: it ends before receipt %d; write a newer checkpoint, and pass both",
			ErrUndecided, p.Number)
	default:
		return fmt.Errorf("%w: its single hashes begin at receipt %d; add an older checkpoint",
			ErrUndecided, h.first)
	}
}
