package certificate

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"
	"github.com/consensys/gnark/frontend"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/cores"
)

// proofsMax keeps a certificate within [BytesMax].
const proofsMax = 1 << 18

// A Certificate states the rounded scores of a request's rows.
type Certificate struct {
	Request *Request
	Subject *Subject

	// digests has the digests of each output's pages.
	digests [][]fr.Element
	// scores has the outputs of each row in turn, in steps of the subject.
	scores []int64
	// proofs has a proof for each batch, output and page, in this order.
	proofs []proof
}

// A proof covers one page for one batch.
type proof struct {
	groth16.Proof
	// link is the salted digest of the rows' positions after the page.
	link fr.Element
}

func (p *proof) points() points {
	return points{&p.Ar, &p.Bs, &p.Krs, &p.Commitments[0], &p.CommitmentPok}
}

func (c *Certificate) encode(author *identity.Key) []byte {
	module := c.Subject.Module
	data := appendFixed([]byte(certificateName+version), c.Request.signed, uint32(len(module)), module)
	data = appendFixed(appendDigests(data, c.digests), c.scores)
	for _, p := range c.proofs {
		data = p.points().append(append(data, p.link.Marshal()...))
	}
	return appendSignature(data, author)
}

// Is reports whether data begins like a certificate.
func Is(data []byte) bool { return bytes.HasPrefix(data, []byte(certificateName)) }

// Parse decodes a certificate, and verifies its signatures and its commitment. Its scores are
// unproven until [Certificate.Verify] succeeds.
func Parse(data []byte) (*Certificate, error) {
	d := &decoder{rest: data}
	d.magic(certificateName)
	c := &Certificate{Request: readRequest(d)}
	d.require(signedBy(data, c.Request.Author), "it is corrupt, or the model's author did not sign it")
	if module := d.bytes(d.count(abi.ModuleBytesMax)); d.err == nil {
		if c.Subject, d.err = NewSubject(module); d.err == nil {
			d.err = c.Request.check(c.Subject)
			c.readProofs(d)
		}
	}
	if !d.require(len(d.rest) == identity.SignatureBytes, "it has the wrong length") {
		return nil, d.result("certificate")
	}
	return c, nil
}

// readProofs reads the digests, the scores and the proofs.
func (c *Certificate) readProofs(d *decoder) {
	c.digests = make([][]fr.Element, c.Subject.outputs)
	for i := range c.digests {
		for n := d.count(pagesMax); n > 0 && d.err == nil; n-- {
			c.digests[i] = append(c.digests[i], d.element())
		}
	}
	d.require(commitment(c.digests) == c.Subject.commitment, "its model is not the committed one")
	c.scores = make([]int64, len(c.Request.Rows)*c.Subject.outputs)
	d.fixed(c.scores)
	d.require(c.scoresInRange(), "a score is out of range")
	d.require(c.count() <= proofsMax, "it has too many proofs")
	for n := c.count(); n > 0 && d.err == nil; n-- {
		p := proof{groth16.Proof{Commitments: make([]bn254.G1Affine, 1)}, d.element()}
		d.points(p.points())
		c.proofs = append(c.proofs, p)
	}
}

// scoresInRange excludes scores whose product with the step would overflow.
func (c *Certificate) scoresInRange() bool {
	return c.Subject.inRange(slices.Min(c.scores)) && c.Subject.inRange(slices.Max(c.scores))
}

// Score returns an output for a row of the request. It is within half a step of the model's.
func (c *Certificate) Score(row, output int) float64 {
	return float64(c.scores[row*c.Subject.outputs+output]) * c.Subject.Step()
}

// pages returns the number of proofs for each batch.
func (c *Certificate) pages() (n int) {
	for _, list := range c.digests {
		n += len(list)
	}
	return n
}

// count returns the number of proofs.
func (c *Certificate) count() int {
	return c.pages() * ((len(c.Request.Rows)-1)/c.Request.size().rows + 1)
}

// locate returns the subject of proof i, with the indices of its batch's rows. The last batch is
// filled with copies of the last row, so that it reveals no further score.
func (c *Certificate) locate(i int) (rows []int, output, page int) {
	rows = make([]int, c.Request.size().rows)
	for r := range rows {
		rows[r] = min(i/c.pages()*len(rows)+r, len(c.Request.Rows)-1)
	}
	for page = i % c.pages(); page >= len(c.digests[output]); output++ {
		page -= len(c.digests[output])
	}
	return rows, output, page
}

// statement returns the public variables of proof i. Each party derives them itself, because a
// requester that chose the intervals could read partial scores.
func (c *Certificate) statement(i int) *relation {
	s, step := newRelation(c.Request.size()), c.Subject.step
	rows, output, page := c.locate(i)
	s.Page, s.After = c.digests[output][page], c.proofs[i].link
	if page > 0 {
		s.Before = c.proofs[i-1].link
	} else {
		s.Before = firstLink(len(rows)).digest()
	}
	for k := range s.Inputs {
		s.Inputs[k] = inputOf(c.Request.Rows[rows[k%len(rows)]].Keys, k/len(rows))
	}
	for r, row := range rows {
		s.Low[r], s.Width = int64(-1)<<(sumBits-1), int64(1)<<sumBits
		if page == len(c.digests[output])-1 {
			s.Low[r], s.Width = c.scores[row*c.Subject.outputs+output]*step-step/2, step
		}
	}
	return s
}

// Verify checks the proofs. They are sound only if the caller trusts the requester not to have
// given the secrets of its keys to the author.
func (c *Certificate) Verify(ctx context.Context, progress func(done, total int)) error {
	rest, stop := context.WithCancel(ctx)
	defer stop()
	ok := c.all(rest, func(i int) bool {
		ok := c.verifies(i)
		if !ok {
			stop()
		}
		return ok
	}, progress)
	if ok || ctx.Err() != nil {
		return ctx.Err()
	}
	return fmt.Errorf("%w certificate: its proofs do not support its scores", ErrInvalid)
}

func (c *Certificate) verifies(i int) bool {
	w, err := frontend.NewWitness(c.statement(i), fr.Modulus(), frontend.PublicOnly())
	if err != nil {
		return false
	}
	public, _ := w.Vector().(fr.Vector)
	return groth16.Verify(&c.proofs[i].Proof, c.Request.vk, public) == nil
}

// all calls f for every proof, on all cores, and reports whether all calls have succeeded. It goes
// on after a failure, so that a prover's time does not show which page has failed.
func (c *Certificate) all(ctx context.Context, f func(i int) bool, progress func(int, int)) bool {
	quiet()
	pool := cores.New(0)
	defer pool.Close()
	var mu sync.Mutex
	done, succeeded := 0, true
	progress(0, len(c.proofs))
	pool.Each(len(c.proofs), func(i int) {
		ok := ctx.Err() == nil && f(i)
		mu.Lock()
		defer mu.Unlock()
		if done, succeeded = done+1, succeeded && ok; ctx.Err() == nil {
			progress(done, len(c.proofs))
		}
	})
	return succeeded
}
