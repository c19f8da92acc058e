//go:build !wasip1

package calc

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/table"
)

// A Request holds the fields of a request for [Exact]: an int or a float64 for a number, a
// []float64 for an array, a bool for a Boolean, and a string for a category or a public field.
type Request map[string]any

// An Answer is the result of [Exact].
type Answer struct {
	// Label is empty if the Brain has none.
	Label   string
	Numbers map[string]float64
	// Vectors has the answers with several elements. It is nil if there are none.
	Vectors map[string][]float64
}

// Exact answers a request in 64-bit floats, without series or encryption. The stated error of a
// real answer bounds its distance from this one. Exact is for tests, and reads tables from the
// current directory:
//
//	answer, err := calc.Exact(risk, calc.Request{"age": 61, "smoker": true})
//
// It refuses invalid requests as a client does, and reports the function's mistakes. Only the build
// can tell whether the accuracy is reached.
func Exact(define func(*Brain), request Request) (Answer, error) {
	record := tracer(define)
	trace := func(public func(*formula.Field) string) *formula.Formula {
		return record(guest.Source{Locate: true, Table: readFile, Public: public})
	}

	var f *formula.Formula
	err := formula.Catch(func() {
		formula.Variants(trace)
		f = trace(request.publicValue)
		f.Ranges()
		f.TableRanges()
	})
	if err != nil {
		return Answer{}, err
	}

	if err := request.checkFields(f); err != nil {
		return Answer{}, err
	}
	return request.answer(f)
}

// publicValue returns the value of a public field. An invalid one is refused after the run.
func (r Request) publicValue(field *formula.Field) string {
	if value, _ := r[field.Name].(string); slices.Contains(field.Values, value) {
		return value
	}
	return field.Values[0]
}

func readFile(file string) string {
	text, err := table.ReadFile(file)
	if err != nil {
		formula.Fail(err.Error())
	}
	return text
}

// checkFields checks what the evaluation does not read: unknown and public fields.
func (r Request) checkFields(f *formula.Formula) error {
	for _, name := range slices.Sorted(maps.Keys(r)) {
		if f.Field(name) == nil {
			return fmt.Errorf("the Brain has no field %q", name)
		}
	}

	for _, field := range f.PublicFields() {
		if _, err := field.Vector(r[field.Name]); err != nil {
			return err
		}
	}
	return nil
}

func (r Request) answer(f *formula.Formula) (Answer, error) {
	reading, err := formula.Read(f.Nodes, func(field *formula.Field) any { return r[field.Name] })
	if err != nil {
		return Answer{}, err
	}

	results := f.Evaluate(f.Nodes, 0, reading.Leaf)
	if err := results.CheckRequired(f.Nodes); err != nil {
		return Answer{}, err
	}
	if !results.Finite(f.Nodes) {
		return Answer{}, formula.ErrNotFinite
	}

	answer := Answer{Numbers: make(map[string]float64)}
	for _, number := range f.Numbers {
		answer.add(number, results)
	}
	if f.Label != nil {
		answer.Label, _ = f.Label.Choose(results[f.Label.Node.ID])
	}
	return answer, nil
}

func (a *Answer) add(number formula.Number, results formula.Results) {
	if !number.IsVector() {
		a.Numbers[number.Name] = results.At(number.Node, 0).Low
		return
	}

	elements := make([]float64, number.Node.Length)
	for i := range elements {
		elements[i] = results.At(number.Node, i).Low
	}

	if a.Vectors == nil {
		a.Vectors = make(map[string][]float64)
	}
	a.Vectors[number.Name] = elements
}
