package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
)

// benchPackage is this package; the baseline's module is in a folder of its own below it.
const benchPackage = "github.com/cerberus-host/cerberus/cmd/internal/bench"

// buildBaseline builds the program from source. It is a module of its own, so that what is
// compared with is no dependency of cerberus.
func (b *bench) buildBaseline(ctx context.Context) (program string, err error) {
	here, err := runGo(ctx, "", nil, "list", "-f", "{{.Dir}}", benchPackage)
	if err != nil {
		return "", err
	}
	program = filepath.Join(b.scratch, "baseline")
	_, err = runGo(ctx, filepath.Join(here, "baseline"), nil, "build", "-o", program, ".")
	return program, err
}

// runBaseline returns how many commands a second the baseline takes on the disk that the nodes are
// on, too, if that many entries share a write.
func (b *bench) runBaseline(
	ctx context.Context, program string, clients, entries int,
) (float64, error) {
	cmd := exec.CommandContext(ctx, program, "-clients", strconv.Itoa(clients),
		"-append", strconv.Itoa(entries), "-seconds", strconv.Itoa(trioSeconds),
		"-dir", b.scratch)
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%w: %.200s", err, exit.Stderr)
	}
	if err != nil {
		return 0, fmt.Errorf("baseline: %w", err)
	}
	var usual struct {
		PerSecond float64 `json:"per_second"`
	}
	if err := json.Unmarshal(out, &usual); err != nil || usual.PerSecond <= 0 {
		return 0, fmt.Errorf("baseline: it printed %.200q: %w", out, err)
	}
	return usual.PerSecond, nil
}
