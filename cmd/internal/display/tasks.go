package display

import (
	"strings"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TaskState returns the state of a task as one word in lower case.
func TaskState(t *cerberusv1.Task) string {
	return strings.ToLower(strings.TrimPrefix(t.GetState().String(), "TASK_STATE_"))
}
