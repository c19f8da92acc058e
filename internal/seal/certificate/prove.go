package certificate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/backend"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"
	"github.com/consensys/gnark/constraint/solver"
	"github.com/consensys/gnark/frontend"

	"github.com/cerberus-host/cerberus/host/identity"
)

// A link has the positions of a batch's rows between two pages, and the salt that hides them.
type link struct {
	salt      fr.Element
	positions []position
}

// firstLink returns the link before an output's first page, which is public.
func firstLink(rows int) link { return link{positions: make([]position, rows)} }

func (l link) words() []fr.Element {
	words := make([]fr.Element, 2*len(l.positions))
	for r, p := range l.positions {
		words[2*r].SetInt64(int64(p.slot))
		words[2*r+1].SetInt64(p.sum)
	}
	return words
}

func (l link) digest() fr.Element { return hash(l.salt, l.words()) }

// A Prover answers one request. It is not safe for concurrent use.
type Prover struct {
	cert    Certificate
	model   *Model
	circuit *Circuit
	key     *groth16.ProvingKey
	// links has the link after each proof.
	links []link
}

// NewProver checks a request and its keys. The subject must be the author's own module, because it
// sets the precision of the scores.
func NewProver(s *Subject, m *Model, r *Request) (_ *Prover, err error) {
	p := &Prover{cert: Certificate{Request: r, Subject: s, digests: m.digests}, model: m}
	if err := r.check(s); err != nil {
		return nil, err
	}
	if m.Commitment() != s.commitment {
		return nil, errors.New("the module's commitment is not that of its model; import the model again")
	}
	if p.cert.pages() > pagesMax || p.Proofs() > proofsMax {
		return nil, fmt.Errorf("%w request: it needs more than %d proofs; ask for one with fewer rows",
			ErrInvalid, proofsMax)
	}
	if p.circuit, err = Compile(len(r.Rows), len(s.Shape.Columns)); err != nil {
		return nil, err
	}
	if p.circuit.Digest != r.Circuit {
		return nil, fmt.Errorf("%w request: its key is for another circuit; both parties need the same "+
			"release of cerberus", ErrInvalid)
	}
	if p.key, err = p.circuit.readProvingKey(r.provingKey, r.vk); err != nil {
		return nil, err
	}
	return p, nil
}

// Proofs returns the number of proofs in the certificate.
func (p *Prover) Proofs() int { return p.cert.count() }

// CPUTime estimates the time of [Prover.Prove] on one 2 GHz core.
func (p *Prover) CPUTime() time.Duration {
	const constraintTime = 65 * time.Microsecond
	return time.Duration(p.Proofs()*p.circuit.system.GetNbConstraints()) * constraintTime
}

// Prove returns the signed certificate. It verifies every proof under the request's key first,
// because a crafted key can write the witness into a proof that does not verify.
func (p *Prover) Prove(
	ctx context.Context, author *identity.Key, progress func(done, total int),
) ([]byte, error) {
	c := &p.cert
	if p.evaluate(); !c.scoresInRange() {
		return nil, errors.New("the model has a score beyond the bound of its output")
	}
	if !c.all(ctx, func(i int) bool { return p.prove(i, p.witness(i)) }, progress) {
		return nil, cmp.Or(ctx.Err(),
			errors.New("a proof has failed on this machine; please report that"))
	}
	if !c.all(ctx, c.verifies, func(int, int) {}) {
		return nil, cmp.Or(ctx.Err(), ErrKey)
	}
	return c.encode(author), nil
}

// evaluate sets the scores, and links with new salts.
func (p *Prover) evaluate() {
	c, s := &p.cert, p.cert.Subject
	c.scores = make([]int64, len(c.Request.Rows)*s.outputs)
	c.proofs, p.links = make([]proof, c.count()), make([]link, c.count())
	for i := range p.links {
		rows, output, page := c.locate(i)
		l := link{positions: slices.Clone(p.linkBefore(i).positions)}
		l.salt.MustSetRandom()
		for r, row := range rows {
			l.positions[r] = p.model.pages[output][page].walk(c.Request.Rows[row].Keys, l.positions[r])
			c.scores[row*s.outputs+output] = roundDiv(l.positions[r].sum, s.step) // The last page's stays.
		}
		p.links[i], c.proofs[i].link = l, l.digest()
	}
}

// roundDiv returns the integer nearest to n / step, and rounds halves up.
func roundDiv(n, step int64) int64 {
	if n += step / 2; n < 0 {
		n -= step - 1
	}
	return n / step
}

func (p *Prover) linkBefore(i int) link {
	if rows, _, page := p.cert.locate(i); page == 0 {
		return firstLink(len(rows))
	}
	return p.links[i-1]
}

// witness returns all variables of proof i.
func (p *Prover) witness(i int) *relation {
	w, before := p.cert.statement(i), p.linkBefore(i)
	_, output, page := p.cert.locate(i)
	w.PageSalt, w.BeforeSalt, w.AfterSalt = p.model.salt(output, page), before.salt, p.links[i].salt
	for k, word := range p.model.pages[output][page].words() {
		w.Words[k] = word
	}
	for k, word := range before.words() {
		w.Positions[k] = word
	}
	return w
}

// prove sets proof i, and reports whether it could. It drops gnark's errors, which quote the model.
func (p *Prover) prove(i int, witness *relation) bool {
	w, err := frontend.NewWitness(witness, fr.Modulus())
	if err != nil {
		return false
	}
	made, err := groth16.Prove(p.circuit.solvable(), p.key, w,
		backend.WithSolverOptions(solver.WithHints(unpackHint, borrowHint)))
	if err == nil {
		p.cert.proofs[i].Proof = *made
	}
	return err == nil
}
