package lattigo_test

import (
	"math"
	"math/cmplx"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// noiseRun is a Plan of one input and one output with what its slots should hold.
type noiseRun struct {
	plan *fhetest.PlanBuilder
	want []float64
}

// noiseInput draws slot values in [-1, 1].
func noiseInput(p *fhe.Params) []float64 {
	out := make([]float64, p.Slots())
	for i := range out {
		out[i] = math.Sin(float64(3*i + 1))
	}
	return out
}

// measure runs a Plan and returns the largest and the root mean square of its errors, as bits.
func (b *bench) measure(t *testing.T, r noiseRun, values []float64) (worst, rms float64) {
	t.Helper()
	in, err := lattigo.EncryptVector(b.secret, r.plan.Plan.Inputs[0], values, stream(9))
	if err != nil {
		t.Fatal(err)
	}
	out := b.execute(t, r.plan, fhe.RunOptions{}, in...)
	return b.errorBits(t, r, out[0])
}

func (b *bench) errorBits(t *testing.T, r noiseRun, ct fhe.Ciphertext) (worst, rms float64) {
	t.Helper()
	got, err := lattigo.DecryptVector(b.secret, r.plan.Plan.Outputs[0], ct)
	if err != nil {
		t.Fatal(err)
	}
	for i, g := range got {
		d := math.Abs(g - r.want[i])
		worst, rms = max(worst, d), rms+d*d
	}
	return -math.Log2(worst), -math.Log2(rms/float64(len(got))) / 2
}

func noiseOf(t *testing.T, m *fhetest.PlanBuilder) fhe.OutputNoise {
	t.Helper()
	n, err := m.Compiled().Noise()
	if err != nil {
		t.Fatal(err)
	}
	return n.Outputs[0]
}

// noiseRuns has a Plan for every kind of step that adds to the noise.
func (b *bench) noiseRuns(t *testing.T, values []float64) map[string]noiseRun {
	t.Helper()
	p := b.params
	level, bits := p.MaxLevel(), p.ScaleBits()
	runs := map[string]noiseRun{}
	add := func(name string, want func(i int) float64,
		build func(m *fhetest.PlanBuilder, in fhe.Reg) fhe.Reg,
	) {
		r := noiseRun{plan: newPlan(p), want: make([]float64, p.Slots())}
		r.plan.Output(build(r.plan, r.plan.Input(level, bits)))
		for i := range r.want {
			r.want[i] = want(i)
		}
		runs[name] = r
	}
	at := func(i int) float64 { return values[i%len(values)] }
	add("fresh", at, func(m *fhetest.PlanBuilder, in fhe.Reg) fhe.Reg {
		return m.Unary(fhe.StepNeg, m.Unary(fhe.StepNeg, in))
	})
	add("key switch", func(i int) float64 { return at(i + 1) },
		func(m *fhetest.PlanBuilder, in fhe.Reg) fhe.Reg {
			return m.Rotate(in, fhe.NoReg, p.GaloisElement(1))
		})
	add("tensor", func(i int) float64 { return at(i) * at(i) },
		func(m *fhetest.PlanBuilder, in fhe.Reg) fhe.Reg {
			r := m.Unary(fhe.StepRescale, m.Unary(fhe.StepRelin, m.Binary(fhe.StepTensor, in, in)))
			return r
		})
	add("tensor, rescaled first", func(i int) float64 { return at(i) * at(i) },
		func(m *fhetest.PlanBuilder, in fhe.Reg) fhe.Reg {
			return m.Unary(fhe.StepRelin, m.Unary(fhe.StepRescale, m.Binary(fhe.StepTensor, in, in)))
		})
	// A constant of period 4 with one slot that is zero.
	weights := []float64{3, -0.5, 0, 0.125}
	scale := fhe.ScaleOfInt(p.Q(level))
	poly, err := encode.New().Slots(p, level, []int64{24, -4, 0, 1}, 3, 4, scale)
	if err != nil {
		t.Fatal(err)
	}
	add("rescale", func(i int) float64 { return at(i) * weights[i%4] },
		func(m *fhetest.PlanBuilder, in fhe.Reg) fhe.Reg {
			k := constant(t, m, poly, scale)
			m.Plan.Constants[k].Period, m.Plan.Constants[k].Frac = 4, 3
			return m.Unary(fhe.StepRescale, m.Do(fhe.Step{Op: fhe.StepMulConst, A: in, Const: k}))
		})
	add("extended rotations", func(i int) float64 {
		return at(i+1)*weights[(i+1)%4] + at(i+2)*weights[(i+1)%4] + at(i+1)*weights[i%4]
	}, func(m *fhetest.PlanBuilder, in fhe.Reg) fhe.Reg { return extendedRotations(t, m, in, scale) })
	add("rotations of rotations", func(i int) float64 { return at(i) + 2*at(i+1) + at(i+2) },
		func(m *fhetest.PlanBuilder, in fhe.Reg) fhe.Reg {
			for range 2 {
				in = m.Binary(fhe.StepAdd, in, m.Rotate(in, fhe.NoReg, p.GaloisElement(1)))
			}
			return in
		})
	return runs
}

// extendedRotations multiplies a vector and its rotation with a constant, adds the rotation of the
// sum, and divides once.
func extendedRotations(t *testing.T, m *fhetest.PlanBuilder, in fhe.Reg, scale fhe.Scale) fhe.Reg {
	t.Helper()
	p := m.Plan.Params
	wide, err := encode.New().EncodeConstant(p, fhe.PlanConstant{
		Arrangement: fhe.ArrangeSlots, Period: 4, Frac: 3, Level: m.Level(in), Scale: scale,
		Extended: true,
	}, []int64{24, -4, 0, 1})
	if err != nil {
		t.Fatal(err)
	}
	k, err := m.ExtendedConstant(wide, scale)
	if err != nil {
		t.Fatal(err)
	}
	m.Plan.Constants[k].Period, m.Plan.Constants[k].Frac = 4, 3
	one := func(a fhe.Reg) fhe.Reg {
		return m.Do(fhe.Step{Op: fhe.StepMulConst, A: a, Const: k})
	}
	left := p.GaloisElement(1)
	turned := one(m.RotateExtended(in, fhe.NoReg, left))
	sum := m.Binary(fhe.StepAdd, one(m.Unary(fhe.StepExtend, in)), turned)
	sum = m.Binary(fhe.StepAdd, m.RotateExtended(sum, fhe.NoReg, left), turned)
	return m.Unary(fhe.StepRescale, m.Unary(fhe.StepModDown, sum))
}

// TestNoiseIsMeasured compares the noise that is computed with what decryption shows.
func TestNoiseIsMeasured(t *testing.T) {
	for _, p := range []*fhe.Params{
		named(t, "insecure-10-4"), named(t, "insecure-10-8"), shaped(t, 11, 6, 3),
		named(t, "ckks-13"),
	} {
		b := newBench(t, p, 1)
		values := noiseInput(p)
		for name, r := range b.noiseRuns(t, values) {
			worst, rms := b.measure(t, r, values)
			n := noiseOf(t, r.plan)
			t.Logf("%s, %s: measured 2^%.1f, rms 2^%.1f; honest 2^%d, proven 2^%d", shapeName(p),
				name, -worst, -rms, -n.HonestBits, -n.ProvenBits)
			if worst < float64(n.ProvenBits) {
				t.Errorf("%s, %s: the error exceeds what is proven", shapeName(p), name)
			}
			// The estimate is of a slot's absolute value, of which decryption shows the real
			// part; digits count as twice as large as they mostly are.
			if gap := rms - float64(n.HonestBits); gap < -0.1 || gap > 4 {
				t.Errorf("%s, %s: the honest estimate is off by %.1f bits", shapeName(p), name, gap)
			}
		}
	}
}

// aligned returns an integer polynomial of norm at most factor*sqrt(N) whose embeddings at
// slot 0 is as large as that allows.
func aligned(n int, factor float64) []int64 {
	z, norm := make([]int64, n), 0.0
	for i := range z {
		z[i] = int64(math.Round(factor * math.Sqrt2 * math.Cos(math.Pi*float64(i)/float64(n))))
		norm += float64(z[i] * z[i])
	}
	for i := range z {
		if norm > factor*factor*float64(n) && z[i] != 0 { // rounding made it too long
			norm -= float64(2*max(z[i], -z[i]) - 1)
			z[i] -= max(-1, min(1, z[i]))
		}
	}
	return z
}

// secretAt returns the value of the secret at the root of a slot.
func (b *bench) secretAt(n, slot int) complex128 {
	raw := b.secret.Bytes()
	raw = raw[len(raw)-n/4:]
	power := 1
	for range slot {
		power = power * 5 % (2 * n)
	}
	sum := complex(0, 0)
	for i := range n {
		code := raw[i/4] >> (2 * (i % 4)) & 3
		root := cmplx.Rect(1, math.Pi*float64(power*i%(2*n))/float64(n))
		sum += []complex128{0, root, -root}[code]
	}
	return sum
}

// turnTo returns z under X -> X^(1/g), so that what z did in slot 0 happens in the slot of g.
func turnTo(z []int64, slot int) []int64 {
	n := len(z)
	inverse := 1
	for range slot {
		inverse = inverse * 5 % (2 * n)
	}
	out := make([]int64, n)
	for i := range z { // out(w^(5^slot)) = z(w): coefficient i*5^-slot
		for k := range 2 {
			j := (i + k*n) % (2 * n)
			if at := modInverse(inverse, 2*n) * j % (2 * n); at < n {
				out[at] = z[i]
				if k == 1 {
					out[at] = -z[i]
				}
			}
		}
	}
	return out
}

func modInverse(a, powerOfTwo int) int {
	x := 1
	for a*x%powerOfTwo != 1 {
		x = x * (2 - a*x%powerOfTwo + powerOfTwo) % powerOfTwo
	}
	return x
}

// TestProvenNoiseCoversAttacks adds to a remainder e the polynomial q*z that the projections
// leave room for, of the shape that moves one slot most, so that the output moves by -z.
func TestProvenNoiseCoversAttacks(t *testing.T) {
	for _, p := range []*fhe.Params{named(t, "insecure-10-4"), named(t, "ckks-13")} {
		b, n := newBench(t, p, 1), p.N()
		values := noiseInput(p)
		// The slot where the secret is largest; the node would have to guess it.
		slot, most := 0, 0.0
		for i := range min(64, p.Slots()) {
			if s := math.Abs(real(b.secretAt(n, i))); s > most {
				slot, most = i, s
			}
		}
		runs := b.noiseRuns(t, values)
		for name, factor := range map[string]float64{"rescale": 1.79, "key switch": 2.5} {
			r := runs[name]
			in, err := lattigo.EncryptVector(b.secret, r.plan.Plan.Inputs[0], values, stream(9))
			if err != nil {
				t.Fatal(err)
			}
			ct := b.execute(t, r.plan, fhe.RunOptions{}, in...)[0]
			honest, _ := b.errorBits(t, r, ct)
			z := turnTo(aligned(n, factor), slot)
			for c := range ct.C {
				for l, limb := range ct.C[c].Limbs {
					q := int64(p.Q(l))
					for i := range limb {
						limb[i] = uint64(((int64(limb[i])-z[i])%q + q) % q)
					}
				}
			}
			attacked, _ := b.errorBits(t, r, ct)
			proven := noiseOf(t, r.plan).ProvenBits
			t.Logf("N = %d, %s: honest 2^%.1f, attacked 2^%.1f, proven 2^%d", n, name, -honest,
				-attacked, -proven)
			if attacked < float64(proven) {
				t.Errorf("N = %d, %s: an attack exceeds the proven noise", n, name)
			}
			if honest-attacked < 4 {
				t.Errorf("N = %d, %s: the attack does nothing, which proves nothing", n, name)
			}
			if attacked-float64(proven) > 6 {
				t.Errorf("N = %d, %s: the bound is %.1f bits beyond the attack", n, name,
					attacked-float64(proven))
			}
		}
	}
}

// babyStep returns a Plan that multiplies an extended rotation by a large weight. With forged, it
// has a second input u, and adds 8 rot(u) - rot(8 u) to the rotation. If a digit of u is z q/8, the
// result is that of a node that adds z q to this digit.
func babyStep(t *testing.T, p *fhe.Params, forged bool) *fhetest.PlanBuilder {
	t.Helper()
	m, scale := newPlan(p), fhe.ScaleOfInt(p.Q(1))
	rotate := func(a fhe.Reg) fhe.Reg { return m.RotateExtended(a, fhe.NoReg, p.GaloisElement(1)) }
	times8 := func(a fhe.Reg) fhe.Reg {
		for range 3 {
			a = m.Binary(fhe.StepAdd, a, a)
		}
		return a
	}
	y := rotate(m.Input(1, p.ScaleBits()))
	if forged {
		u := m.Input(1, p.ScaleBits())
		y = m.Binary(fhe.StepAdd, y, m.Binary(fhe.StepSub, times8(rotate(u)), rotate(times8(u))))
	}
	weight, err := encode.New().EncodeConstant(p, fhe.PlanConstant{
		Arrangement: fhe.ArrangeSlots, Period: 1, Level: 1, Scale: scale, Extended: true,
	}, []int64{1024})
	if err != nil {
		t.Fatal(err)
	}
	k, err := m.ExtendedConstant(weight, scale)
	if err != nil {
		t.Fatal(err)
	}
	y = m.Do(fhe.Step{Op: fhe.StepMulConst, A: y, Const: k})
	m.Output(m.Unary(fhe.StepRescale, m.Unary(fhe.StepModDown, y)))
	return m
}

// TestProvenNoiseCoversForgedDigits plays a node that makes a digit of a baby step as long as the
// projections allow, and aims it at one slot. The key's error and the weight multiply that digit.
func TestProvenNoiseCoversForgedDigits(t *testing.T) {
	p := shaped(t, 10, 2, 1)
	b, q := newBench(t, p, 1), int64(p.Q(0))
	r := noiseRun{plan: babyStep(t, p, true), want: make([]float64, p.Slots())}
	in, err := lattigo.EncryptVector(b.secret, r.plan.Plan.Inputs[0], r.want, stream(9))
	if err != nil {
		t.Fatal(err)
	}
	u, worst := in[0], 0.0
	u.Seeded, u.C = false, [2]fhe.Poly{fhe.NewPoly(p.N(), 2), fhe.NewPoly(p.N(), 2)}
	for slot := range 16 { // the node has to guess where the key's error is large
		for i, z := range turnTo(aligned(p.N(), 1.77), slot) {
			u.C[1].Limbs[0][i] = uint64((z*(q/8) + q) % q)
		}
		bits, _ := b.errorBits(t, r, b.execute(t, r.plan, fhe.RunOptions{}, in[0], u)[0])
		worst = max(worst, math.Exp2(-bits))
	}
	share := worst / noiseOf(t, babyStep(t, p, false)).Proven
	t.Logf("the error is %.2f of the bound", share)
	if share > 1 || share < 1./16 {
		t.Errorf("the error is %.3f times the proven one, want 1/16 to 1", share)
	}
}

// steepNetwork returns a Program with two layers of curves and an input on which it is as steep as
// it can be: all weights and coefficients are positive, and every argument is 2.
func steepNetwork(t *testing.T, p *fhe.Params) (prog *fhe.Program, x []float64) {
	t.Helper()
	const units, frac = 4, 8
	b := fhe.NewBuilder(p)
	node := func(id fhe.NodeID, err error) fhe.NodeID {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	h := node(b.Input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: units, Bound: 2}))
	for layer, degree := range []int{8, 4} {
		// The first curves map 2 to 4, so the weights of the second layer sum to a half.
		weights, table := make([]int64, units*units), make([]int64, (degree-1)*units)
		for i := range units {
			weights[i*units+i], weights[i*units+(i+1)%units] = 240>>layer, 16>>layer
			table[i], table[units+i], table[2*units+i] = 128, 64, 64
		}
		h = node(b.MatVec(node(b.Constant(weights, frac)), h, units, units))
		h = node(b.Curves(h, node(b.Constant(table, frac)), degree))
	}
	if err := b.Output("y", h); err != nil {
		t.Fatal(err)
	}
	prog, err := b.Finish()
	if err != nil {
		t.Fatal(err)
	}
	return prog, slices.Repeat([]float64{2}, units)
}

