package planning

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/formulatest"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/internal/stated"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// TestRandomFormulasKeepTheirStatedErrors plans formulas on small rings, and compares their answers
// with those of independent programs: without encryption, from an honest node, and from one that
// knows the secret and uses all its room.
func TestRandomFormulasKeepTheirStatedErrors(t *testing.T) {
	const plainRequests = 40
	formulas := slowtest.Or(6, 1000)

	var all shares
	var planned, tight, seed int
	for ; planned < formulas && seed < 2*formulas; seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(uint64(seed), 4))
			f := formulatest.New(random)
			f.Accuracy = math.Pow(10, -2-6*random.Float64())

			// A search takes three times as long as all the rest.
			choose := anyLayout(random)
			if seed%10 == 0 {
				choose = closestLayout
			}

			r := planRandom(t, f, choose)
			if r == nil {
				return
			}

			r.shares = &all
			planned++
			if r.accuracy < 1e-5 {
				tight++
			}

			for range plainRequests {
				q := r.encode(f.Draw(random))
				all.plain = max(all.plain, q.share(q.plain, q.own))
			}

			r.encode(f.Draw(random)).askNodes(random)
		})
	}

	t.Logf("%d of %d formulas were planned, %d of them within 1e-5; the largest shares are %+v",
		planned, seed, tight, all)

	// A bound that is always huge, or a node that does nothing, would pass the checks above.
	if planned < formulas || tight < formulas/4 || all.plain < 0.5 || all.room < 0.03 {
		t.Error("too few formulas were planned, or their errors are overstated")
	}
}

// shares are the largest ratios of an error to the stated one. That of room is for a cheating
// node's distance from the plain result, before rounding.
type shares struct{ plain, honest, cheating, room float64 }

// A randomBrain is a planned formula, as a client and a node have it.
type randomBrain struct {
	t       *testing.T
	formula *formulatest.Formula
	shares  *shares
	// accuracy is the error that the build has reached.
	accuracy float64

	module   brain.Brain
	manifest *abi.Manifest
	model    fhe.Model
	program  *fhe.Program
	compiled *fhe.Compiled
	// steps are those to which a client rounds a proven answer.
	steps map[string]float64
}

// A chooser returns a judged trial, or nil if its layout has no bound.
type chooser func(context.Context, *laboratory) (*trial, error)

// closestLayout searches for the formula's accuracy, or else comes as close as it can.
func closestLayout(ctx context.Context, lab *laboratory) (*trial, error) {
	t, err := lab.searchVariant(ctx, 0, lab.sets)
	if inaccurate, ok := errors.AsType[*inaccurateError](err); ok {
		return inaccurate.closest, nil
	}
	return t, err
}

func anyLayout(random *rand.Rand) chooser {
	return func(ctx context.Context, lab *laboratory) (*trial, error) {
		degrees := make([]int, seriesMax)
		for i := range degrees {
			degrees[i] = []int{3, 6, 7, 11, 14, 15, 15, 23, 31, 63}[random.IntN(10)]
		}

		layouts := layoutsFor(degrees)
		c, err := lab.planner.plan(ctx, lab.description, 0, layouts[random.IntN(len(layouts))], false)
		if err != nil {
			return nil, err
		}

		s := &search{laboratory: lab, sets: lab.sets}
		t, err := s.cheapestOf(ctx, []*candidate{c}, math.MaxInt64)
		if t == nil || math.IsInf(t.totalError(0), 1) {
			return nil, err
		}
		return t, nil
	}
}

// planRandom returns nil for a formula or a layout that the build would refuse.
func planRandom(t *testing.T, f *formulatest.Formula, choose chooser) *randomBrain {
	t.Helper()

	p := nativePlanner(f.Define)
	d := sure(p.describe(t.Context(), nil))
	lab := newLaboratory(p, d)
	lab.sets = []string{"insecure-10-4", "insecure-10-8", "insecure-10-18"}

	chosen, err := choose(t.Context(), lab)
	if _, mistake := errors.AsType[*MistakeError](err); err != nil && !mistake {
		t.Fatal(err)
	}
	if chosen == nil {
		return nil
	}

	trials := []*trial{chosen}
	b := sure(p.assemble(t.Context(), d, sure(choicesOf(d, trials)), trials))
	r := &randomBrain{
		t: t, formula: f, accuracy: b.Accuracy[0].Error,
		module: withStored(brain.Served(), b.stored), manifest: b.Manifest, model: fhe.ReadModel(b.Model),
	}

	r.program = sure(nativerun.Infer(r.module, abi.Digest{}, r.manifest, nil))
	options := squeeze.OptionsFor(r.manifest, nil)
	r.compiled = sure(squeeze.CompileWith(r.program, r.model, encode.New(), options))
	r.steps = stated.GridsOf(r.manifest, r.manifest.Outputs, sure(r.compiled.Guarantee())).Proven
	return r
}

// withStored returns a Brain of package calc with the data that the build would put into its
// module. That package keeps the type to itself.
func withStored(served brain.Brain, stored string) brain.Brain {
	module := reflect.New(reflect.TypeOf(served)).Elem()
	module.Set(reflect.ValueOf(served))

	field := module.FieldByName("Stored")
	parsed := reflect.ValueOf(sure(parseEntries(stored))).Convert(field.Type().Out(0))
	field.Set(reflect.MakeFunc(field.Type(), func([]reflect.Value) []reflect.Value {
		return []reflect.Value{parsed}
	}))

	changed, _ := reflect.TypeAssert[brain.Brain](module)
	return changed
}

