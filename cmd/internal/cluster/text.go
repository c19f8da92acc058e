package cluster

import (
	"encoding/hex"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/display"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// NodeText names a node by its address and endpoint.
func NodeText(n *cerberusv1.Node) string {
	return "0x" + hex.EncodeToString(n.GetAddress()) + " (" + display.Plain(n.GetEndpoint()) + ")"
}

// TimeText formats a time of the API, which counts Unix milliseconds, in UTC.
func TimeText(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }

// OffsetText words a difference between two clocks, as in "3 days ahead of".
func OffsetText(d time.Duration) string {
	const day = 24 * time.Hour
	size := d.Abs().Round(time.Second).String()
	if d.Abs() >= 2*day {
		size = fmt.Sprintf("%d days", d.Abs().Round(day)/day)
	}
	if d < 0 {
		return size + " behind"
	}
	return size + " ahead of"
}
