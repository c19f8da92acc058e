package score

import (
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// callElementsMax bounds the elements of vectors in the results of one call. Each becomes two
// entries of a map, which take far more memory than the request that caused them.
const callElementsMax = 1 << 18

// scoreNames returns the keys of a result's scores, if the manifest declares them. A vector has one
// for each element.
func (m *model) scoreNames() []string { return hostcall.FlatNames(m.Numbers, m.Lengths) }

// checkElements refuses a call with so many rows that its results would be too large.
func (m *model) checkElements(rows int) error {
	elements := 0
	for _, length := range m.Lengths {
		elements += length
	}

	if rows*elements > callElementsMax {
		return invalidf("%s answers %d elements for each row, so a call may have at most %d rows",
			m.Name, elements, callElementsMax/elements)
	}
	return nil
}

// scoresOf returns the scores of a result, and the stated errors of those that have one.
func scoresOf(r *client.Result) (scores, errs map[string]float64) {
	scores, errs = make(map[string]float64), make(map[string]float64)
	for _, n := range r.Answer.Flat() {
		scores[n.Name] = n.Value
		if r.Precision == nil {
			continue
		}

		if bound, stated := r.Precision.Numbers[hostcall.Stem(r.Answer, n.Name)]; stated {
			errs[n.Name] = bound
		}
	}
	return scores, errs
}
