package attest

import (
	"encoding/binary"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	copyHeader     = "cerberus library copy 1"
	copyLabel      = "cerberus library copy v1"
	receiptHeader  = "cerberus scan receipt 1"
	receiptLabel   = "cerberus scan receipt v1"
	questionsLabel = "cerberus scan questions v1"
	answersLabel   = "cerberus scan answers v1"
)

// LibraryCopy is a node's declaration that it stores every part that a collection's header names,
// and that it recomputed the header's hints from them.
type LibraryCopy struct {
	// Cluster is the cluster's id.
	Cluster string
	Node    abi.Address
	// Name, Author, Serial and PublishedMS come from the library's record in the cluster's log.
	Name        string
	Author      abi.Address
	Serial      uint64
	PublishedMS int64
	// Header is the digest of the collection's header.
	Header abi.Digest
}

// Bytes returns the canonical text.
func (c *LibraryCopy) Bytes() []byte {
	return fmt.Appendf(nil, "%s\ncluster %s\nnode %s\nname %s\nauthor %s\nserial %d\npublished %d\n"+
		"header %s\n", copyHeader, c.Cluster, c.Node, c.Name, c.Author, c.Serial, c.PublishedMS,
		c.Header)
}

// SigningDigest returns the digest that the node signs.
func (c *LibraryCopy) SigningDigest() abi.Digest { return abi.LabelledDigest(copyLabel, c.Bytes()) }

// Verify returns nil if the node signed the text, and [ErrSignature] otherwise.
func (c *LibraryCopy) Verify(signature []byte) error {
	return signedBy(c.Node, c.SigningDigest(), signature)
}

// ScanReceipt is a node's declaration of its answers to encrypted questions. Two nodes that
// received the same questions about the same collection must name the same answers; otherwise one
// of them is wrong.
type ScanReceipt struct {
	// Cluster is the cluster's id.
	Cluster string
	Node    abi.Address
	// Header is the digest of the collection's header.
	Header abi.Digest
	// Questions is a [QuestionsDigest], Answers an [AnswersDigest].
	Questions, Answers abi.Digest
	// AtMS is the node's clock.
	AtMS int64
}

// Bytes returns the canonical text.
func (r *ScanReceipt) Bytes() []byte {
	return fmt.Appendf(nil, "%s\ncluster %s\nnode %s\nheader %s\nquestions %s\nanswers %s\nat %d\n",
		receiptHeader, r.Cluster, r.Node, r.Header, r.Questions, r.Answers, r.AtMS)
}

// SigningDigest returns the digest that the node signs.
func (r *ScanReceipt) SigningDigest() abi.Digest {
	return abi.LabelledDigest(receiptLabel, r.Bytes())
}

// Verify returns nil if the node signed the text, and [ErrSignature] otherwise. Whether header,
// questions and answers are the right ones is for the caller to compare.
func (r *ScanReceipt) Verify(signature []byte) error {
	return signedBy(r.Node, r.SigningDigest(), signature)
}

// QuestionsDigest names encrypted questions, in their order, to a table: the number that the public
// API has for it.
func QuestionsDigest(table uint32, questions [][]byte) abi.Digest {
	first := binary.LittleEndian.AppendUint32(nil, table)
	return abi.LabelledDigest(questionsLabel, append([][]byte{first}, questions...)...)
}

// AnswersDigest names encrypted answers, in their order.
func AnswersDigest(answers [][]byte) abi.Digest {
	return abi.LabelledDigest(answersLabel, answers...)
}

func signedBy(node abi.Address, digest abi.Digest, signature []byte) error {
	if len(signature) != SignatureBytes {
		return fmt.Errorf("%w: it has %d bytes instead of %d", ErrSignature, len(signature),
			SignatureBytes)
	}
	signer, err := Recover(digest, Signature(signature))
	if err != nil {
		return err
	}
	if signer != node {
		return fmt.Errorf("%w: %s signed for %s", ErrSignature, signer, node)
	}
	return nil
}
