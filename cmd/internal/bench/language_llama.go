package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strconv"
)

// llamaBench returns the tokens per second that llama.cpp generates, and its name for the model.
func llamaBench(ctx context.Context, file string) (rate float64, kind string, err error) {
	if _, err := os.Stat(file); err != nil {
		return 0, "", err
	}
	out, err := exec.CommandContext(ctx, "llama-bench", "-m", file, "-p", "0",
		"-n", strconv.Itoa(benchTokens), "-d", "64", "-r", "2", "-o", "json").Output()
	if err != nil {
		return 0, "", fmt.Errorf("run llama-bench, which comes with llama.cpp: %w", err)
	}
	var results []struct {
		Rate    float64 `json:"avg_ts"`
		Model   string  `json:"model_type"`
		Threads int     `json:"n_threads"`
		Build   int     `json:"build_number"`
	}
	if err := json.Unmarshal(out, &results); err != nil || len(results) != 1 {
		return 0, "", fmt.Errorf("llama-bench printed %.200q instead of one result", out)
	}
	r := results[0]
	return r.Rate, fmt.Sprintf("%s, %d threads, build %d", r.Model, r.Threads, r.Build), nil
}
