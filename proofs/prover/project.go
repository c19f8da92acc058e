package prover

import (
	"fmt"

	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
)

// lanes is the number of polynomials that are projected together.
const lanes = 8

// projector multiplies polynomials by the projection matrix. It is not safe for concurrent use.
type projector interface {
	// project writes the projection of each polynomial to the same position of out.
	project(out [][protocol.Rows]protocol.Row, polys [][]int64)
}

// portableProjector projects one polynomial after the other.
type portableProjector struct{ *protocol.Projector }

func newPortableProjector(matrix *protocol.Projection) projector {
	return portableProjector{matrix.Projectors(1)[0]}
}

func (p portableProjector) project(out [][protocol.Rows]protocol.Row, polys [][]int64) {
	for i, w := range polys {
		out[i] = p.Project(w)
	}
}

// projections draws the matrix, projects the wires and the quotients, and draws delta.
func (j *job) projections() error {
	seed := j.session.ProjectionSeed(j.proof.Quotients)
	var shared *protocol.Projections
	if j.member != nil {
		shared = &j.member.of.matrices
	}
	j.matrix = shared.New(seed, j.shape.Degree)
	list := j.shape.Projected()
	j.proof.Projections = make([][protocol.Rows]protocol.Row, len(list))
	projectors := make([]projector, j.prover.cfg.Cores.Cores())
	err := j.parallel(PhaseProject, (len(list)+lanes-1)/lanes, func(worker, i int) error {
		if projectors[worker] == nil {
			projectors[worker] = newProjector(j.prover.path, j.matrix)
		}
		from, to := i*lanes, min((i+1)*lanes, len(list))
		return j.projectGroup(projectors[worker], j.proof.Projections[from:to], list[from:to])
	})
	if err != nil {
		return err
	}
	j.ch.Delta = j.session.Projections(j.proof.Projections)
	return nil
}

// projectGroup projects some polynomials and checks the results as a verifier does.
func (j *job) projectGroup(p projector, out [][protocol.Rows]protocol.Row, polys []int) error {
	coeffs := make([][]int64, len(polys))
	for i, poly := range polys {
		var err error
		if coeffs[i], err = j.coeffs(poly); err != nil {
			return err
		}
	}
	p.project(out, coeffs)
	for i, poly := range polys {
		// The chance that honest polynomials fail is below 2^-122, whatever the inputs are.
		if w := j.request.System.Polys[poly]; !protocol.Accept(&out[i], j.shape.Degree, w.Bound) {
			return fmt.Errorf("%w: %s of step %d projects beyond its bound", identity.ErrWitness,
				w.Kind, w.Step)
		}
	}
	return nil
}
