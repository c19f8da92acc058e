package pmml

import (
	"math"
	"strings"
)

// compile returns the expression of an element.
func (r *reader) compile(x *element) *expression {
	switch x.name {
	case "Constant":
		return constant(readConstant(x))
	case "FieldRef":
		return r.ofField(x, func(_ *evaluation, v value) value { return v })
	case "NormDiscrete":
		x.choice("method", "indicator")
		category := text(x.required("value"))
		return r.ofField(x, func(e *evaluation, v value) value { return truth(e.equals(v, category)) })
	case "NormContinuous":
		return r.ofField(x, normContinuous(x))
	case "Discretize":
		return r.ofField(x, r.discretize(x))
	case "MapValues":
		return r.mapValues(x)
	case "Apply":
		return r.apply(x)
	}

	x.failf("the expression %.80s is not supported; make its result an input of the model", x.name)
	return constant(missing())
}

// typed returns the value of a text. Without a data type, it is a number if it spells one.
func typed(x *element, s, dataType string) value {
	if _, ok := parseNumber(s); isNumeric(dataType) || dataType == "" && ok {
		return number(x.parseNumber(s))
	}
	return text(s)
}

// typedAttribute returns the value of an attribute, which is missing if the element lacks it.
func typedAttribute(x *element, name string) value {
	if s, ok := x.lookup(name); ok {
		return typed(x, s, "")
	}
	return missing()
}

func readConstant(x *element) value {
	s, dataType := x.readText(), dataTypeOf(x)
	isEmpty := strings.TrimSpace(s) == "" && dataType != "string"
	if x.choice("missing", "false", "true") == "true" || isEmpty {
		return missing()
	}
	return typed(x, s, dataType)
}

// ofField compiles an element that applies a function to one field, unless that is missing.
func (r *reader) ofField(x *element, f func(e *evaluation, v value) value) *expression {
	field := r.field(x, "field")
	forMissing := optionalValue(x, "mapMissingTo")
	dataType := dataTypeOf(x)

	return combine(func(e *evaluation) value {
		v := field.evaluate(e)
		if v.missing {
			return e.cast(forMissing, dataType)
		}
		return e.cast(f(e, v), dataType)
	}, field)
}

// normContinuous returns the piecewise linear function of a NormContinuous.
func normContinuous(x *element) func(*evaluation, value) value {
	outliers := x.choice("outliers", "asIs", "asMissingValues", "asExtremeValues")
	var from, to []float64
	for i, point := range x.all("LinearNorm") {
		from = append(from, point.number("orig", math.NaN()))
		to = append(to, point.number("norm", math.NaN()))
		if i > 0 && from[i] <= from[i-1] {
			point.failf("the values of orig must ascend")
		}
	}
	if len(from) < 2 {
		x.failf("NormContinuous needs at least two LinearNorm")
	}

	return func(e *evaluation, v value) value {
		if outliers != "asIs" {
			v = e.limit(v, from[0], from[len(from)-1], outliers)
		}
		if v.missing {
			return v
		}

		i := 0
		for i+2 < len(from) && e.exceeds(v, number(from[i+1]), false) {
			i++
		}
		share := e.quotient(e.add(v, number(-from[i])), number(from[i+1]-from[i]))
		return e.add(number(to[i]), e.multiply(share, number(to[i+1]-to[i])))
	}
}

// discretize returns the function of a Discretize.
func (r *reader) discretize(x *element) func(*evaluation, value) value {
	var intervals []interval
	var results []value
	var bins []*alternative
	for _, bin := range x.all("DiscretizeBin") {
		own := bin.child("Interval")
		if own == nil {
			bin.failf("the DiscretizeBin has no Interval")
			continue
		}
		intervals = append(intervals, readInterval(own))
		results = append(results, text(bin.required("binValue")))
		bins = append(bins, r.newAlternative(bin))
	}
	otherwise := optionalValue(x, "defaultValue")

	return func(e *evaluation, v value) value {
		for i := 0; i < len(intervals) && e.proceeds(); i++ {
			if intervals[i].contains(e, v) {
				e.choose(bins[i])
				return results[i]
			}
		}
		return otherwise
	}
}

// mapValues compiles a table with a column for each of some fields.
func (r *reader) mapValues(x *element) *expression {
	var fields []*expression
	var columns []string
	for _, pair := range x.all("FieldColumnPair") {
		fields = append(fields, r.field(pair, "field"))
		columns = append(columns, localName(pair.required("column")))
	}

	output := localName(x.required("outputColumn"))
	rows := x.child("InlineTable").rows(append([]string{output}, columns...))
	var alternatives []*alternative
	for _, own := range rows {
		alternatives = append(alternatives, r.newAlternative(own.element))
	}

	forMissing, otherwise := optionalValue(x, "mapMissingTo"), optionalValue(x, "defaultValue")
	dataType := dataTypeOf(x)

	look := func(e *evaluation) value {
		keys := make([]value, len(fields))
		for i, field := range fields {
			keys[i] = field.evaluate(e)
			if keys[i].missing {
				return forMissing
			}
		}

		for at := 0; at < len(rows) && e.proceeds(); at++ {
			result, matches := rows[at].cells[output]
			for i, column := range columns {
				matches = matches && e.equals(keys[i], text(rows[at].cells[column]))
			}
			if matches {
				e.choose(alternatives[at])
				return text(result)
			}
		}
		return otherwise
	}
	return combine(func(e *evaluation) value { return e.cast(look(e), dataType) }, fields...)
}
