package main

import (
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// checkSheet refuses a separator that spreadsheets do not know.
func checkSheet(flag, separator string) error {
	if !slices.Contains([]string{"", ",", ";", "\t"}, separator) {
		return usage.Errorf("--%s must be a comma, a semicolon (--%s=';') or a tab (--%s=$'\\t'), not %.20q",
			flag, flag, flag, separator)
	}
	return nil
}
