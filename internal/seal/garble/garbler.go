package garble

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"filippo.io/edwards25519"

	"github.com/cerberus-host/cerberus/abi"
)

// A Garbler is a member's side of the protocol for one module. It is safe for concurrent use.
type Garbler struct {
	face    *Face
	program *Program
	key     [sha256.Size]byte
}

// NewGarbler returns a Garbler, unless the face does not describe the Program. secret is the random
// end of the model's file.
func NewGarbler(f *Face, p *Program, secret [abi.SealedRandomBytes]byte) (*Garbler, error) {
	if f.Sizes != p.Sizes || f.scores != p.scores || !slices.Equal(f.columns, p.columns) {
		return nil, fmt.Errorf("%w: the module states other sizes than its model has", ErrInvalid)
	}
	return &Garbler{face: f, program: p, key: derive(secret[:], "model", f.module[:])}, nil
}

// Answer garbles the rows of a question under a fresh nonce. Every call returns other bytes, which
// open to the same scores.
func (g *Garbler) Answer(q *Question) ([]byte, Nonce, error) {
	var nonce Nonce
	if err := g.check(q); err != nil {
		return nil, nonce, err
	}
	_, _ = rand.Read(nonce[:]) // It never fails.

	size := g.face.AnswerBytes()
	answer := make([]byte, q.rows()*size)
	for row := range q.rows() {
		g.garble(answer[row*size:][:size], q, row, nonce)
	}
	return answer, nonce, nil
}

// Digest returns the digest of the answer that another member has garbled under a nonce. The answer
// itself must not leave this function, because a client has chosen the nonce.
func (g *Garbler) Digest(q *Question, nonce Nonce) (abi.Digest, error) {
	if err := g.check(q); err != nil {
		return abi.Digest{}, err
	}
	tape := make([]byte, g.face.AnswerBytes())
	defer clear(tape)

	sum := sha256.New()
	for row := range q.rows() {
		g.garble(tape, q, row, nonce)
		sum.Write(tape)
	}
	return abi.Digest(sum.Sum(nil)), nil
}

func (g *Garbler) check(q *Question) error {
	if q.face.module != g.face.module || q.face.digits != g.face.digits {
		return fmt.Errorf("%w: the question is for another module", ErrInvalid)
	}
	return nil
}

// seed returns the seed of a row's garbling. All rows of a call share the nonce, and may be equal,
// so it includes the row's index.
func (g *Garbler) seed(q *Question, row int, nonce Nonce) [sha256.Size]byte {
	index := binary.LittleEndian.AppendUint32(nil, uint32(row))
	return derive(g.key[:], "garbling", nonce[:], q.digest[:], index)
}

// garble writes the answer to one row. It writes each block once, and only in its final form, so
// that a tape never holds a secret.
func (g *Garbler) garble(tape []byte, q *Question, row int, nonce Nonce) {
	f, p := g.face, g.program
	random := newGenerator(g.seed(q, row, nonce))
	defer random.wipe()

	copy(tape[nonceBlock*blockBytes:], nonce[:])
	random.block().store(tape[keyBlock*blockBytes:])
	c := newCircuit(tape)
	defer c.wipe()
	c.garbling = true
	c.delta = random.block()
	c.delta.lo |= 1

	labels := make([]block, f.digits*digitBits)
	defer clear(labels)
	for i := range labels {
		labels[i] = random.block()
	}

	var r edwards25519.Scalar
	random.scalar(&r)
	c.sendLabels(q, row, labels, &r)

	places := random.permutation(f.Wires)
	defer clear(places)
	shuffle := routeShuffle(places)
	wires := c.run(f, labels, p.tests, p.copies, shuffle)
	defer clear(wires)
	for _, settings := range shuffle {
		clear(settings)
	}

	slots := random.permutation(f.Nodes)
	defer clear(slots)
	records := g.drawRecords(random, slots, places)
	defer clear(records)

	question, _ := q.row(row)
	g.drawErrors(records[valueWord:][:f.scores], question)
	g.writeNodes(c, records, wires)
}

