// Package guest implements the three entry points of a module for an author's function.
//
// A module without stored data is a planner: its encode answers the requests of `cerberus brain
// build`, as docs/FORMATS.md specifies. The build then stores the chosen plans in the same module,
// which makes it the Brain. Planning in WebAssembly gives the same bytes on every machine.
package guest

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/lower"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/table"
)

var (
	errNoPlan = errors.New("a Brain of package calc has no manifest.json, because the build writes " +
		"one; delete the file")
	errUnstable = errors.New("the Brain's function does not declare what it did during the build; its " +
		"author must make it the same in every run")
)

// A Source supplies what a run of the author's function reads.
type Source struct {
	// Public returns the value of a public field.
	Public func(*formula.Field) string
	// Table returns the text of a file, or fails.
	Table func(file string) string
	// Locate is that of the formula.
	Locate bool
	// parsed has the tables that need not be parsed again, by their files. It may be nil.
	parsed map[string]*table.Table
}

// Read returns the content of a table.
func (s Source) Read(file string) (*table.Table, error) {
	if known := s.parsed[file]; known != nil {
		return known, nil
	}

	content, err := table.Parse(s.Table(file))
	if err == nil && s.parsed != nil {
		s.parsed[file] = content
	}
	return content, err
}

// A Module is the Brain of an author's function.
type Module struct {
	// Trace runs the function, and may fail with a mistake.
	Trace func(Source) *formula.Formula
	// Stored returns what the build has stored.
	Stored func() Entries

	// clients has those that [Module.Prepared] has made, by the names of their plans.
	clients map[string]*client
}

// Encode implements [brain.Brain].
func (m Module) Encode(req *brain.Request, enc *brain.Encoder) error {
	if len(m.Stored()) == 0 {
		return m.servePlanning(req, enc)
	}

	c, err := m.client(req.Call)
	if err != nil {
		return err
	}

	// Fields that only decode needs are checked too, before anything is encrypted.
	reading, err := formula.Read(c.fields, c.lookupIn(req))
	if err != nil {
		return err
	}
	results := c.formula.Evaluate(c.encoded, 0, c.leaves(reading, nil))
	if err := results.CheckRequired(c.limits); err != nil {
		return err
	}

	for i, input := range slices.Concat(c.plan.Inputs, c.plan.Unsent) {
		values := results[input.Node][input.Start:][:len(input.Elements)]
		numbers, err := encodeInput(c.formula.Nodes[input.Node], values, input.Elements)
		if err != nil {
			return err
		}
		if i < len(c.plan.Inputs) {
			enc.Put(inputName(i), 0, numbers)
		}
	}
	return nil
}

func encodeInput(
	n *formula.Node, values []interval.Interval, elements []lower.Element,
) ([]float64, error) {
	numbers := make([]float64, len(values))
	for i, element := range elements {
		// Exp and Log need not be monotone in their last bit. Beyond that, only a Map whose samples have
		// missed a peak can leave the range.
		tolerated := element.Range.Widen(0x1p-48 * element.Range.Magnitude())
		if !tolerated.Contains(values[i]) {
			return nil, formula.OutOfRange(n, values[i], element.Range)
		}
		numbers[i] = element.Register(values[i].Clamp(element.Range)).Low
	}
	return numbers, nil
}

// planName returns the name of the entry with the plan for the run's public arguments.
func (m Module) planName(call *brain.Call) string {
	var values []string
	for name := range strings.SplitSeq(m.Stored()[publicEntry], ",") {
		if name != "" {
			values = append(values, call.Arg(name))
		}
	}
	return planEntry(values)
}

// plan returns that plan.
func (m Module) plan(call *brain.Call) (*lower.Plan, error) {
	data, ok := m.Stored()[m.planName(call)]
	if !ok {
		return nil, errNoPlan
	}
	return lower.ParsePlan([]byte(data)), nil
}

// lookupIn returns a function that reads a field of the host's request as a Go value.
func (c *client) lookupIn(req *brain.Request) func(*formula.Field) any {
	return func(field *formula.Field) any {
		var value any
		var given bool

		switch field.Type {
		case formula.EnumField:
			value, given = req.Text(field.Name)
		case formula.NumberField:
			value, given = req.Number(field.Name)
		case formula.BooleanField:
			var number float64
			number, given = req.Number(field.Name)
			value = number != 0
		case formula.ArrayField:
			value, given = c.keys.read(req, field)
		}

		if !given {
			return nil
		}
		return value
	}
}

func planEntry(values []string) string { return planPrefix + strings.Join(values, ",") }

func inputName(index int) string { return "x" + strconv.Itoa(index) }

func outputName(index int) string { return "y" + strconv.Itoa(index) }

func tensorName(index int) string { return "c" + strconv.Itoa(index) }
