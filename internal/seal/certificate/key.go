package certificate

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/pedersen"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"
	"github.com/consensys/gnark/constraint"
	cs "github.com/consensys/gnark/constraint/bn254"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/frontend/cs/r1cs"
	"github.com/consensys/gnark/logger"

	"github.com/cerberus-host/cerberus/abi"
)

// quiet disables gnark's log, which goes to standard output and can quote a witness.
var quiet = sync.OnceFunc(logger.Disable) //nolint:gochecknoglobals // The log is global too.

// A Circuit is the constraint system for one page. It does not depend on the model.
type Circuit struct {
	// Digest identifies the constraints, which can differ between versions of gnark.
	Digest abi.Digest

	system *cs.R1CS
	// committed lists the secret wires of the lookups' commitment.
	committed []int
	// absent reports for each wire that it is in no left factor, and in no right factor.
	absent [2][]bool
}

// Compile returns the circuit for a request with so many rows and columns.
func Compile(rows, columns int) (*Circuit, error) {
	quiet()
	system, err := frontend.Compile(fr.Modulus(), r1cs.NewBuilder, newRelation(sizeFor(rows, columns)))
	if err != nil {
		return nil, fmt.Errorf("compile the circuit: %w", err)
	}
	c := new(Circuit)
	c.system, _ = system.(*cs.R1CS)
	commitments, _ := system.GetCommitments().(constraint.Groth16Commitments)
	c.committed = commitments[0].PrivateCommitted
	internal, secret, public := system.GetNbVariables()
	for i := range c.absent {
		c.absent[i] = slices.Repeat([]bool{true}, internal+secret+public)
	}
	h, constraints, buf := sha256.New(), c.system.GetR1CIterator(), []byte(nil)
	for r := constraints.Next(); r != nil; r = constraints.Next() {
		for i, terms := range []constraint.LinearExpression{r.L, r.R, r.O} {
			buf = binary.BigEndian.AppendUint32(buf[:0], uint32(len(terms)))
			for _, t := range terms {
				buf = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(buf, t.VID), t.CID)
				if i < len(c.absent) && t.CID != constraint.CoeffIdZero {
					c.absent[i][t.VID] = false
				}
			}
			h.Write(buf)
		}
	}
	c.Digest = abi.LabelledDigest("cerberus certificate circuit v1", h.Sum(nil),
		appendElements(nil, c.system.Coefficients), fmt.Append(nil, c.committed))
	return c, nil
}

// solvable returns the constraint system for one witness. gnark caches the values of a lookup table
// in the system, so concurrent solvers would read each other's pages.
func (c *Circuit) solvable() *cs.R1CS {
	type lookup = constraint.BlueprintLookupHint[constraint.U64]
	system := *c.system
	system.Blueprints = slices.Clone(system.Blueprints)
	for i, b := range system.Blueprints {
		if shared, ok := b.(*lookup); ok {
			system.Blueprints[i] = &lookup{EntriesCalldata: shared.EntriesCalldata}
		}
	}
	return &system
}

// Setup returns a new verifying key, followed by its proving key. It discards their secrets. If ctx
// ends, the computation continues in the background.
func (c *Circuit) Setup(ctx context.Context) ([]byte, error) {
	pk, vk, done := new(groth16.ProvingKey), new(groth16.VerifyingKey), make(chan error, 1)
	go func() { done <- groth16.Setup(c.system, pk, vk) }()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case err := <-done:
		if err != nil {
			return nil, fmt.Errorf("generate the keys: %w", err)
		}
	}
	return slices.Concat(verifyingPoints(vk), provingPoints(pk)).append(nil), nil
}

// Keys are encoded as their points alone. gnark's own decoder would also take the lengths, the
// domain and the lists of wires from the other party.