// drawRecords returns a record for each node, in the layout of an edge: a random key, its slot in
// the answer, the place of its wire, and random masks. The first record is the end's, and is zero.
// slots has the index of the node in each slot, not counting the end.
func (g *Garbler) drawRecords(random *generator, slots, places []int32) []uint32 {
	width := 4 * g.face.edgeBlocks()
	records := make([]uint32, (1+len(slots))*width)
	random.fill(records[width:])

	for slot, n := range slots {
		records[(1+int(n))*width+slotWord] = uint32(slot)
	}
	for n := 1; n <= len(slots); n++ {
		records[n*width+wireWord] = uint32(places[g.program.nodes[n].wire])
	}
	return records
}

// drawErrors sets the masks of the end, which remain in the scores. They are uniform over one step,
// so a score's remainder tells nothing. They do not depend on the nonce, since a client could
// otherwise average them away with free repetitions.
func (g *Garbler) drawErrors(masks []uint32, question []byte) {
	random := newGenerator(derive(g.key[:], "error", question))
	defer random.wipe()

	for i := range masks {
		masks[i] = uint32(random.below(int(g.face.step())))
	}
}

// writeNodes writes the record of the first node in clear, and then the two edges of each slot.
//
// An edge is the record of its target, with "leaf + target's mask - own mask" in place of each
// mask. Along a path the masks cancel, apart from the end's. The edge is encrypted under its node's
// key XOR the label that selects it, and stands at the colour of that label.
//
// The nodes are taken in the Program's order, in which most targets are nearby. Only the writes to
// the slots then miss the cache. They have a loop of their own, so that these misses overlap.
func (g *Garbler) writeNodes(c *circuit, records []uint32, wires []block) {
	p := g.program
	size := g.face.edgeBlocks()
	recordOf := func(n int) []uint32 { return records[n*4*size:][:4*size] }

	first := c.take(size)
	for k := range size {
		blockOfWords(recordOf(int(p.start))[4*k:]).store(first[k*blockBytes:])
	}

	slotBlocks := 2 * size
	origin := c.position
	table := c.take(slotBlocks * p.Nodes)
	offsetOf := func(n int) int { return slotBlocks * int(recordOf(n)[slotWord]) }

	edges := make([]uint32, 4*batch)
	defer clear(edges)
	swaps := make([]uint64, batch)
	defer clear(swaps)

	for n := 1; n <= p.Nodes; n += batch / slotBlocks {
		count := min(batch/slotBlocks, 1+p.Nodes-n)
		for i := range count {
			own := recordOf(n + i)
			label := wires[own[wireWord]]
			swaps[i] = label.colour()

			// The first pad is that of the label with the colour 0, whichever edge it selects.
			secret := blockOfWords(own).xor(label).xor(c.delta.times(swaps[i]))
			for side, e := range &p.nodes[n+i].edges {
				at := i*slotBlocks + side*size
				setEdge(edges[4*at:], own, recordOf(int(e.to)), p.values[e.values:][:p.scores])
				for k := range size {
					c.x[at+k] = secret
				}
				secret = secret.xor(c.delta)
			}
		}

		for i := range count {
			c.hash(c.x[i*slotBlocks:][:slotBlocks], origin+offsetOf(n+i))
		}

		for i := range count {
			at := i * slotBlocks
			encrypt(table[offsetOf(n+i)*blockBytes:], edges[4*at:], c.x[at:][:slotBlocks], swaps[i])
		}
	}
}

// setEdge sets the words of an edge, from the records of its two nodes and the values of its leaf.
func setEdge(words, own, target, leaf []uint32) {
	copy(words, target)
	for k, value := range leaf {
		words[valueWord+k] += value - own[valueWord+k] //nolint:gosec // Both have a word per score.
	}
}

// encrypt writes the two edges in words XOR the pads, after exchanging the edges if swap is 1. No
// address depends on swap, which would tell a client the outcome of the node's test.
func encrypt(out []byte, words []uint32, pads []block, swap uint64) {
	size := len(pads) / 2
	for i := range size {
		j := size + i
		first, second := blockOfWords(words[4*i:4*i+4]), blockOfWords(words[4*j:4*j+4])
		difference := first.xor(second).times(swap)

		first.xor(difference).xor(pads[i]).store(blockAt(out, i))
		second.xor(difference).xor(pads[j]).store(blockAt(out, j))
	}
}
