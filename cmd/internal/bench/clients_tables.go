package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// measureTables compares Python's predict with `cerberus ask --together`, in turns.
func (b *bench) measureTables(
	ctx context.Context, python *child, flags []string, f *benchfile.File,
) error {
	for _, size := range []struct{ rows, turns int }{{256, 5}, {2560, 3}} {
		file := filepath.Join(b.scratch, "rows.csv")
		if err := os.WriteFile(file, heartTable(size.rows), 0o600); err != nil {
			return fmt.Errorf("write the table: %w", err)
		}
		var command, predict samples
		equal := 0
		for range size.turns {
			want, err := b.askTogether(ctx, file, flags)
			if err != nil {
				return err
			}
			got, err := python.call(`{"do":"predict","name":%q,"file":%q}`, frontBrain, file)
			if err != nil {
				return err
			}
			command, predict = append(command, want.Took), append(predict, got.Took)
			for i := range min(len(got.Labels), len(want.Labels)) {
				if want.Labels[i] != "" && got.Labels[i] == want.Labels[i] {
					equal++
				}
			}
		}
		rows := fmt.Sprintf("%d rows: ", size.rows)
		addMillis(f, rows+"ask --together", command, "")
		addMillis(f, rows+"predict", predict, "")
		f.Add(benchfile.Row{
			Figure: rows + "predict against ask --together", Unit: "x", Asked: "<= 1.1 x",
			Value:     float64(predict.median()) / float64(command.median()),
			Reference: fmt.Sprintf("equal labels: %d of %d", equal, size.rows*size.turns),
		})
	}
	return nil
}

// askTogether times the command on a file, and returns its labels.
func (b *bench) askTogether(
	ctx context.Context, file string, flags []string,
) (r frontReply, err error) {
	args := append([]string{"ask", frontBrain, "@" + file, "--together", "--json", "-q"}, flags...)
	cmd := exec.CommandContext(ctx, b.program, args...)
	cmd.Stderr = b.log
	start := time.Now()
	out, err := cmd.Output()
	if r.Took = time.Since(start); err != nil {
		return r, fmt.Errorf("ask --together: %w", err)
	}
	for line := range bytes.Lines(out) {
		var row struct {
			Answer struct {
				Label string `json:"label"`
			} `json:"answer"`
		}
		if err := json.Unmarshal(line, &row); err != nil {
			return r, fmt.Errorf("read the output of ask --together: %w", err)
		}
		r.Labels = append(r.Labels, row.Answer.Label)
	}
	return r, nil
}

// heartTable returns a CSV file of seeded heart exams.
func heartTable(rows int) []byte {
	random := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // test data
	between := func(low, high int) int { return low + random.IntN(high-low+1) }
	table := []byte("exam,age,sex,cp,trestbps,chol,fbs,restecg,thalach,exang,oldpeak,slope,ca,thal\n")
	for range rows {
		table = fmt.Appendf(table, "heart,%d,%d,%d,%d,%d,%d,%d,%d,%d,%.1f,%d,%d,%d\n",
			between(35, 75), between(0, 1), between(1, 4), between(100, 170), between(160, 340),
			between(0, 1), between(0, 2), between(100, 190), between(0, 1), float64(between(0, 30))/10,
			between(1, 3), between(0, 2), 3+4*between(0, 1))
	}
	return table
}