func verifyingPoints(vk *groth16.VerifyingKey) points {
	lookups := &vk.CommitmentKeys[0]
	return append(points{
		&vk.G1.Alpha, &vk.G2.Beta, &vk.G2.Gamma, &vk.G2.Delta, &lookups.G, &lookups.GSigmaNeg,
	}, pointsOf(vk.G1.K)...)
}

// provingPoints omits the points that the verifying key has, so the keys cannot disagree on them.
func provingPoints(pk *groth16.ProvingKey) points {
	g, lookups := &pk.G1, &pk.CommitmentKeys[0]
	return slices.Concat(points{&g.Beta, &g.Delta},
		pointsOf(g.A, g.B, g.Z, g.K, lookups.Basis, lookups.BasisExpSigma), pointsOf(pk.G2.B))
}

// readVerifyingKey decodes the key for a size. It needs no circuit, so certificates remain valid if
// gnark's compiler changes.
func readVerifyingKey(d *decoder, s size) *groth16.VerifyingKey {
	hashed := make([]int, s.inputs()) // The lookups' challenge covers the inputs, which are a table.
	for i := range hashed {
		hashed[i] = 1 + i
	}
	vk := &groth16.VerifyingKey{
		CommitmentKeys: make([]pedersen.VerifyingKey, 1), PublicAndCommitmentCommitted: [][]int{hashed},
	}
	// The constant 1 and the challenge are public too.
	vk.G1.K = make([]bn254.G1Affine, 1+s.public()+1)
	if d.points(verifyingPoints(vk)); d.err == nil {
		d.err = vk.Precompute()
	}
	return vk
}

// readProvingKey decodes a requester's key, and checks that it hides the witness.
func (c *Circuit) readProvingKey(
	data []byte, vk *groth16.VerifyingKey,
) (*groth16.ProvingKey, error) {
	wires := len(c.absent[0])
	present := func(absent []bool) int {
		return len(slices.DeleteFunc(slices.Clone(absent), func(b bool) bool { return b }))
	}
	g1 := func(n int) []bn254.G1Affine { return make([]bn254.G1Affine, n) }
	a, b, committed := present(c.absent[0]), present(c.absent[1]), len(c.committed)
	pk := &groth16.ProvingKey{
		Domain:    *fft.NewDomain(uint64(c.system.GetNbConstraints())),
		InfinityA: c.absent[0], NbInfinityA: uint64(wires - a),
		InfinityB: c.absent[1], NbInfinityB: uint64(wires - b),
		CommitmentKeys: []pedersen.ProvingKey{{Basis: g1(committed), BasisExpSigma: g1(committed)}},
	}
	pk.G1.Alpha, pk.G2.Beta, pk.G2.Delta = vk.G1.Alpha, vk.G2.Beta, vk.G2.Delta
	pk.G1.A, pk.G1.B, pk.G2.B = g1(a), g1(b), make([]bn254.G2Affine, b)
	pk.G1.Z, pk.G1.K = g1(int(pk.Domain.Cardinality)-1), g1(wires-len(vk.G1.K)-committed)
	d := &decoder{rest: data}
	d.points(provingPoints(pk))
	d.require(len(d.rest) == 0, "its key is too long")
	d.require(hides(pk, vk), "its key would not hide the model")
	return pk, d.result("request")
}

// hides reports whether every proof that verifies under the keys is independent of its witness.
//
// A proof has five points. The prover adds random multiples of δ to A and B, and of a point of the
// basis to the lookups' commitment, so these three are uniform unless those points are zero. The
// verifier pairs C with δ, and the proof of knowledge with G. Unless one of those is zero, only one
// value of each of these two points verifies.
func hides(pk *groth16.ProvingKey, vk *groth16.VerifyingKey) bool {
	return !pk.G1.Delta.IsInfinity() && !vk.G2.Delta.IsInfinity() &&
		!slices.Contains(pk.CommitmentKeys[0].Basis, bn254.G1Affine{}) &&
		!vk.CommitmentKeys[0].G.IsInfinity()
}
