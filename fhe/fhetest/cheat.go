package fhetest

import (
	"fmt"
	"math"
	"math/cmplx"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
)

// Aim selects the value that a node attacks. The zero value raises the first value of the first
// output.
type Aim struct {
	// Output is an index into the Plan's outputs.
	Output int
	// Values are the indices of the values whose mean it moves, such as the copies of one row.
	Values []int
	// Repetitions, if not 0, limits it to so many of the slots that repeat each value.
	Repetitions int
	// Lower makes it lower the values.
	Lower bool
}

// Cheating returns a Plan as it is run by a node that knows the secret and the inputs. The result
// takes the same ciphertexts and keys, and has the same outputs. The Plan must have slot packing.
//
// Wherever a step rounds a ciphertext of degree 1 that is not extended, the node makes both
// remainders as long as a projection allows, in the direction in which the aim changes fastest.
// It leaves the digits of key switches alone. It reaches about an eighth of a tight bound, which
// allows for a secret of eight standard deviations in every slot.
func Cheating(
	c *fhe.Compiled, secret *lattigo.SecretKey, inputs map[string][]float64, aim Aim,
) (*fhe.Compiled, error) {
	run, err := runPlain(c, inputs)
	if err != nil {
		return nil, err
	}

	out := c.Plan.Outputs[aim.Output]
	slopes := run.slopes(out.Reg, aim.weights(out.Period, len(run.powers)))
	node := cheater{embedding: run.embedding, secret: run.slots(coeffsOf(secret))}

	plan := *c.Plan
	plan.Steps, plan.Constants = nil, slices.Clone(plan.Constants)
	forged := &fhe.Compiled{Plan: &plan, Encoded: slices.Clone(c.Encoded)}

	degree2 := make([]bool, plan.Registers)
	for _, s := range c.Plan.Steps {
		degree2[s.Out] = s.Op == fhe.StepTensor || degree2[s.A] && s.Op != fhe.StepRelin

		room := roomOf(s.Op)
		if room == 0 || degree2[s.Out] || slopes[s.Out] == nil {
			plan.Steps = append(plan.Steps, s)
			continue
		}

		if err := appendMoved(forged, s, node.push(slopes[s.Out], room)); err != nil {
			return nil, fmt.Errorf("forge register %d: %w", s.Out, err)
		}
	}

	return forged, nil
}

func (a Aim) weights(period, slots int) []complex128 {
	values, end, sign := a.Values, slots, complex(1, 0)
	if values == nil {
		values = []int{0}
	}
	if a.Repetitions > 0 {
		end = min(end, a.Repetitions*period)
	}
	if a.Lower {
		sign = -1
	}

	weights := make([]complex128, slots)
	for _, value := range values {
		for slot := value; slot < end; slot += period {
			weights[slot] = sign
		}
	}

	return weights
}

// coeffsOf reads a secret from its file, which ends with two bits for each coefficient.
func coeffsOf(secret *lattigo.SecretKey) []float64 {
	coeffs, file := make([]float64, secret.Params().N()), secret.Bytes()
	codes := file[len(file)-len(coeffs)/4:]
	for i := range coeffs {
		coeffs[i] = []float64{0, 1, -1}[codes[i/4]>>(2*(i%4))&3]
	}

	return coeffs
}

// roomOf returns the root mean square of the integers that a node can add to a rounded component.
// A remainder may reach 3.6 times its bound, which is half of the divisor in a rescale and all of
// it otherwise. The honest remainder takes a little of that.
func roomOf(op fhe.StepOp) float64 {
	switch op {
	case fhe.StepRescale:
		return 1.77
	case fhe.StepModDown, fhe.StepRelin, fhe.StepRotate:
		return 3.55
	default:
		return 0
	}
}

// cheater is a node that knows the slots of the secret.
type cheater struct {
	embedding

	secret []complex128
}

// push returns what the node adds to the decryption of a register with these slopes: z_0 + z_1 s,
// where z_0 and z_1 are what it adds to the components.
func (c cheater) push(slopes []complex128, room float64) []int64 {
	direct, bySecret := make([]complex128, len(slopes)), make([]complex128, len(slopes))
	for slot, slope := range slopes {
		direct[slot], bySecret[slot] = cmplx.Conj(slope), cmplx.Conj(slope*c.secret[slot])
	}

	product := c.slots(longest(c.coeffs(bySecret), room))
	for slot := range product {
		product[slot] *= c.secret[slot]
	}

	first, push := longest(c.coeffs(direct), room), make([]int64, len(c.roots))
	for i, x := range c.coeffs(product) {
		push[i] = int64(math.Round(first[i] + x))
	}

	return push
}

// longest returns a rounded multiple of a vector whose root mean square is just within room.
func longest(direction []float64, room float64) []float64 {
	out, length := make([]float64, len(direction)), rootMeanSquare(direction)
	if length == 0 {
		return out
	}

	for factor := room / length; ; factor *= 0.98 {
		for i, x := range direction {
			out[i] = math.Round(x * factor)
		}
		if !(rootMeanSquare(out) > room) {
			return out
		}
	}
}

func rootMeanSquare(values []float64) float64 {
	sum := 0.0
	for _, x := range values {
		sum += x * x
	}

	return math.Sqrt(sum / float64(len(values)))
}

// appendMoved appends a step, and another one that adds a polynomial to its result.
func appendMoved(c *fhe.Compiled, s fhe.Step, push []int64) error {
	plan, p := c.Plan, c.Plan.Params
	encoded, err := encode.New().Coeffs(p, s.Level, push, 0, fhe.ScaleOfBits(0))
	if err != nil {
		return err
	}

	k := fhe.PlanConstant{
		Arrangement: fhe.ArrangeSlots, Period: p.Slots(), Level: s.Level, Scale: s.Scale,
		Values: plan.Program,
	}
	k.Encoded, err = k.EncodedDigest(p, encoded)
	if err != nil {
		return err
	}

	honest := s
	honest.Out = fhe.Reg(plan.Registers)
	plan.Registers++
	plan.Steps = append(plan.Steps, honest, fhe.Step{
		Op: fhe.StepAddConst, Out: s.Out, A: honest.Out, B: fhe.NoReg, Const: len(plan.Constants),
		Level: s.Level, Scale: s.Scale,
	})
	plan.Constants, c.Encoded = append(plan.Constants, k), append(c.Encoded, encoded)

	return nil
}
