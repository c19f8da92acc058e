package display

import (
	"strings"

	"github.com/cerberus-host/cerberus/abi/about"
)

// ClientOnly lists the parts of an answer that the client computes alone: "the label, share".
func ClientOnly(parts *about.ClientOnly) string {
	var names []string
	if parts.Label {
		names = append(names, "the label")
	}

	names = append(names, parts.Numbers...)
	return Plain(strings.Join(names, ", "))
}
