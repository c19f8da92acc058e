package display

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/client"
)

// RowName returns a row's name in the output: its file, or else its line.
func RowName(line int, file string) string {
	return cmp.Or(Plain(file), "line "+strconv.Itoa(line))
}

// KeptCells returns the cells that stayed on this machine as NAME=VALUE, quoted where necessary.
func KeptCells(cells []client.KeptCell) (text string) {
	word := func(s string) string {
		if quoted := strconv.Quote(s); s == "" || quoted != `"`+s+`"` || strings.ContainsAny(s, " =") {
			return quoted
		}
		return s
	}

	words := make([]string, len(cells))
	for i, c := range cells {
		words[i] = word(c.Column) + "=" + word(c.Text)
	}

	if len(words) == 0 {
		return ""
	}
	return "  " + strings.Join(words, " ")
}
