package executor

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// secretVariable makes TestCoverageIsIndependentOfSecrets run one conversation.
const secretVariable = "CERBERUS_TEST_SECRET"

// converse runs a conversation whose tokens, dead slots, draws and ending follow from a secret.
// Secret 0 has only dead slots, and secret 1 only live ones.
func converse(t *testing.T, secret int) {
	r := rand.New(rand.NewPCG(uint64(secret), 2))
	for i := range 6 {
		shape := small
		shape.causal, shape.pooling = i%3 > 0, abi.Pooling(i%3)
		n := newNetwork(t, 1, 50, 100)
		n.hostile = i < 3
		n.transformer(shape)
		for _, k := range allKernels(t) {
			slots := make([]int32, 66)
			for j := range slots {
				slots[j] = []int32{0, 1 + r.Int32N(50), r.Int32N(100) - 25}[min(secret, 2)]
			}
			s := n.state(k, nil)
			logits := feed(t, s, slots)
			for _, settings := range []Sampling{{}, {1, 0, 0}, {0.7, 0.9, 10}} {
				sampler := newSampler(t, k, 50, settings)
				sampler.Penalise(Penalties{1.3, 0.5, 0.5}, s)
				sampler.Sample(logits, r.Uint64())
				token := sampler.Sample(logits, r.Uint64())
				if shape.causal {
					logits = feed(t, s, []int32{token + 1})
				}
				s.Keep(r.IntN(80))
			}
			feed(t, s)
			if err := s.Append(t.Context(), slices.Repeat(slots, 2)); shape.causal && err != nil {
				t.Fatal(err) // the slots exceed the capacity
			}
		}
	}
}

func TestCoverageIsIndependentOfSecrets(t *testing.T) {
	if secret, err := strconv.Atoi(os.Getenv(secretVariable)); err == nil {
		converse(t, secret)
		return
	}
	slowtest.Heavy(t)
	dir := t.TempDir()
	binary, profile := filepath.Join(dir, "counting.exe"), filepath.Join(dir, "profile")
	build := exec.Command("go", "test", "-c", "-vet=off", "-covermode=count", "-o", binary, ".")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var first []string
	for secret := range 4 {
		run := exec.Command(binary, "-test.run=^"+t.Name()+"$", "-test.coverprofile="+profile)
		run.Env = append(os.Environ(), fmt.Sprint(secretVariable, "=", secret))
		if out, err := run.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		data, err := os.ReadFile(profile)
		if err != nil {
			t.Fatal(err)
		}
		if !regexp.MustCompile(`attention\.go.* [1-9]\d+\n`).Match(data) {
			t.Fatal("the profile has no counts for attention")
		}
		counts := strings.Split(string(data), "\n")
		if first == nil {
			first = counts
		}
		for i, line := range counts {
			if line != first[i] {
				t.Fatalf("secret 0 has the count\n%s\nbut secret %d has\n%s", first[i], secret, line)
			}
		}
	}
}

// Coverage does not count the branches inside package math, in min and max or in a condition, and
// it does not show divisions.
func TestArithmeticHasNoHiddenBranch(t *testing.T) {
	forbidden := regexp.MustCompile(`^(m(in|ax)|math\..*|bits\.(Div|Rem).*|/=?|%=?|&&|\|\|)$`)
	allowed := regexp.MustCompile(`^math\.Float(32|64)(from)?bits$`)
	for _, name := range []string{"scalar.go", "portable.go", "product.go", "direction.go"} {
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(node ast.Node) bool {
			word := ""
			switch node := node.(type) {
			case *ast.GenDecl:
				return node.Tok != token.CONST
			case *ast.FuncDecl:
				return node.Name.Name != "multiply" // it handles only public sizes
			case *ast.CallExpr:
				word = fmt.Sprint(node.Fun)
				if selector, ok := node.Fun.(*ast.SelectorExpr); ok {
					word = fmt.Sprint(selector.X, ".", selector.Sel)
				}
			case *ast.BinaryExpr:
				word = node.Op.String()
			case *ast.AssignStmt:
				word = node.Tok.String()
			}
			if forbidden.MatchString(word) && !allowed.MatchString(word) {
				t.Errorf("%s: uses %s", files.Position(node.Pos()), word)
			}
			return true
		})
	}
}

