package protocol

import (
	"crypto/sha3"
	"encoding/binary"
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
)

// Session is the transcript of one proof: messages go in and challenges come out in the only
// order there is. Each method must be called once, in the order of their declaration
// (SumCheck once a round). It is not safe for concurrent use.
type Session struct {
	shape *Shape
	t     *Transcript
	// meet turns the seed of this task into that of its batch, last is the one before.
	meet func(seed [32]byte) [32]byte
	last [32]byte
}

// NewSession returns the session of a task that is alone, see [NewBatchSession].
func NewSession(sh *Shape, statement, setup abi.Digest) *Session {
	return NewBatchSession(sh, statement, setup, 0, func(seed [32]byte) [32]byte { return seed })
}

// NewBatchSession begins with the version of the System's proofs, the depth of the batch, the
// statement, the System and the setup: everything public enters by digest before the first
// challenge. meet is asked for every challenge that the tasks of a batch share: it gets the seed of
// this task and returns that of all.
func NewBatchSession(
	sh *Shape, statement, setup abi.Digest, depth int, meet func(seed [32]byte) [32]byte,
) *Session {
	version := sh.System.Options.Version
	label := fmt.Sprintf("cerberus/attestation/v%d", version.Number())
	s := &Session{shape: sh, t: NewTranscript(label), meet: meet}
	s.t.Append("version", []byte(version.String()))
	if sh.Batched() {
		s.t.Append("depth", []byte{byte(depth)})
	}
	s.t.Append("statement", statement[:])
	system := sh.System.Digest()
	s.t.Append("system", system[:])
	s.t.Append("setup", setup[:])
	size := binary.BigEndian.AppendUint64(nil, uint64(sh.Size))
	s.t.Append("opening size", size)
	return s
}

// common draws the seed of a challenge that the tasks of a batch share, because it enters the
// public vector. In version 1 there are no batches.
func (s *Session) common(label string) [32]byte {
	seed := s.t.Seed(label)
	if s.shape.Batched() {
		seed = s.meet(seed)
		s.t.Append("common", seed[:])
		s.last = seed
	}
	return seed
}

// Wires absorbs the commitments of committed keys and of the wires of the run, and returns
// the coefficients of the combinations: for each group and round, one for each identity.
func (s *Session) Wires(keys, wires [][]bn254.G1Affine) [][][]uint64 {
	s.points("keys", keys)
	s.points("wires", wires)
	seed := s.t.Seed("combinations")
	out := make([][][]uint64, len(s.shape.System.Groups))
	for i, g := range s.shape.System.Groups {
		if g.Rounds == 0 {
			continue
		}
		h := sha3.NewSHAKE128()
		_, _ = h.Write([]byte("cerberus/combinations/v1")) // a hash does not fail
		_, _ = h.Write(seed[:])
		_, _ = h.Write(binary.BigEndian.AppendUint64(nil, uint64(i)))
		out[i] = make([][]uint64, g.Rounds)
		for t := range out[i] {
			out[i][t] = make([]uint64, len(g.Identities))
			for k := range out[i][t] {
				var word [8]byte
				_, _ = h.Read(word[:])
				out[i][t][k] = binary.BigEndian.Uint64(word[:]) & (1<<g.Bits - 1)
			}
		}
	}
	return out
}

// Quotients absorbs the commitments of the quotients and returns the projection matrix.
func (s *Session) Quotients(quotients [][]bn254.G1Affine) *Projection {
	return NewProjection(s.ProjectionSeed(quotients), s.shape.Degree)
}

// ProjectionSeed is [Session.Quotients] for who has the matrix of that seed.
func (s *Session) ProjectionSeed(quotients [][]bn254.G1Affine) [32]byte {
	s.points("quotients", quotients)
	return s.common("projection")
}

// Projections absorbs the projections and returns delta.
func (s *Session) Projections(rows [][Rows]Row) fr.Element {
	data := make([]byte, 0, len(rows)*Rows*16)
	for i := range rows {
		for _, r := range rows[i] {
			data = binary.BigEndian.AppendUint64(data, uint64(r.Hi))
			data = binary.BigEndian.AppendUint64(data, r.Lo)
		}
	}
	s.t.Append("projections", data)
	return s.t.Scalar("delta")
}

// H absorbs the commitments of the quotient by X^N+1, followed by those of L, and returns gamma.
func (s *Session) H(points []bn254.G1Affine) fr.Element {
	s.t.Append("H", appendPoints(nil, points))
	return scalar(s.common("gamma"))
}

// Claims absorbs the claimed values and returns rho and tau.
func (s *Session) Claims(values []fr.Element) (rho, tau fr.Element) {
	s.t.Append("claims", appendScalars(nil, values))
	rho = scalar(s.common("rho"))
	return rho, s.t.Scalar("tau")
}

// SumCheck absorbs one round and returns its challenge.
func (s *Session) SumCheck(round [2]fr.Element) fr.Element {
	s.t.Append("round", appendScalars(nil, round[:]))
	return scalar(s.common("x"))
}

// Last returns the last seed that was shared. After the sum-check all claims of a batch depend on
// it.
func (s *Session) Last() [32]byte { return s.last }

// Mask returns two numbers that are unpredictable without the whole transcript: they hide a task's
// claim from the others in its batch.
func (s *Session) Mask() [2]fr.Element {
	return [2]fr.Element{s.t.Scalar("mask"), s.t.Scalar("mask")}
}

func (s *Session) points(label string, list [][]bn254.G1Affine) {
	var data []byte
	for _, points := range list {
		data = appendPoints(data, points)
	}
	s.t.Append(label, data)
}
