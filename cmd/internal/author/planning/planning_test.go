package planning

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

// nativePlanner runs the planner of a function in this process, which saves compiling a module.
func nativePlanner(define func(*calc.Brain)) planner {
	calc.Serve(func(b *calc.Brain) {
		b.Describe(calc.About{Name: "test", Version: "1", IntendedUse: "A test."})
		define(b)
	})
	served := brain.Served()

	return func(_ context.Context, request *hostcall.Request) (map[string][]float64, error) {
		run, err := hostcall.NewEncode(abi.Digest{}, plannerManifest(), nil, request)
		if err != nil {
			return nil, err
		}
		if err := nativerun.Run(run, served, brain.RunEncode); err != nil {
			return nil, err
		}
		return run.Written(), run.Err()
	}
}

// withTable returns sources that have the file t.csv.
func withTable(text string) Sources {
	return Sources{ReadTable: func(file string) ([]byte, error) {
		if file != "t.csv" {
			return nil, fs.ErrNotExist
		}
		return []byte(text), nil
	}}
}

func logistic(maxError float64) planner {
	return nativePlanner(func(b *calc.Brain) {
		x := calc.Encrypt(b.Number("x", -4, 4, "m"))
		b.Answer("y", x.Sigmoid().Decrypt(maxError), "%")
	})
}

func TestNamedAccuracyCanBeReached(t *testing.T) {
	_, err := logistic(1e-9).planBrain(t.Context(), Sources{})
	named := regexp.MustCompile(`^planning_test.go:\d+: the best accuracy here is (\S+), not 1e-09`).
		FindStringSubmatch(fmt.Sprint(err))
	if named == nil {
		t.Fatalf("got %v", err)
	}

	best, _ := strconv.ParseFloat(named[1], 64)
	tight, err := logistic(best).planBrain(t.Context(), Sources{})
	if err != nil || tight.Accuracy[0].Error > best {
		t.Fatalf("planning for %v gives %+v, %v", best, tight, err)
	}

	loose, err := logistic(0.05).planBrain(t.Context(), Sources{})
	if err != nil {
		t.Fatal(err)
	}
	if got := loose.Accuracy[0]; got.Error > 0.05 || got.Degrees[0] != 3 || got.Params != "ckks-13" {
		t.Errorf("a loose accuracy gets %v, and a tight one %v", got, tight.Accuracy)
	}
}

// Raised one at a time, these two series pass at the degrees 11 and 5, which need a further level.
func TestEvenDegreesSaveALevel(t *testing.T) {
	p := nativePlanner(func(b *calc.Brain) {
		income := calc.Encrypt(b.Number("income", 2000, 10000, ""))
		rent := calc.Encrypt(b.Number("rent", 0, 2000, ""))
		loans := calc.Encrypt(b.Number("loans", 0, 1500, ""))
		children := calc.Encrypt(b.Number("children", 0, 4, ""))

		housing := rent.Max(children.Mul(150).Add(600))
		b.Answer("share", housing.Add(loans).Div(income).Decrypt(0.02), "")
	})

	b, err := p.planBrain(t.Context(), Sources{})
	if err != nil {
		t.Fatal(err)
	}
	if got := b.Accuracy[0].Degrees; slices.Max(got) > 7 {
		t.Errorf("got the degrees %v", got)
	}
}

func TestAdviceCoversEveryOutputAndVariant(t *testing.T) {
	twoOutputs := func(first, second float64) planner {
		return nativePlanner(func(b *calc.Brain) {
			high := map[string]float64{"narrow": 2, "wide": 3}[b.Public("range", "narrow", "wide")]
			x := calc.Encrypt(b.Number("x", 0, 1, "")).Mul(high).Add(1)
			b.Answer("square", x.Square().Decrypt(first), "")
			b.Answer("cube", x.Square().Mul(x).Decrypt(second), "")
		})
	}

	_, err := twoOutputs(1e-9, 1e-9).planBrain(t.Context(), Sources{})
	named := regexp.MustCompile(`here is (\S+), not 1e-09`).FindAllStringSubmatch(fmt.Sprint(err), -1)
	if len(named) != 2 {
		t.Fatalf("got %v", err)
	}

	first, _ := strconv.ParseFloat(named[0][1], 64)
	second, _ := strconv.ParseFloat(named[1][1], 64)
	if _, again := twoOutputs(first, second).planBrain(t.Context(), Sources{}); again != nil {
		t.Errorf("following %v gives %v", err, again)
	}
}

func TestTooDeepAFormulaIsRefused(t *testing.T) {
	_, err := nativePlanner(func(b *calc.Brain) {
		x := calc.Encrypt(b.Number("x", 0, 1, ""))
		for range 20 {
			x = x.Square()
		}
		b.Answer("y", x.Decrypt(0.1), "")
	}).planBrain(t.Context(), Sources{})

	mistake, ok := errors.AsType[*MistakeError](err)
	if !ok || !strings.Contains(mistake.Text, "cannot be bounded") {
		t.Errorf("got %v", err)
	}
}