// Coverage does not see assembly. None of these instructions has a latency that depends on normal
// operands, or moves data from a vector register to the flags or to a general register.
func TestAssemblyHasOnlyConstantTimeInstructions(t *testing.T) {
	allowed := strings.Fields(`MOVQ XORQ ADDQ SHLQ DECQ CMPQ JMP JL JLT JNZ RET VZEROUPPER VMOVUPS
		VMOVDQU VBROADCASTSS VBLENDVPS VADDPS VSUBPS VMULPS VMAXPS VCVTPS2DQ VCVTDQ2PS VPAND VPOR VPXOR
		VPMINSD VPMAXSD VPCMPGTD VPSUBD VPADDQ VPSUBQ VPSLLD VPSLLQ VPSRLQ`)
	data, err := os.ReadFile("avx2_amd64.s")
	if err != nil {
		t.Fatal(err)
	}
	code, _, _ := strings.Cut(string(data), "TEXT ·takeExceptions")
	for _, line := range regexp.MustCompile(`(?m)^\t(\w+) *(.*)$`).FindAllStringSubmatch(code, -1) {
		// General registers are loaded only with arguments.
		if !slices.Contains(allowed, line[1]) || line[1] == "MOVQ" && !strings.Contains(line[2], "(FP)") {
			t.Errorf("the kernels use %s", line[0])
		}
	}
}

// sameTime fails if a task is typically more than 3% faster or slower than the first. It compares
// the tasks within each round, so that a change of load affects all alike.
func sameTime(t *testing.T, name string, tasks ...func()) {
	const rounds = 301
	r, ratios := rand.New(rand.NewPCG(1, 1)), make([][]float64, len(tasks))
	for range rounds {
		times := make([]float64, len(tasks))
		for _, i := range r.Perm(len(tasks)) {
			start := time.Now()
			tasks[i]()
			times[i] = time.Since(start).Seconds()
		}
		for i := range tasks {
			ratios[i] = append(ratios[i], times[i]/times[0])
		}
	}
	var medians []float64
	for _, list := range ratios {
		slices.Sort(list)
		medians = append(medians, list[rounds/2])
	}
	if t.Logf("%s: %.3f", name, medians); slices.Min(medians) < 0.97 || slices.Max(medians) > 1.03 {
		t.Errorf("the time of %s depends on the data", name)
	}
}

// replay returns a task that feeds slots to s. It copies the results of products from a first run,
// because a client does not compute them either.
func replay(t *testing.T, s *State, slots []int32) func() {
	var results [][]int32
	first, next := s.multiplier, 0
	s.multiplier = multiplierFunc(func(matrix int, y, x []int32) (err error) {
		if next == len(results) {
			err = first.Multiply(t.Context(), matrix, y, x)
			results = append(results, slices.Clone(y))
		}
		copy(y, results[next])
		next++
		return err
	})
	return func() {
		next = 0
		s.Rewind(Mark{})
		feed(t, s, slots)
	}
}

func TestTimeIsIndependentOfSecrets(t *testing.T) {
	slowtest.Only(t)
	for _, k := range allKernels(t) {
		var blocks, samples []func()
		for _, hostile := range []bool{false, true} {
			n := newNetwork(t, 1, 50, 100)
			n.hostile = hostile
			n.transformer(small)
			for _, slots := range [][]int32{n.prompt(32), make([]int32, 32), n.withDead(n.prompt(16), 16)} {
				blocks = append(blocks, replay(t, n.state(k, nil), slots))
			}
		}
		sameTime(t, fmt.Sprintf("a block with %T", k), blocks...)

		r, sampler := rand.New(rand.NewPCG(1, 1)), newSampler(t, k, 4096, Sampling{1, 0.9, 50})
		hostile, peak := make([]float32, 4096), make([]float32, 4096)
		for i := range hostile {
			hostile[i] = math.Float32frombits(hostileBits(r))
		}
		peak[0] = 90
		for _, logits := range [][]float32{randomLogits(r, 4096), make([]float32, 4096), hostile, peak} {
			samples = append(samples, func() { sampler.Sample(logits, r.Uint64()) })
		}
		sameTime(t, fmt.Sprintf("sampling with %T", k), samples...)
	}
}
