package pmml

import (
	"cmp"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
)

// nestingMax bounds the chain of derived fields that one may depend on.
const nestingMax = 64

// An input is an active field of the model.
type input struct {
	name string
	// index is that of its field in the additive model.
	index    int
	dataType string
	mining   *element
	// categories has the names that the model is known to tell apart. It is nil for a number.
	categories map[string]bool
	exposure   bool
}

// field returns the input's field in the additive model.
func (in *input) field() additive.Field {
	if in.categories == nil {
		f := additive.NumberField(in.name)
		f.Exposure = in.exposure
		if in.dataType == "integer" {
			f.Per = 1
		}
		return f
	}

	var names []string
	for name := range in.categories {
		if name != "" {
			names = append(names, name)
		}
	}
	return additive.CategoryField(in.name, names)
}

// readFields finds the definitions of all fields, the active ones, and the target.
func (r *reader) readFields(top *element) {
	for _, dictionary := range append(r.root.all("DataDictionary", "TransformationDictionary"),
		top.all("LocalTransformations")...) {
		for _, e := range dictionary.children {
			if e.name != "DataField" && e.name != "DerivedField" {
				continue
			}
			name := e.required("name")
			if r.definitions[name] != nil {
				e.failf("the field %.80q is defined twice", name)
			}
			r.definitions[name] = e
		}
	}

	r.target = cmp.Or(top.get("targetFieldName"), top.get("targetVariableName"))
	for _, e := range top.child("MiningSchema").all("MiningField") {
		name := e.required("name")
		switch e.get("usageType") {
		case "", "active":
			r.addInput(name, e)
			continue
		case "target", "predicted":
			r.target = cmp.Or(r.target, name)
			if name != r.target {
				e.warnf("the model predicts only %.80q, and not the target %.80q", r.target, name)
			}
		}
		e.skip(miningFieldParts)
	}

	r.model.Target = cmp.Or(r.target, "score")
	r.model.Fitted = top.name != "Scorecard"
}

func (r *reader) addInput(name string, mining *element) {
	definition := r.definitions[name]
	if definition == nil || definition.name != "DataField" || r.inputs[name] != nil ||
		len(r.inputs) == additive.FieldsMax {
		mining.failf("the MiningField %.80q is repeated, is not in the DataDictionary, or is one of more "+
			"than %d", name, additive.FieldsMax)
		return
	}

	// The field's treatments are read only if the model uses it.
	own := *mining
	mining.skip(miningFieldParts)
	in := &input{name: name, index: len(r.inputs), mining: &own, dataType: definition.get("dataType")}
	if in.dataType == "string" || in.dataType == "boolean" {
		in.categories = make(map[string]bool)
	}
	r.inputs[name] = in
}

// field returns the expression of the field that an attribute names.
func (r *reader) field(from *element, attribute string) *expression {
	name := from.required(attribute)
	x, begun := r.fields[name]
	definition := r.definitions[name]

	switch {
	case x != nil:
		return x
	case begun || r.nesting == nestingMax:
		from.failf("the field %.80q depends on itself, or on a chain of more than %d others", name,
			nestingMax)
		return constant(missing())
	case r.inputs[name] == nil && (definition == nil || definition.name != "DerivedField"):
		from.failf("%.80q is neither an active MiningField nor a DerivedField", name)
		return constant(missing())
	}

	r.fields[name] = nil
	r.nesting++
	definition.read = true
	if in := r.inputs[name]; in != nil {
		x = r.prepare(in, definition)
	} else {
		x = r.derive(definition)
	}
	r.nesting--

	r.fields[name] = memoize(x)
	return r.fields[name]
}

func isNumeric(dataType string) bool {
	return dataType == "double" || dataType == "float" || dataType == "integer"
}

// dataTypeOf returns the type of a field or a constant, or "" if it states none.
func dataTypeOf(e *element) string {
	dataType := e.get("dataType")
	if !isNumeric(dataType) && !slices.Contains([]string{"", "string", "boolean"}, dataType) {
		e.unsupported("dataType", "convert the field to a number, such as days, before fitting")
	}
	return dataType
}

// derive compiles a DerivedField.
func (r *reader) derive(field *element) *expression {
	dataType := dataTypeOf(field)
	if own := orderOf(field, field); own != nil && !own.natural && isNumeric(dataType) {
		field.warnf("the order of this DerivedField's values is ignored, as it is by JPMML")
	}

	content := slices.DeleteFunc(field.content(), func(e *element) bool {
		if e.name != "Value" && e.name != "Interval" {
			return false
		}
		e.skip(valueParts) // These only list the results.
		return true
	})
	if len(content) != 1 {
		field.failf("a DerivedField must have one expression")
		return constant(missing())
	}

	x := r.compile(content[0])
	isOrdinal := field.get("optype") == "ordinal"
	return combine(func(e *evaluation) value {
		v := e.cast(x.evaluate(e), dataType)
		if !isOrdinal {
			v.order = nil
		}
		return v
	}, x)
}

