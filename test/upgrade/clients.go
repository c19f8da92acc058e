package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/cerberus-host/cerberus/internal/oldbuild"
)

// Every client sends this question to this Brain and expects this label.
const (
	brain    = "sentiment"
	question = "a joy from start to end"
	expected = "positive"
)

// user is a command-line client: a binary with its own home directory.
type user struct {
	binary, home, nodes string
	// dir is the working directory.
	dir string
}

// command prepares a command with the user's binary, home and nodes.
func (p user) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, p.binary, args...)
	cmd.Dir = p.dir
	cmd.Env = append(environment(), "CERBERUS_HOME="+p.home, "CERBERUS_NODE="+p.nodes)
	return cmd
}

// cerberus runs one command and returns its standard output.
func (p user) cerberus(ctx context.Context, args ...string) ([]byte, error) {
	out, err := oldbuild.Output(p.command(ctx, args...))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Base(p.binary), err)
	}
	return out, nil
}

// answer holds the checked fields of the output of `cerberus ask --json`.
type answer struct {
	Task   string `json:"task"`
	Module string `json:"module"`
	Answer struct {
		Label string `json:"label"`
	} `json:"answer"`
	Attestation struct {
		State string `json:"state"`
	} `json:"attestation"`
}

// ask sends the question and checks the answer.
func (p user) ask(ctx context.Context, flags ...string) (answer, error) {
	return p.askFor(ctx, expected, append([]string{brain, question}, flags...)...)
}

// askFor runs `cerberus ask` with the arguments, and checks that the answer has the label.
func (p user) askFor(ctx context.Context, label string, args ...string) (answer, error) {
	out, err := p.cerberus(ctx, append([]string{"ask", "--json"}, args...)...)
	if err != nil {
		return answer{}, err
	}
	var a answer
	if err := json.Unmarshal(out, &a); err != nil {
		return answer{}, fmt.Errorf("read answer: %w", err)
	}
	if a.Answer.Label != label {
		return answer{}, fmt.Errorf("the answer is %q instead of %q", a.Answer.Label, label)
	}
	return a, nil
}

// workload is a set of clients that send questions continuously, each with a different binary.
type workload struct {
	cancel context.CancelFunc
	ended  sync.WaitGroup

	mu sync.Mutex
	// tasks lists the acknowledged tasks by the name of the client's binary.
	tasks    map[string][]string
	failures []error
}

// startWorkload makes the users send questions until stop is called.
func startWorkload(ctx context.Context, users ...user) *workload {
	ctx, cancel := context.WithCancel(ctx)
	c := &workload{cancel: cancel, tasks: make(map[string][]string)}
	for _, p := range users {
		c.tasks[filepath.Base(p.binary)] = nil
		c.ended.Go(func() {
			for ctx.Err() == nil {
				// A question in flight runs to completion.
				a, err := p.ask(context.WithoutCancel(ctx))
				c.note(p, a, err)
			}
		})
	}
	return c
}

func (c *workload) note(p user, a answer, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		c.failures = append(c.failures, err)
		return
	}
	name := filepath.Base(p.binary)
	c.tasks[name] = append(c.tasks[name], a.Task)
}

// counts returns the number of answers for each binary, and the errors of failed questions.
func (c *workload) counts() (map[string]int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	counts := make(map[string]int)
	for name, tasks := range c.tasks {
		counts[name] = len(tasks)
	}
	return counts, errors.Join(c.failures...)
}

// awaitAnswers waits until every client has received another answer, and returns the counts as
// text.
func (c *workload) awaitAnswers(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	before, err := c.counts()
	for err == nil {
		var now map[string]int
		now, err = c.counts()
		var parts []string
		for _, name := range slices.Sorted(maps.Keys(now)) {
			if now[name] > before[name] {
				parts = append(parts, fmt.Sprintf("%d to %s", now[name], name))
			}
		}
		if len(parts) == len(before) {
			return strings.Join(parts, ", "), err
		}
		if err == nil {
			err = rest(ctx)
		}
	}
	return "", fmt.Errorf("wait for answers: %w", err)
}

// stop waits for the questions in flight. It may be called twice.
func (c *workload) stop() {
	c.cancel()
	c.ended.Wait()
}

// missing returns the acknowledged tasks that the cluster does not list as done.
func (c *workload) missing(ctx context.Context, admin user) ([]string, error) {
	out, err := admin.cerberus(ctx, "tasks", "--all", "--limit", "1000", "--json")
	if err != nil {
		return nil, err
	}
	var listed []struct {
		ID    string `json:"id"`
		State string `json:"state"`
	}
	if err := json.Unmarshal(out, &listed); err != nil {
		return nil, fmt.Errorf("read tasks: %w", err)
	}
	done := make(map[string]bool)
	for _, task := range listed {
		done[task.ID] = task.State == "done"
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	var lost []string
	for _, tasks := range c.tasks {
		for _, id := range tasks {
			if !done[id] {
				lost = append(lost, id)
			}
		}
	}
	return lost, nil
}
