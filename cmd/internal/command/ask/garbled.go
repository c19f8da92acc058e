package ask

import (
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/table/output"
)

// garbledNotice says who may see the results of a Brain with garbled rows. It is "" for others.
func garbledNotice(rowBytes int, always bool) string {
	switch {
	case rowBytes == 0:
		return ""
	case !always:
		return gateway.AutoAdvice
	}
	return fmt.Sprintf("each row downloads %s; %s", display.Megabytes(int64(rowBytes)),
		gateway.GarbledAdvice)
}

// protocolLine names the protocol of a sealed Brain's result.
func protocolLine(r *client.Result) string {
	if r.Protocol != client.ProtocolGarbled {
		return "  protocol: CKKS\n"
	}
	return "  protocol: garbled (experimental), " + display.Megabytes(r.Bytes.Download) +
		" downloaded\n"
}

// protocolsOf counts the answers of a sealed Brain's table, including those of earlier runs.
func protocolsOf(p output.Progress) gateway.Protocols {
	return gateway.Protocols{CKKS: p.Rows - p.Refused - p.Garbled, Garbled: p.Garbled}
}

// protocolsText describes the protocols of a table, whose garbled answers each have rowBytes.
func protocolsText(used gateway.Protocols, rowBytes int) string {
	var parts []string
	if used.CKKS > 0 {
		parts = append(parts, "CKKS for "+display.Counted(used.CKKS, "row"))
	}
	if used.Garbled > 0 {
		parts = append(parts, fmt.Sprintf("garbled (experimental) for %s, %s downloaded",
			display.Counted(used.Garbled, "row"), display.Megabytes(int64(used.Garbled)*int64(rowBytes))))
	}
	return "protocol: " + strings.Join(parts, "; ")
}
