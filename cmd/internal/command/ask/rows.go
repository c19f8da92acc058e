package ask

import (
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
)

// isTable reports whether a request is a file of many: by its name, or else by what is in it.
func isTable(brain *client.Brain, r input.Source) bool {
	return r.OnDisk != nil || input.HasTableName(r.ContentName()) || r.Name != "" &&
		brain.IsTable(r.Bytes)
}
