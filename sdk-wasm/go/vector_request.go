package brain

// The files for NumbersIn sort after those for Forest, for the reason given for Curves.

// NumbersIn reads up to 4096 numbers of a field in one call. It is much faster than as many calls
// of [Request.NumberIn]. Each key in keys ends with a zero byte, and out has an element for each. A
// number that the request leaves out becomes NaN.
//
// A module that contains a call of NumbersIn needs cluster level 8.
func NumbersIn(r *Request, field, keys string, out []float64) {
	host, ok := numbersHostOf(r.host)
	if !ok {
		r.check("request_numbers", field, -int64(ErrnoType))
	}
	if r.err == nil {
		r.check("request_numbers", field, int64(host.RequestNumbers(field, keys, out)))
	}
}