// shifted returns z * X^k, which turns the value in slot 0 by the angle k pi/N.
func shifted(z []int64, k int) []int64 {
	n := len(z)
	out := make([]int64, n)
	for i, c := range z {
		at := (i + k) & (2*n - 1)
		if at >= n {
			c = -c
		}
		out[at%n] = c
	}
	return out
}

// cheating returns the Plan as a node runs it that adds push(factor) to both components after every
// step that rounds, where factor is the room that the projections leave. The Plan has a second
// input, for the ciphertext (1, 1), and its output has every slot.
func cheating(t *testing.T, c *fhe.Compiled, push func(factor float64) []int64) *fhe.Compiled {
	t.Helper()
	plan, p, one := *c.Plan, c.Plan.Params, fhe.ScaleOfBits(0)
	m := &fhe.Compiled{Plan: &plan, Encoded: slices.Clone(c.Encoded)}
	emit := func(s fhe.Step) fhe.Reg {
		s.Out = fhe.Reg(plan.Registers)
		plan.Steps, plan.Registers = append(plan.Steps, s), plan.Registers+1
		return s.Out
	}
	ones := plan.Inputs[0]
	ones.Name, ones.Reg, ones.Scale = "ones", fhe.Reg(plan.Registers), one
	plan.Inputs, plan.Registers = []fhe.PlanInput{plan.Inputs[0], ones}, plan.Registers+1
	plan.Steps, plan.Constants = nil, slices.Clone(plan.Constants)
	room := map[fhe.StepOp]float64{
		fhe.StepRescale: 1.79, fhe.StepModDown: 3.58, fhe.StepRelin: 3.58, fhe.StepRotate: 3.58,
	}
	for _, s := range c.Plan.Steps {
		if room[s.Op] == 0 {
			plan.Steps = append(plan.Steps, s)
			continue
		}
		z, err := encode.New().Coeffs(p, s.Level, push(room[s.Op]), 0, one)
		if err != nil {
			t.Fatal(err)
		}
		k := fhe.PlanConstant{
			Arrangement: fhe.ArrangeSlots, Period: p.Slots(), Level: s.Level, Scale: s.Scale,
			Values: plan.Program,
		}
		if k.Encoded, err = k.EncodedDigest(p, z); err != nil {
			t.Fatal(err)
		}
		honest, by := emit(s), ones.Reg
		if s.Level < ones.Level {
			by = emit(fhe.Step{Op: fhe.StepDrop, A: by, B: fhe.NoReg, Level: s.Level, Scale: one})
		}
		by = emit(fhe.Step{
			Op: fhe.StepMulConst, A: by, B: fhe.NoReg, Const: len(plan.Constants), Level: s.Level,
			Scale: s.Scale,
		})
		plan.Constants, m.Encoded = append(plan.Constants, k), append(m.Encoded, z)
		plan.Steps = append(plan.Steps, fhe.Step{
			Op: fhe.StepAdd, Out: s.Out, A: honest, B: by, Level: s.Level, Scale: s.Scale,
		})
	}
	plan.Outputs = slices.Clone(plan.Outputs)
	plan.Outputs[0].Length, plan.Outputs[0].Period = p.Slots(), p.Slots()
	return m
}

