package score

import (
	"net/http"
	"slices"
	"strings"

	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// protocolHeader names the response header that lists the protocols of a sealed model's answers.
const protocolHeader = "Cerberus-Protocol"

// setProtocols sets protocolHeader, unless no result names a protocol.
func setProtocols(h http.Header, results []*scorev1.Result) {
	names := distinct(results, (*scorev1.Result).GetProtocol)
	if names != nil {
		h.Set(protocolHeader, strings.Join(names, ", "))
	}
}

// distinct returns the values that a field has in some results, in order and without the empty one.
func distinct(results []*scorev1.Result, field func(*scorev1.Result) string) []string {
	var values []string
	for _, r := range results {
		if v := field(r); v != "" && !slices.Contains(values, v) {
			values = append(values, v)
		}
	}

	slices.Sort(values)
	return values
}
