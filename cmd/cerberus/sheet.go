package main

import "slices"

// checkSheet refuses a separator that spreadsheets do not know.
func checkSheet(flag, separator string) error {
	if !slices.Contains([]string{"", ",", ";", "\t"}, separator) {
		return usagef("--%s must be a comma, a semicolon (--%s=';') or a tab (--%s=$'\\t'), not %.20q",
			flag, flag, flag, separator)
	}
	return nil
}