// complexSlot runs a Plan of [cheating] and returns one slot of its result.
func (b *bench) complexSlot(t *testing.T, c *fhe.Compiled, x []float64, slot int) complex128 {
	t.Helper()
	in, err := lattigo.EncryptVector(b.secret, c.Plan.Inputs[0], x, stream(9))
	if err != nil {
		t.Fatal(err)
	}
	ones := in[0]
	ones.Seeded, ones.Scale = false, c.Plan.Inputs[1].Scale
	ones.C[0], err = encode.New().Coeffs(b.params, ones.Level, []int64{1}, 0, ones.Scale)
	if err != nil {
		t.Fatal(err)
	}
	ones.C[1] = ones.C[0]
	loaded, err := b.engine.LoadPlan(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	out, err := fhe.Execute(t.Context(), loaded, b.loaded, append(in, ones), fhe.RunOptions{})
	if err != nil {
		t.Fatal(err)
	}
	var parts [2]float64
	for i := range parts {
		got, err := lattigo.DecryptVector(b.secret, c.Plan.Outputs[0], out[0])
		if err != nil {
			t.Fatal(err)
		}
		parts[i] = got[slot]
		// A product with -X^(N/2) moves the imaginary part of every slot to the real one.
		for _, poly := range out[0].C {
			limb, q := poly.Limbs[0], b.params.Q(0)
			for low, high := 0, len(limb)/2; high < len(limb); low, high = low+1, high+1 {
				limb[low], limb[high] = limb[high], (q-limb[low])%q
			}
		}
	}
	return complex(parts[0], parts[1])
}

// TestProvenNoiseCoversAimedRoundings plays a node that knows the secret and aims every rounding of
// a network at one score, with real, imaginary and mixed errors.
func TestProvenNoiseCoversAimedRoundings(t *testing.T) {
	p := named(t, "insecure-10-8")
	b, n := newBench(t, p, 1), p.N()
	prog, x := steepNetwork(t, p)
	c, err := squeeze.Compile(prog, fhe.Model{}, encode.New())
	if err != nil {
		t.Fatal(err)
	}
	noise, err := c.Noise()
	if err != nil {
		t.Fatal(err)
	}
	want, err := fhe.EvalRequest(prog, fhe.Model{}, map[string][]float64{"x": x}, nil)
	if err != nil {
		t.Fatal(err)
	}
	slot, gain := 0, complex(0, 0)
	for i := range p.Slots() {
		if g := 1 + b.secretAt(n, i); cmplx.Abs(g) > cmplx.Abs(gain) {
			slot, gain = i, g
		}
	}
	for _, angle := range []float64{0, math.Pi, math.Pi / 2, -math.Pi / 4} {
		turn := int(math.Round((angle - cmplx.Phase(gain)) * float64(n) / math.Pi))
		attacked := cheating(t, c, func(factor float64) []int64 {
			return turnTo(shifted(aligned(n, factor), turn), slot)
		})
		off := b.complexSlot(t, attacked, x, slot) - complex(want["y"][slot%len(x)], 0)
		share := cmplx.Abs(off) / noise.Outputs[0].Proven
		t.Logf("angle %.2f: error %.3g, %.2f of the bound", angle, off, share)
		if share > 1 {
			t.Errorf("angle %.2f: the error is %.2f times the proven one", angle, share)
		}
		if aimed := real(off*cmplx.Rect(1, -angle)) / noise.Outputs[0].Proven; aimed < 1./8 {
			t.Errorf("angle %.2f: the attack reaches only %.3f of the bound", angle, aimed)
		}
	}
}
