// Package alerttest evaluates the alert rules in deploy/prometheus on metrics that were scraped
// from real nodes.
//
// A test takes a [Scrape] before it injects a fault and another while the fault is in place.
// [Fires] stretches the two over enough time for every rule's "for" clause, and hands them to
// Prometheus' own rule tester, promtool.
package alerttest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

const (
	// healthyMinutes is longer than the hour that rules look back, and faultyMinutes longer than the
	// "for" clauses of the rules about faults.
	healthyMinutes, faultyMinutes = 65, 15
	scrapeTimeout                 = 5 * time.Second
	scrapeBytesMax                = 4 << 20
)

// Scrape maps the series of all nodes, with the labels job and instance, to their values. Times
// are relative to the moment of the scrape.
type Scrape map[string]float64

// Take scrapes nodes at their base URLs as Prometheus does: the series "up" is 0 for a node that
// does not answer. The instances are numbered from 0 in the order of the URLs.
func Take(ctx context.Context, c *http.Client, now func() time.Time, urls ...string) Scrape {
	s := make(Scrape)
	for i, url := range urls {
		target := fmt.Sprintf(`job="cerberus",instance="%d"`, i)
		began := now()
		text, err := get(ctx, c, url+"/metrics")
		if err != nil {
			s["up{"+target+"}"] = 0
			continue
		}
		s["up{"+target+"}"] = 1
		for line := range strings.Lines(text) {
			space := strings.LastIndexByte(line, ' ')
			value, err := strconv.ParseFloat(strings.TrimSpace(line[space+1:]), 64)
			if err != nil || space < 0 || line[0] == '#' {
				continue
			}
			name, labels, _ := strings.Cut(strings.TrimSuffix(line[:space], "}"), "{")
			if isTime(name) {
				value -= float64(began.Unix())
			}
			s[name+"{"+strings.TrimPrefix(labels+","+target, ",")+"}"] = value
		}
	}
	return s
}

func isTime(name string) bool {
	return name == "cerberus_clock_seconds" || strings.HasSuffix(name, "_time_seconds") ||
		strings.HasSuffix(name, "_timestamp_seconds")
}

func get(ctx context.Context, c *http.Client, url string) (string, error) {
	ctx, stop := context.WithTimeout(ctx, scrapeTimeout)
	defer stop()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	resp, err := c.Do(req)
	if err != nil {
		return "", err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(resp.Body, scrapeBytesMax))
	return string(text), err
}

// findRules returns the path of the alert rules. It searches upwards from the test's directory.
func findRules() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}

	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		path := filepath.Join(dir, "deploy", "prometheus", "alerts.yml")
		if _, err := os.Stat(path); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("find the alert rules above the working directory: %w", os.ErrNotExist)
}

// Fires returns an error unless no alert fires on the healthy scrape and each of the named alerts
// fires when the faulty one follows it. Without promtool in PATH it logs that and returns nil.
func Fires(tb testing.TB, healthy, faulty Scrape, alerts ...string) error {
	tb.Helper()
	promtool, missing := exec.LookPath("promtool")
	if missing != nil {
		tb.Logf("promtool is not in PATH, so %v are not evaluated", alerts)
		return nil //nolint:nilerr // promtool is optional
	}
	rulesPath, err := findRules()
	if err != nil {
		return err
	}
	rules, err := os.ReadFile(rulesPath)
	if err != nil {
		return err
	}
	type object = map[string]any
	checks := []object{{"eval_time": fmt.Sprintf("%dm", healthyMinutes-1), "expr": "ALERTS"}}
	for _, alert := range alerts {
		checks = append(checks, object{
			"eval_time":   fmt.Sprintf("%dm", healthyMinutes+faultyMinutes-1),
			"expr":        fmt.Sprintf(`group(ALERTS{alertstate="firing",alertname=%q})`, alert),
			"exp_samples": []object{{"labels": "{}", "value": 1}},
		})
	}
	all := maps.Clone(healthy)
	maps.Copy(all, faulty)
	var input []object
	for _, series := range slices.Sorted(maps.Keys(all)) {
		if name, _, _ := strings.Cut(series, "{"); strings.Contains(string(rules), name) {
			input = append(input, object{
				"series": series,
				"values": healthy.values(series, 0, healthyMinutes) + " " +
					faulty.values(series, healthyMinutes, faultyMinutes),
			})
		}
	}
	// JSON is YAML.
	test, err := json.Marshal(object{
		"rule_files": []string{rulesPath},
		"tests":      []object{{"interval": "1m", "input_series": input, "promql_expr_test": checks}},
	})
	if err != nil {
		return err
	}
	file := filepath.Join(tb.TempDir(), "test.yml")
	if err := os.WriteFile(file, test, 0o600); err != nil {
		return err
	}
	//nolint:gosec // the test's own tool and file
	out, err := exec.CommandContext(tb.Context(), promtool, "test", "rules", file).CombinedOutput()
	if err != nil {
		return fmt.Errorf("promtool: %w\n%s", err, out)
	}
	return nil
}

// values returns one sample a minute in promtool's notation. Times advance, and other values stay.
func (s Scrape) values(series string, from, minutes int) string {
	value, ok := s[series]
	if !ok {
		return fmt.Sprintf("_x%d", minutes)
	}
	step := 0
	if name, _, _ := strings.Cut(series, "{"); isTime(name) {
		step = int(time.Minute.Seconds())
	}
	return fmt.Sprintf("%f+%dx%d", value+float64(from*step), step, minutes-1)
}
