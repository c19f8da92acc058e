package credential

import (
	"fmt"
	"sync"

	"github.com/consensys/gnark-crypto/ecc"
	cs "github.com/consensys/gnark/constraint/bn254"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/frontend/cs/scs"
	"github.com/consensys/gnark/logger"
	"github.com/consensys/gnark/std/permutation/poseidon2"
)

const (
	// Attributes is the number of attributes of a member.
	Attributes = 4
	// MembersMax is the length of the longest list.
	MembersMax = 1 << depth

	depth         = 20
	attributeBits = 32
	// rows is the size of PLONK's evaluation domain for the circuit.
	rows         = 8192
	publicInputs = 4 + 2*Attributes
)

// The first input of each hash of a secret, which separates keys from nullifiers.
const (
	keyLabel       = 1
	nullifierLabel = 2
)

// quiet disables gnark's log, which goes to standard output.
var quiet = sync.OnceFunc(logger.Disable) //nolint:gochecknoglobals // the log is global too

// circuit is the statement of a credential. Any change of its constraints changes the keys of all
// published lists, and so needs a new version of the list and of the policy.
type circuit struct {
	Root, Study, Nullifier, Address frontend.Variable             `gnark:",public"`
	Least, Most                     [Attributes]frontend.Variable `gnark:",public"`

	Secret, Index frontend.Variable
	Values        [Attributes]frontend.Variable
	Path          [depth]frontend.Variable
}

// Define implements [frontend.Circuit].
func (c *circuit) Define(api frontend.API) error {
	h, err := poseidon2.NewPoseidon2(api)
	if err != nil {
		return fmt.Errorf("set up Poseidon2: %w", err)
	}
	packed := frontend.Variable(0)
	for i, v := range c.Values {
		// Least and Most have 32 bits by their type in a Policy. So these two bound v to 32 bits
		// as well, and the packing is unique.
		api.ToBinary(api.Sub(v, c.Least[i]), attributeBits)
		api.ToBinary(api.Sub(c.Most[i], v), attributeBits)
		packed = api.Add(api.Mul(packed, uint64(1)<<attributeBits), v)
	}
	node := h.Compress(h.Compress(keyLabel, c.Secret), packed)
	for i, isRight := range api.ToBinary(c.Index, depth) {
		left := api.Select(isRight, c.Path[i], node)
		node = h.Compress(left, api.Sub(api.Add(node, c.Path[i]), left))
	}
	api.AssertIsEqual(node, c.Root)
	api.AssertIsEqual(h.Compress(h.Compress(nullifierLabel, c.Secret), c.Study), c.Nullifier)
	// The address is bound by PLONK's transcript. gnark requires a constraint on every input.
	api.AssertIsDifferent(c.Address, 0)
	return nil
}

func compile() (*cs.SparseR1CS, error) {
	quiet()
	compiled, err := frontend.Compile(ecc.BN254.ScalarField(), scs.NewBuilder, &circuit{})
	if err != nil {
		return nil, fmt.Errorf("compile the credential's circuit: %w", err)
	}
	return compiled.(*cs.SparseR1CS), nil //nolint:forcetypeassert,errcheck // by the builder
}
