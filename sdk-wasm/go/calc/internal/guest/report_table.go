package guest

import (
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
)

func describeTable(t *formula.Table) string {
	return object(
		"file", quote(t.File),
		"secret", strconv.FormatBool(t.Secret),
		"min", float(t.Limits.Low),
		"max", float(t.Limits.High),
		"numbers", strconv.Itoa(len(t.Content.Numbers)),
		"left_out", array(t.LeftOut, quote),
		"total", quote(t.Content.Total()),
	)
}
