package mandate

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/logcmd"
)

// TaskID returns the ID of the task that a client submits to a cluster with an idempotency key.
//
// Deprecated: Use the ID in the response to SubmitTask.
func TaskID(cluster []byte, client abi.Address, idempotencyKey []byte) abi.TaskID {
	return logcmd.TaskID(cluster, client, idempotencyKey)
}
