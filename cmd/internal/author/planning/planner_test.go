package planning

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/host/runtime"
)

func TestBothLimitsOfAPlannerSuggestALoop(t *testing.T) {
	for cause, suggests := range map[error]bool{
		runtime.ErrGas: true,
		fmt.Errorf("%w: %w", runtime.ErrDeadline, context.DeadlineExceeded): true,
		fmt.Errorf("%w: %w", runtime.ErrDeadline, context.Canceled):         false,
	} {
		err := explainRun(&runtime.RunError{Err: cause})
		if strings.Contains(err.Error(), "look for an endless loop") != suggests {
			t.Errorf("%v becomes %v", cause, err)
		}
	}
}
