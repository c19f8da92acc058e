package guest

import (
	"slices"
	"strconv"
	"strings"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/lower"
)

const (
	// bytesPerNumber is how many bytes of the response each number of the input vector carries.
	bytesPerNumber = 3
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
	numbers := make([]float64, 1+(len(response)+bytesPerNumber-1)/bytesPerNumber)
	numbers[0] = float64(len(response))
	for i := range len(response) {
		numbers[1+i/bytesPerNumber] += float64(int(response[i]) << (8 * (i % bytesPerNumber)))
	}

	enc.Put("response", 0, numbers)
	return nil
}

// Respond returns the entries that answer a planning request.
func (m Module) Respond(request Entries) string {
	p := &planner{module: m, request: request}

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
	// missing is the name of a table that the request lacks.
	missing string
}

func (p *planner) trace(public func(*formula.Field) string) *formula.Formula {
	return p.module.Trace(Source{Locate: true, Table: p.table, Public: public})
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

	var publicNames []string
	for _, field := range variants[0].PublicFields() {
		publicNames = append(publicNames, field.Name)
	}

	var tables strings.Builder
	for _, t := range distinctTables(variants) {
		tables.WriteString(Entry(tablePrefix+t.File, t.Text))
	}

	return Entry("report", describeBrain(variants)) +
		Entry("stored", Entry(publicEntry, strings.Join(publicNames, ","))) +
		Entry("tables", tables.String())
}

func (p *planner) checkStable(variant int, first *formula.Formula, variants int) {
	// Each run parses the tables again, so a Brain with large ones gets fewer.
	bytes := 1
	for _, t := range first.Tables {
		bytes += len(p.request[tablePrefix+t.File])
	}

	for range min(repeatsMax, 1+(1<<19)/bytes/variants) {
		f := p.module.Trace(Source{Table: p.table, Public: formula.Variant(variant)})
		if f.Fingerprint() != first.Fingerprint() {
			formula.FailAt(first.FirstDifference(f), "this differs from one run to the next; range over a "+
				"slice instead of a map, and use no random numbers and no global state")
		}
	}
}

func distinctTables(variants []*formula.Formula) []*formula.Table {
	var tables []*formula.Table
	for _, f := range variants {
		for _, t := range f.Tables {
			if !slices.ContainsFunc(tables, func(u *formula.Table) bool { return u.File == t.File }) {
				tables = append(tables, t)
			}
		}
	}
	return tables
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

	var constants []byte
	for _, constant := range result.Constants {
		constants = lower.AppendWord(constants, uint64(constant))
	}

	return Entry("report", describePlan(f, values, result)) +
		Entry("stored", Entry(planEntry(values), string(result.Plan.Bytes()))) +
		Entry("constants", string(constants))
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
