package main

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
)

// This file chooses the requests on which a formula is tested: those where an error is likely to be
// largest or to matter most, and random ones.

const (
	plainRows     = 2000
	encryptedRows = 60
)

// A formulaRow is a request, as it is written in JSON.
type formulaRow map[string]any

func (r formulaRow) number(name string) float64 {
	if v, ok := r[name].(float64); ok {
		return v
	}
	return math.NaN() // No comparison passes with it.
}

func (r formulaRow) log(name string) float64 { return math.Log(r.number(name)) }

func (r formulaRow) array(name string) []float64 {
	v, _ := r[name].([]float64)
	return v
}

// either returns yes if a Boolean field is true, and otherwise no.
func (r formulaRow) either(name string, yes, no float64) float64 {
	if v, _ := r[name].(bool); v {
		return yes
	}
	return no
}

// A formulaField is a number from low to high, an array of such numbers, or one of some choices.
type formulaField struct {
	name      string
	low, high float64
	length    int
	choices   []any
}

func numberField(name string, low, high float64) formulaField {
	return formulaField{name: name, low: low, high: high}
}

func arrayField(name string, length int, low, high float64) formulaField {
	return formulaField{name: name, low: low, high: high, length: length}
}

func choiceField(name string, choices ...any) formulaField {
	return formulaField{name: name, choices: choices}
}

func booleanField(name string) formulaField { return choiceField(name, false, true) }

// row builds a request. For each of its values, position returns a place in the range, from 0 to 1.
func (f *formula) row(position func(formulaField) float64) formulaRow {
	r := make(formulaRow)
	for _, field := range f.fields {
		number := func() float64 {
			return min(field.low+position(field)*(field.high-field.low), field.high)
		}

		switch n := len(field.choices); {
		case n > 0:
			r[field.name] = field.choices[min(int(position(field)*float64(n)), n-1)]
		case field.length > 0:
			array := make([]float64, field.length)
			for i := range array {
				array[i] = number()
			}
			r[field.name] = array
		default:
			r[field.name] = number()
		}
	}
	return r
}

// randomRow is uneven: a series is worst near the ends of its range, so many values lie there.
func (f *formula) randomRow(random *rand.Rand) formulaRow {
	return f.row(func(formulaField) float64 {
		u := random.Float64()
		return []float64{u, u, u * u * u * u, 1 - u*u*u*u}[random.IntN(4)]
	})
}

// corners returns all corners of the ranges with every choice, or 512 random ones if there are
// more. They are sorted by the exact answer.
func (f *formula) corners(random *rand.Rand) []formulaRow {
	const most = 512
	ends := func(field formulaField) int { return max(len(field.choices), 2) }

	count := 1
	f.row(func(field formulaField) float64 {
		count = min(count*ends(field), most+1)
		return 0
	})

	var rows []formulaRow
	for index := range min(count, most) {
		rows = append(rows, f.row(func(field formulaField) float64 {
			n := ends(field)
			end := index % n
			index /= n
			if count > most {
				end = random.IntN(n)
			}
			return float64(end) / float64(n-1)
		}))
	}

	first := slices.Min(slices.Collect(maps.Keys(f.exact(rows[0]).numbers)))
	slices.SortStableFunc(rows, func(a, b formulaRow) int {
		return cmp.Compare(f.exact(a).numbers[first], f.exact(b).numbers[first])
	})
	return rows
}

// between returns the request that lies a share of the way from a to b, with the choices of a.
func (f *formula) between(a, b formulaRow, share float64) formulaRow {
	r := maps.Clone(a)
	for _, field := range f.fields {
		mix := func(x, y float64) float64 { return min(max(x+share*(y-x), field.low), field.high) }

		switch from := a[field.name].(type) {
		case float64:
			r[field.name] = mix(from, b.number(field.name))
		case []float64:
			array := make([]float64, len(from))
			for i := range array {
				array[i] = mix(from[i], b.array(field.name)[i])
			}
			r[field.name] = array
		}
	}
	return r
}

// nearLimits returns requests at which the exact label changes, and others at growing distances on
// both sides, where a label is only just settled. It returns none for a formula without labels.
func (f *formula) nearLimits(random *rand.Rand, count int) []formulaRow {
	var rows []formulaRow
	for len(rows) < count {
		a, b := f.randomRow(random), f.randomRow(random)
		label := f.exact(a).label
		if label == "" {
			return nil
		}

		differs := func(share float64) bool { return f.exact(f.between(a, b, share)).label != label }
		if !differs(1) {
			continue
		}

		low, high := 0.0, 1.0
		for range 60 {
			if middle := (low + high) / 2; differs(middle) {
				high = middle
			} else {
				low = middle
			}
		}

		distance := math.Pow(10, -1-3*random.Float64())
		for _, share := range []float64{low, high, low - distance, high + distance} {
			rows = append(rows, f.between(a, b, share))
		}
	}
	return rows
}

// rows returns the requests for the runs without and with encryption. The encrypted ones begin with
// the corners that have the smallest and the largest answer.
func (f *formula) rows() (plain, encrypted []formulaRow) {
	random := rand.New(rand.NewPCG(1, 2))
	corners := f.corners(random)
	limits := f.nearLimits(random, 400)

	var special []formulaRow
	for i := 0; f.special != nil && i < 200; i++ {
		r := f.randomRow(random)
		f.special(r, i)
		special = append(special, r)
	}

	last, kept := len(corners)-1, min(len(corners), 32)
	encrypted = append(encrypted, corners[0], corners[last])
	for i := 1; i < kept-1; i++ {
		encrypted = append(encrypted, corners[i*last/(kept-1)])
	}
	encrypted = append(encrypted, special[:min(len(special), 10)]...)
	encrypted = append(encrypted, limits[:min(len(limits), 12)]...)
	for len(encrypted) < encryptedRows {
		encrypted = append(encrypted, f.randomRow(random))
	}

	plain = slices.Concat(corners, special, limits)
	for len(plain) < plainRows {
		plain = append(plain, f.randomRow(random))
	}
	return plain, encrypted
}