func TestChoicesAreFollowedUntilTheSourcesChange(t *testing.T) {
	p := logistic(0.05)
	first, err := p.planBrain(t.Context(), Sources{})
	if err != nil {
		t.Fatal(err)
	}

	edited := func(edit func(*choices)) Sources {
		c := new(choices)
		if err := json.Unmarshal(first.Choices, c); err != nil {
			t.Fatal(err)
		}
		edit(c)
		file, _ := c.file()
		return Sources{Choices: file}
	}

	again, err := p.planBrain(t.Context(), Sources{Choices: first.Choices})
	if err != nil || again.Choices != nil || again.stored != first.stored {
		t.Errorf("the same sources give %+v, %v", again, err)
	}

	// The sample has costlier choices than the search makes, as an earlier release's might.
	sample, err := os.ReadFile("testdata/choices-v1.json")
	if err != nil {
		t.Fatal(err)
	}
	costly := Sources{Choices: sample}
	if b, err := p.planBrain(t.Context(), costly); err != nil || b.Accuracy[0].Degrees[0] != 7 {
		t.Errorf("other choices give %+v, %v", b, err)
	}

	costly.Code = []byte("changed")
	if b, err := p.planBrain(t.Context(), costly); err != nil || b.stored != first.stored {
		t.Errorf("changed sources give %+v, %v", b, err)
	}

	for name, sources := range map[string]Sources{
		"inaccurate": edited(func(c *choices) { c.Layouts[0].Degrees[0] = 1 }),
		"overstated": edited(func(c *choices) { c.ToleranceBits = 30 }),
		"unpromised": edited(func(c *choices) { c.ToleranceBits = 0 }),
		"compiler":   edited(func(c *choices) { c.Compiler = "cerberus-squeeze/99" }),
		"layouts":    edited(func(c *choices) { c.Layouts = nil }),
		"gain":       edited(func(c *choices) { c.Layouts[0].Gain = 0 }),
		"newer":      edited(func(c *choices) { c.Choices = choicesVersion + 1 }),
		"truncated":  {Choices: first.Choices[:20]},
	} {
		if _, err := p.planBrain(t.Context(), sources); !strings.Contains(fmt.Sprint(err), "delete it") {
			t.Errorf("%s choices: got %v", name, err)
		}
	}
}

func TestVariantsShareOneParameterSet(t *testing.T) {
	b, err := nativePlanner(func(b *calc.Brain) {
		x := calc.Encrypt(b.Number("x", -4, 4, ""))
		if b.Public("curve", "no", "yes") == "yes" {
			x = x.Sigmoid()
		}
		b.Answer("y", x.Decrypt(0.001), "")
	}).planBrain(t.Context(), Sources{})
	if err != nil {
		t.Fatal(err)
	}

	if len(b.Accuracy) != 2 || b.Manifest.Params != "ckks-14" || len(b.Manifest.Outputs) != 2 {
		t.Fatalf("got %v and %+v", b.Accuracy, b.Manifest)
	}
	for _, a := range b.Accuracy {
		if a.Params != b.Manifest.Params || a.Error > a.MaxError {
			t.Errorf("got %v", a)
		}
	}
}

func distances(maxError float64) planner {
	return nativePlanner(func(b *calc.Brain) {
		x := calc.Encrypt(b.Array("x", 2, -1, 1, ""))
		table := b.SecretTable("t.csv", -1, 1)

		var squares []calc.Value
		for _, row := range table.Rows() {
			squares = append(squares, x.Sub(row).Square().Sum())
		}
		b.LabelSmallest(calc.Join(squares...).Decrypt(maxError), table.Names())
	})
}

func TestSealHasTheFewestBitsThatAreAccurate(t *testing.T) {
	sources := withTable("name,x,y\na,0.5,1\nb,0,0\nc,-1,0.25\nd,0,1\n")

	var bits []int
	for _, maxError := range []float64{0.1, 0.01} {
		b, err := distances(maxError).planBrain(t.Context(), sources)
		if err != nil {
			t.Fatal(err)
		}
		if got := b.Accuracy[0].Error; got > maxError || got < maxError/4 {
			t.Errorf("the error is %v, and %v is allowed", got, maxError)
		}
		bits = append(bits, b.Manifest.Model.Sealed.AnswerBits)
	}
	if bits[0] >= bits[1] {
		t.Errorf("the answers have %v bits", bits)
	}

	_, err := distances(1e-6).planBrain(t.Context(), sources)
	if !strings.Contains(fmt.Sprint(err), "a seal rounds its answers") {
		t.Errorf("got %v", err)
	}
}

func TestPlanThatDependsOnSecretsIsRefused(t *testing.T) {
	p := distances(0.1)
	leaky := func(ctx context.Context, request *hostcall.Request) (map[string][]float64, error) {
		vectors, err := p(ctx, request)
		response, _ := unpack(vectors["response"])

		// Only the real table has a zero, whose constant is tiny.
		if strings.Contains(response["constants"], "\x00\x00\x00\x00\x00\x00\x00") {
			response["stored"] += "1:x0:"
			vectors["response"] = pack(response.text())
		}
		return vectors, err
	}

	_, err := planner(leaky).planBrain(t.Context(), withTable("name,x,y\na,0.5,0\n"))
	if !errors.Is(err, errLeak) {
		t.Errorf("got %v", err)
	}
}

