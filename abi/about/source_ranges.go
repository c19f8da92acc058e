package about

import "github.com/cerberus-host/cerberus/abi"

// limit returns a reader of one end of a number's range.
func (p *source) limit(to **float64, known input) func(path string) error {
	return func(path string) error {
		v, err := p.number(path, known)
		*to = &v
		return err
	}
}

// units returns a reader of what other units are in an input's own.
func (p *source) units(to *map[string]float64, known input) func(path string) error {
	return func(path string) error {
		*to = make(map[string]float64)
		return p.object(path, func(unit, path string) error {
			if unit == "" || abi.Printable(unit, NameBytesMax) != unit {
				return p.errorf("%.80q is not a printable unit name", unit)
			}
			v, err := p.number(path, known)
			if err == nil && v <= 0 {
				return p.errorf("%s must be the value of 1 %s in the input's own unit, greater than 0",
					path, unit)
			}
			(*to)[unit] = v
			return err
		})
	}
}

func (p *source) number(path string, known input) (float64, error) {
	token, err := p.token()
	if err != nil {
		return 0, err
	}
	if !known.number && known.length == 0 {
		return 0, p.errorf("%s: only a number input can have a range, or an array for "+
			"its elements", path)
	}
	v, ok := token.(float64)
	if !ok {
		return 0, p.errorf("%s must be a number without quotes", path)
	}
	return v, nil
}

// checkRange refuses a range that no number is in, and one that another language says otherwise.
func (p *source) checkRange(path, name string, r Range) error {
	if !r.limited() && len(r.OtherUnits) > 0 {
		return p.errorf("%s: other_units requires a range: add min or max", path)
	}
	if !r.limited() && (r.Advisory || r.Missing != nil) {
		return p.errorf("%s: advisory and missing require a range: add min or max", path)
	}
	if !r.limited() {
		return nil
	}
	if r.Min != nil && r.Max != nil && *r.Min > *r.Max {
		return p.errorf("%s: min is greater than max", path)
	}
	if have := p.ranges[name]; have.limited() && !have.equal(r) {
		return p.errorf("%s has a different range in another language: set the range in only one of them",
			path)
	}
	p.ranges[name] = r
	return nil
}
