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

// question is what everybody asks, and expected the label of its answer.
const (
	brain    = "sentiment"
	question = "a joy from start to end"
	expected = "positive"
)

// person is somebody who uses one program with a folder of their own.
type person struct {
	program, home, nodes string
}

// cerberus runs one command and returns its standard output.
func (p person) cerberus(ctx context.Context, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, p.program, args...)
	cmd.Env = append(environment(), "CERBERUS_HOME="+p.home, "CERBERUS_NODE="+p.nodes)
	out, err := oldbuild.Output(cmd)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Base(p.program), err)
	}
	return out, nil
}

// answer is the part of `cerberus ask --json` that is looked at.
type answer struct {
	Task   string `json:"task"`
	Answer struct {
		Label string `json:"label"`
	} `json:"answer"`
	Attestation struct {
		State string `json:"state"`
	} `json:"attestation"`
}

// ask asks the one question and checks the answer.
func (p person) ask(ctx context.Context, flags ...string) (answer, error) {
	out, err := p.cerberus(ctx, append([]string{"ask", brain, question, "--json"}, flags...)...)
	if err != nil {
		return answer{}, err
	}
	var a answer
	if err := json.Unmarshal(out, &a); err != nil {
		return answer{}, fmt.Errorf("read answer: %w", err)
	}
	if a.Answer.Label != expected {
		return answer{}, fmt.Errorf("the answer is %q instead of %q", a.Answer.Label, expected)
	}
	return a, nil
}

// crowd is people who ask without pause, each with a program of their own.
type crowd struct {
	cancel context.CancelFunc
	ended  sync.WaitGroup

	mu sync.Mutex
	// tasks are the acknowledged ones, by the program that asked.
	tasks    map[string][]string
	failures []error
}

// startCrowd has people ask until stop.
func startCrowd(ctx context.Context, people ...person) *crowd {
	ctx, cancel := context.WithCancel(ctx)
	c := &crowd{cancel: cancel, tasks: make(map[string][]string)}
	for _, p := range people {
		c.tasks[filepath.Base(p.program)] = nil
		c.ended.Go(func() {
			for ctx.Err() == nil {
				// A question that was begun is brought to its end.
				a, err := p.ask(context.WithoutCancel(ctx))
				c.note(p, a, err)
			}
		})
	}
	return c
}

func (c *crowd) note(p person, a answer, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		c.failures = append(c.failures, err)
		return
	}
	name := filepath.Base(p.program)
	c.tasks[name] = append(c.tasks[name], a.Task)
}

// counts returns how many answers each program got, and the errors of questions without one.
func (c *crowd) counts() (map[string]int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	counts := make(map[string]int)
	for name, tasks := range c.tasks {
		counts[name] = len(tasks)
	}
	return counts, errors.Join(c.failures...)
}

// hear waits until each program got another answer, and says how many there are.
func (c *crowd) hear(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	before, err := c.counts()
	for err == nil {
		var now map[string]int
		now, err = c.counts()
		var parts []string
		for _, name := range slices.Sorted(maps.Keys(now)) {
			if now[name] > before[name] {
				parts = append(parts, fmt.Sprintf("%d of %s", now[name], name))
			}
		}
		if len(parts) == len(before) {
			return strings.Join(parts, ", "), err
		}
		if err == nil {
			err = rest(ctx)
		}
	}
	return "", fmt.Errorf("a question got no answer: %w", err)
}

// stop returns when the last question has its answer. It may be called twice.
func (c *crowd) stop() {
	c.cancel()
	c.ended.Wait()
}

// missing returns the acknowledged tasks that the cluster does not list as done.
func (c *crowd) missing(ctx context.Context, admin person) ([]string, error) {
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