// A domain describes the values of a DataField.
type domain struct {
	// values has those that are listed, by their property: valid, invalid or missing.
	values    map[string][]value
	intervals []interval
}

func (r *reader) readDomain(in *input, field *element) domain {
	d := domain{values: make(map[string][]value)}
	for _, e := range field.all("Value") {
		v := text(e.required("value"))
		if in.categories != nil {
			in.categories[v.text] = true
		} else if _, ok := parseNumber(v.text); !ok {
			// A client refuses a text such as "NA" in place of a number, or reads it as missing.
			e.skip(valueParts)
			continue
		}

		property := e.choice("property", "valid", "invalid", "missing")
		d.values[property] = append(d.values[property], v)
	}

	if in.dataType == "boolean" && len(in.categories) == 0 {
		in.categories["false"], in.categories["true"] = true, true
		d.values["valid"] = []value{text("false"), text("true")}
	}
	for _, e := range field.all("Interval") {
		d.intervals = append(d.intervals, readInterval(e))
	}
	return d
}

// admits reports whether a value that is not missing is valid.
func (d domain) admits(e *evaluation, v value) bool {
	switch {
	case e.isIn(v, d.values["invalid"]):
		return false
	case d.intervals == nil && d.values["valid"] == nil:
		return true
	}
	return slices.ContainsFunc(d.intervals, func(i interval) bool { return i.contains(e, v) }) ||
		e.isIn(v, d.values["valid"])
}

// prepare compiles an input with its treatment of invalid values, outliers and missing values.
func (r *reader) prepare(in *input, field *element) *expression {
	dataType := dataTypeOf(field)
	own := orderOf(field, in.mining)
	d := r.readDomain(in, field)

	mining := in.mining
	ifInvalid := mining.choice("invalidValueTreatment",
		"returnInvalid", "asIs", "asMissing", "asValue")
	ifOutlier := mining.choice("outliers", "asIs", "asMissingValues", "asExtremeValues")
	low, high := mining.number("lowValue", math.Inf(-1)), mining.number("highValue", math.Inf(1))
	refusesMissing := mining.get("missingValueTreatment") == "returnInvalid"
	forInvalid := optionalValue(mining, "invalidValueReplacement")
	forMissing := optionalValue(mining, "missingValueReplacement")
	r.checkUnread(mining)

	return &expression{inputs: []*input{in}, evaluate: func(e *evaluation) value {
		v := e.read(in)
		switch {
		case v.missing:
		case e.isIn(v, d.values["missing"]):
			v = missing()
		case d.admits(e, v): // Only a valid number can be an outlier.
			if ifOutlier != "asIs" && in.categories == nil {
				v = e.limit(v, low, high, ifOutlier)
			}
		case ifInvalid == "returnInvalid":
			return e.undefine()
		case ifInvalid == "asMissing":
			v = missing()
		case ifInvalid == "asValue":
			v = forInvalid
		}

		if v.missing && refusesMissing {
			return e.undefine()
		}
		if v.missing {
			v = forMissing
		}
		if v.isText && isNumeric(dataType) {
			v = e.numeric(v)
		}
		v.order = own
		return v
	}}
}

// limit applies a treatment of outliers to a number.
func (e *evaluation) limit(v value, low, high float64, treatment string) value {
	var end float64
	switch {
	case e.exceeds(number(low), v, false):
		end = low
	case e.exceeds(v, number(high), false):
		end = high
	default:
		return v
	}

	if treatment == "asMissingValues" {
		return missing()
	}
	return number(end)
}

// optionalValue returns the text of an attribute, or a missing value.
func optionalValue(e *element, attribute string) value {
	if s, ok := e.lookup(attribute); ok {
		return text(s)
	}
	return missing()
}

// An interval is a range of numbers whose ends may be open.
type interval struct {
	low, high             float64
	lowIsOpen, highIsOpen bool
}

func readInterval(e *element) interval {
	e.required("closure")
	closure := e.choice("closure", "openClosed", "openOpen", "closedOpen", "closedClosed")

	margin := func(name string, infinite float64) float64 {
		if slices.Contains([]string{"INF", "-INF", "Inf", "-Inf", "Infinity", "-Infinity"}, e.get(name)) {
			return infinite
		}
		return e.number(name, infinite)
	}
	return interval{
		low:        margin("leftMargin", math.Inf(-1)),
		lowIsOpen:  closure == "openClosed" || closure == "openOpen",
		high:       margin("rightMargin", math.Inf(1)),
		highIsOpen: closure == "closedOpen" || closure == "openOpen",
	}
}

func (i interval) contains(e *evaluation, v value) bool {
	return e.exceeds(v, number(i.low), !i.lowIsOpen) && e.exceeds(number(i.high), v, !i.highIsOpen)
}