// A question is one request, with what a client knows before it asks.
type question struct {
	*randomBrain

	request       []byte
	exact         []float64
	inputs, plain stated.Scores
	// own is the stated error of the plain answer, and total that of a proven one.
	own, total stated.Spread
}

func (r *randomBrain) encode(a, b []float64) *question {
	q := &question{randomBrain: r, exact: r.formula.Plain(a, b)}
	q.request = sure(json.Marshal(map[string][]float64{"a": a, "b": b}))

	request := sure(hostcall.ParseRequest(r.manifest, q.request))
	run := sure(hostcall.NewEncode(abi.Digest{}, r.manifest, nil, request))
	if err := nativerun.Run(run, r.module, brain.RunEncode); err != nil {
		r.t.Fatalf("%s is refused: %v", q.request, err)
	}

	q.inputs = sure(run.Inputs())
	q.plain = sure(fhe.EvalWithin(r.program, r.model, q.inputs, r.manifest.Outputs,
		r.compiled.FactorMax))

	decoder := stated.Decoder{Manifest: r.manifest, ErrorRun: r.decode}
	centre := sure(r.decode(q.plain, nil))
	q.own = decoder.Spread(centre, q.plain, stated.Own(r.manifest.Outputs))
	q.total = q.own.Plus(decoder.Spread(centre, q.plain, stated.Rounded(r.steps)))
	return q
}

// decode makes an error run if it gets radii.
func (r *randomBrain) decode(
	values stated.Scores, radii map[string]float64,
) (hostcall.Answer, error) {
	run, err := hostcall.NewDecode(abi.Digest{}, r.manifest, nil, values)
	if err == nil && radii != nil {
		err = run.SetRadii(radii)
	}
	if err == nil {
		err = nativerun.Run(run, r.module, brain.RunDecode)
	}
	if err != nil {
		return hostcall.Answer{}, err
	}
	return run.Answer()
}

// share returns the largest ratio of an answer's error to the stated one, and fails above 1.
func (q *question) share(values stated.Scores, errs stated.Spread) (largest float64) {
	if errs.Err != nil {
		q.t.Fatalf("%s has no stated error: %v", q.request, errs.Err)
	}

	answer := sure(q.decode(values, nil))
	for i, want := range q.exact {
		name := strconv.Itoa(i)
		got, _ := answer.Get(name)

		// The independent program rounds differently.
		share := math.Abs(got-want) / (errs.Numbers[name] + 1e-13*(1+math.Abs(want)))
		if !(share <= 1) {
			q.t.Fatalf("%s gives %v ± %v, want %v", q.request, got, errs.Numbers[name], want)
		}
		largest = max(largest, share)
	}
	return largest
}

// askNodes asks an honest node, and cheating ones that raise one value and lower the other.
func (q *question) askNodes(random *rand.Rand) {
	ctx, plan, engine := q.t.Context(), q.compiled.Plan, lattigo.New()
	entropy := rand.NewChaCha8([32]byte{byte(random.Uint32()), byte(random.Uint32())})

	secret := sure(lattigo.GenerateSecret(plan.Params, entropy))
	keys := sure(lattigo.GenerateKeys(ctx, secret, plan.Relin, plan.Galois, entropy, nil))
	loaded := sure(engine.LoadKeys(ctx, keys))

	var inputs []fhe.Ciphertext
	for _, in := range plan.Inputs {
		inputs = append(inputs, sure(lattigo.EncryptVector(secret, in, q.inputs[in.Name], entropy))...)
	}

	ask := func(c *fhe.Compiled) (share, room float64) {
		results := sure(fhe.Execute(ctx, sure(engine.LoadPlan(ctx, c)), loaded, inputs, fhe.RunOptions{}))
		return q.accept(sure(lattigo.DecryptVector(secret, plan.Outputs[0], results[0])))
	}

	honest, _ := ask(q.compiled)
	q.shares.honest = max(q.shares.honest, honest)

	for _, aim := range []fhetest.Aim{{Values: []int{0}}, {Values: []int{1}, Lower: true}} {
		share, room := ask(sure(fhetest.Cheating(q.compiled, secret, q.inputs, aim)))
		q.shares.cheating, q.shares.room = max(q.shares.cheating, share), max(q.shares.room, room)
	}
}

// accept treats decrypted values as a client does. It fails if the client would refuse them.
func (q *question) accept(decrypted []float64) (share, room float64) {
	name := q.manifest.Outputs[0].Name
	step, rounded := q.steps[name], slices.Clone(decrypted)

	for i, value := range decrypted {
		room = max(room, math.Abs(value-q.plain[name][i])/step)
		rounded[i] = step * math.Round(value/step)
	}
	if !(room <= 1) {
		q.t.Fatalf("%s decrypts as %v, want %v ± %v", q.request, decrypted, q.plain[name], step)
	}
	return q.share(stated.Scores{name: rounded}, q.total), room
}
