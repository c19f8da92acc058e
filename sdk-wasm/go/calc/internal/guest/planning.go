package guest

import (
	"slices"
	"strconv"
	"strings"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/lower"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/table"
)

const (
	// bytesPerNumber is how many bytes of the response each number of the input vector carries.
	bytesPerNumber = 3
	// chunkNumbers is how many numbers are put at once. It divides the length of an input.
	chunkNumbers = 1 << 12
	// repeatedNodesMax bounds the nodes of all runs that only check whether the function is stable.
	repeatedNodesMax = 1 << 17
	// repeatsMax is how often the function is run again to see whether it is stable. Go starts a small
	// map at a random one of eight places, so many runs can have the same order.
	repeatsMax = 32
)

// servePlanning answers a planning request. Encode can only return numbers, so the response is
// packed into them, after its length.
func (m Module) servePlanning(req *brain.Request, enc *brain.Encoder) error {
	request, ok := req.Text("planning")
	if !ok {
		return errNoPlan
	}

	response := m.Respond(ParseEntries(request))
	enc.Put(responseName(0), 0, []float64{float64(len(response))})

	numbers := make([]float64, 0, chunkNumbers)
	for at := 1; response != ""; at += len(numbers) {
		numbers = numbers[:0]
		for room := chunkNumbers - at%chunkNumbers; len(numbers) < room && response != ""; {
			count := min(bytesPerNumber, len(response))
			numbers = append(numbers, packBytes(response[:count]))
			response = response[count:]
		}
		enc.Put(responseName(at/brain.VectorLengthMax), at%brain.VectorLengthMax, numbers)
	}
	return nil
}

// responseName returns the input for a part of the response.
func responseName(part int) string {
	if part == 0 {
		return "response"
	}
	return "response" + strconv.Itoa(part)
}

// packBytes returns the number that has these bytes, the lowest first.
func packBytes(bytes string) float64 {
	var number int
	for i := range len(bytes) {
		number |= int(bytes[i]) << (8 * i)
	}
	return float64(number)
}

// Respond returns the entries that answer a planning request.
func (m Module) Respond(request Entries) string {
	p := &planner{module: m, request: request, parsed: make(map[string]*table.Table)}

	var response string
	err := formula.Catch(func() {
		if _, ok := request["variant"]; ok {
			response = p.plan()
		} else {
			response = p.describe()
		}
	})

	switch {
	case p.missing != "":
		return Entry("missing", p.missing) + Entry("mistake", err.Error())
	case err != nil:
		return Entry("mistake", err.Error())
	default:
		return response
	}
}

type planner struct {
	module  Module
	request Entries
	parsed  map[string]*table.Table
	// missing is the name of a table that the request lacks.
	missing string
}

func (p *planner) trace(public func(*formula.Field) string) *formula.Formula {
	return p.module.Trace(Source{Locate: true, Table: p.table, Public: public, parsed: p.parsed})
}

func (p *planner) table(file string) string {
	text, ok := p.request[tablePrefix+file]
	if !ok {
		p.missing = file
		formula.Fail("cannot read the table " + strconv.Quote(file))
	}
	return text
}

// describe checks all variants, and reports what they have in common.
func (p *planner) describe() string {
	variants := formula.Variants(p.trace)
	for number, f := range variants {
		p.checkStable(number, f, len(variants))
	}
	report := describeBrain(variants)

	var publicNames []string
	for _, field := range variants[0].PublicFields() {
		publicNames = append(publicNames, field.Name)
	}

	return Entry("report", report) +
		Entry("stored", Entry(publicEntry, strings.Join(publicNames, ","))) +
		Entry(earlyEntry, earliest(variants)) +
		Entry("tables", publicTables(variants)) +
		Entry("module_tables", p.module.moduleTables(variants))
}

func (p *planner) checkStable(variant int, first *formula.Formula, variants int) {
	fingerprint := first.Fingerprint()
	for range min(repeatsMax, 1+repeatedNodesMax/len(first.Nodes)/variants) {
		f := p.module.Trace(Source{Table: p.table, Public: formula.Variant(variant), parsed: p.parsed})
		if f.Fingerprint() != fingerprint {
			formula.FailAt(first.FirstDifference(f), "this differs from one run to the next; range over a "+
				"slice instead of a map, and use no random numbers and no global state")
		}
	}
}

// plan lowers one variant with the request's choices.
func (p *planner) plan() string {
	choices := lower.Choices{Gain: p.number("gain"), Boost: p.number("boost") != 0}
	for degree := range strings.FieldsSeq(p.request["degrees"]) {
		choices.Degrees = append(choices.Degrees, atoi(degree))
	}

	variant := p.number("variant")
	f := p.trace(formula.Variant(variant))
	result := lower.Lower(f, choices, p.number("reveal") != 0)
	result.Plan.Tensor = variant

	var values []string
	valueOf := formula.Variant(variant)
	for _, field := range f.PublicFields() {
		values = append(values, valueOf(field))
	}

	// The constants can be megabytes, so they are written in place.
	bytes := 8 * len(result.Constants)
	response := []byte(Entry("report", describePlan(f, values, result)) +
		Entry("stored", Entry(planEntry(values), string(result.Plan.Bytes()))) +
		entryHead("constants", bytes))

	response = slices.Grow(response, bytes)
	for _, constant := range result.Constants {
		response = lower.AppendWord(response, uint64(constant))
	}
	return string(response)
}

func (p *planner) number(name string) int { return atoi(p.request[name]) }

func atoi(text string) int {
	number, err := strconv.Atoi(text)
	if err != nil {
		formula.FailAt(nil, "the build sent a request that this SDK does not understand; replace the "+
			"directory sdk with that of a new Brain")
	}
	return number
}
