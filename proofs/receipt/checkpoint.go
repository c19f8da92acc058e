package receipt

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

const (
	checkpointHeader = "cerberus receipts 1"
	checkpointLabel  = "cerberus receipts v1"
	// CheckpointBytesMax bounds the text of a checkpoint.
	CheckpointBytesMax = 512
)

// Checkpoint is the root of the tree at a moment.
type Checkpoint struct {
	// Cluster is the cluster's id.
	Cluster string
	// Size is the number of receipts.
	Size uint64
	Root abi.Digest
	// AtMS is when voters signed it, by their clocks, in milliseconds since 1970.
	AtMS int64
}

// Text returns the canonical text.
func (c *Checkpoint) Text() string {
	return fmt.Sprintf("%s\ncluster %s\nsize %d\nroot %s\nat %d\n", checkpointHeader, c.Cluster,
		c.Size, c.Root, c.AtMS)
}

// SigningDigest returns the digest that voters sign.
func (c *Checkpoint) SigningDigest() abi.Digest {
	return abi.LabelledDigest(checkpointLabel, []byte(c.Text()))
}

// ParseCheckpoint reads a checkpoint from its canonical text.
func ParseCheckpoint(text string) (*Checkpoint, error) {
	bad := fmt.Errorf("%w: not a checkpoint", ErrFormat)
	if len(text) > CheckpointBytesMax {
		return nil, bad
	}
	lines := strings.Split(text, "\n")
	const fields = 5
	if len(lines) != fields+1 || lines[0] != checkpointHeader {
		return nil, bad
	}
	c := &Checkpoint{}
	var words [fields - 1]string
	for i, name := range []string{"cluster ", "size ", "root ", "at "} {
		word, ok := strings.CutPrefix(lines[i+1], name)
		if !ok {
			return nil, bad
		}
		words[i] = word
	}
	c.Cluster = words[0]
	var err error
	if c.Size, err = strconv.ParseUint(words[1], 10, 64); err != nil || c.Size > SizeMax {
		return nil, bad
	}
	if c.Root, err = abi.ParseDigest(words[2]); err != nil {
		return nil, bad
	}
	if c.AtMS, err = strconv.ParseInt(words[3], 10, 64); err != nil || c.AtMS < 0 {
		return nil, bad
	}
	if !abi.ValidName(c.Cluster) || c.Text() != text {
		return nil, bad
	}
	return c, nil
}

// Check returns nil if more than half of the voters signed the checkpoint, and [ErrVerify]
// otherwise. Signatures of others do not count.
func (c *Checkpoint) Check(signatures [][]byte, voters []abi.Address) error {
	missing := make(map[abi.Address]bool, len(voters))
	for _, v := range voters {
		missing[v] = true
	}
	all := len(missing)
	digest := c.SigningDigest()
	for _, sig := range signatures[:min(len(signatures), 2*all)] {
		if len(sig) != attest.SignatureBytes {
			continue
		}
		if who, err := attest.Recover(digest, attest.Signature(sig)); err == nil {
			delete(missing, who)
		}
	}
	if signed := all - len(missing); signed <= all/2 {
		return fmt.Errorf("%w: %d of %d voters signed the checkpoint", ErrVerify, signed, all)
	}
	return nil
}

// Proof is a receipt with the data that verifies it offline.
type Proof struct {
	// Number is its place in the tree.
	Number uint64
	// Leaf and Names are the canonical forms. Names may be empty.
	Leaf, Names []byte
	// Path are the hashes from the leaf to the root.
	Path []abi.Digest
	// Checkpoint is the text, Signatures are those of voters.
	Checkpoint string
	Signatures [][]byte
}

// Verified holds the data that a [Proof] proves.
type Verified struct {
	Receipt    Receipt
	Checkpoint Checkpoint
	// Names are nil without names, and if some were erased: then nothing proves the rest.
	Names *Names
}

// Verify checks the proof against the cluster's voters and returns the proven data, or [ErrVerify]
// or [ErrFormat].
func (p *Proof) Verify(voters []abi.Address) (*Verified, error) {
	c, err := ParseCheckpoint(p.Checkpoint)
	if err != nil {
		return nil, err
	}
	if err := c.Check(p.Signatures, voters); err != nil {
		return nil, err
	}
	v := &Verified{Checkpoint: *c}
	if v.Receipt, err = Parse(p.Leaf); err != nil {
		return nil, err
	}
	if err := checkRecord(p.Number, c.Size, c.Root, p.Leaf, p.Path); err != nil {
		return nil, err
	}
	if len(p.Names) == 0 {
		return v, nil
	}
	n, err := ParseNames(p.Names)
	if err != nil || n.Erased {
		return v, err
	}
	if n.Digest() != v.Receipt.Names {
		return nil, fmt.Errorf("%w: the names do not match receipt %d", ErrVerify, p.Number)
	}
	v.Names = &n
	return v, nil
}