func TestPlannerCannotChangeItsNumberOfSeries(t *testing.T) {
	p := logistic(0.001)
	runs := 0
	fickle := func(ctx context.Context, request *hostcall.Request) (map[string][]float64, error) {
		vectors, err := p(ctx, request)
		response, _ := unpack(vectors["response"])
		if runs++; runs > 2 {
			response["report"] = strings.Replace(response["report"], `"series":[`, `"series":[{},`, 1)
		}
		return map[string][]float64{"response": pack(response.text())}, err
	}

	if _, err := planner(fickle).planBrain(t.Context(), Sources{}); !errors.Is(err, errResponse) {
		t.Errorf("got %v", err)
	}
}

func pack(text string) []float64 {
	numbers := make([]float64, 2+len(text)/bytesPerNumber)
	numbers[0] = float64(len(text))
	for i, b := range []byte(text) {
		numbers[1+i/bytesPerNumber] += float64(int(b) << (8 * (i % bytesPerNumber)))
	}
	return numbers
}

func TestTablesStayInTheDirectory(t *testing.T) {
	for file, want := range map[string]string{
		"../t.csv": "inside the Brain's directory",
		"/t.csv":   "inside the Brain's directory",
		"u.csv":    "does not exist",
	} {
		p := nativePlanner(func(b *calc.Brain) { b.Table(file) })
		_, err := p.planBrain(t.Context(), withTable(""))
		if text := fmt.Sprint(err); !strings.HasPrefix(text, "planning_test.go:") ||
			!strings.Contains(text, want) {
			t.Errorf("%s: got %v", file, err)
		}
	}
}

func TestTextsTakeRangesFromTheCode(t *testing.T) {
	b, err := logistic(0.05).planBrain(t.Context(), Sources{})
	if err != nil {
		t.Fatal(err)
	}
	withInput := func(input string) (*about.Section, error) {
		own, err := about.ParseSource(
			[]byte(`{"about": 1, "languages": {"de": {"inputs": {"x": `+input+`}}}}`), b.Manifest)
		if err != nil {
			t.Fatal(err)
		}
		return b.Texts(own)
	}

	texts, err := withInput(`{"label": "Weg"}`)
	if err != nil {
		t.Fatal(err)
	}
	german := texts.Languages["de"]
	if x := german.Inputs["x"]; x.Label != "Weg" || x.Unit != "m" || *x.Max != 4 ||
		german.Numbers["y"].Unit != "%" {
		t.Errorf("got %+v", german)
	}

	if _, err := withInput(`{"max": 9}`); !errors.Is(err, errRangeInAbout) {
		t.Errorf("a second range gives %v", err)
	}
}

func TestTextsNameADefault(t *testing.T) {
	b, err := nativePlanner(func(b *calc.Brain) {
		rate := b.Category("plan", "basic", "full").Pick(1, 2)
		b.Default("plan", "full")
		b.Answer("y", calc.Encrypt(rate).Decrypt(0.1), "")
	}).planBrain(t.Context(), Sources{})
	if err != nil {
		t.Fatal(err)
	}

	texts, err := b.Texts(nil)
	if err != nil || texts.Languages["en"].Inputs["plan"].Help != "Optional; the default is full." {
		t.Errorf("got %+v, %v", texts, err)
	}
}

// The planner is the author's code, so its responses are hostile input.
func FuzzResponse(f *testing.F) {
	p := logistic(0.05)
	described, err := p.ask(f.Context(), nil)
	if err != nil {
		f.Fatal(err)
	}
	request := entries{"variant": "0", "gain": "4", "boost": "0", "reveal": "0"}
	planned, err := p.ask(f.Context(), request)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(described["report"], planned["report"], planned["constants"], described.text())

	f.Fuzz(func(t *testing.T, description, report, constants, text string) {
		if parsed, err := parseEntries(text); err == nil {
			if again, err := unpack(pack(parsed.text())); err != nil || again.text() != parsed.text() {
				t.Errorf("%q becomes %q: %v", parsed, again, err)
			}
		}

		d, err := parseDescription(entries{"report": description}, nil)
		if err != nil {
			return
		}
		if c, _ := parseChoices([]byte(text), abi.Digest{}, d); c != nil && len(c.Layouts) != d.Variants {
			t.Errorf("accepted %+v", c)
		}

		c, err := parseCandidate(entries{"report": report, "constants": constants}, layout{})
		if err != nil {
			return
		}
		raised := c.raisedDegrees(d.sealed())
		if raised != nil && slices.Max(raised) > abi.PolyDegreeMax {
			t.Errorf("%v is raised too far", c.layout)
		}
		if trial, err := c.price(d, "ckks-13"); err == nil && trial.program == nil {
			t.Error("the trial has no Program")
		}
	})
}
