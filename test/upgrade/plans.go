package main

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
)

// other is a Brain for whose Programs the next compiler makes another Plan than today's. Clients of
// all programs ask it the same question.
const (
	other         = "medical"
	otherNumber   = "2"
	otherQuestion = `{"exam": "heart", "features": {"age": 67, "sex": 1, "cp": 4}}`
)

// registerOther registers the module, or gives it the Plans that are new since the last time, and
// returns how many it has.
func (t *trial) registerOther(ctx context.Context, program string) (int, error) {
	module := filepath.Join(t.folder, "brains", other+".wasm")
	out, err := t.person(program, "admin").cerberus(ctx, "brain", "register", module, "--brain",
		otherNumber, "--activate", "--json")
	if err != nil {
		return 0, err
	}
	var registered struct {
		Plans int `json:"plans"`
	}
	if err := json.Unmarshal(out, &registered); err != nil {
		return 0, fmt.Errorf("read what was registered: %w", err)
	}
	if registered.Plans == 0 {
		return 0, fmt.Errorf("%s was registered without a Plan", other)
	}
	return registered.Plans, nil
}

// secondPlans gives a Brain that the program of before registered the Plans of the next compiler.
// Clients with any of the programs still get the same answer.
func (t *trial) secondPlans(ctx context.Context, before int) error {
	now, err := t.registerOther(ctx, t.next)
	if err != nil {
		return err
	}
	if now != 2*before {
		return fmt.Errorf("%s has %d Plans after %d: each should have got a second one", other, now,
			before)
	}
	var labels [3]string
	for i, program := range []string{t.old, t.today, t.next} {
		// A folder of its own: what one client has learned does not help another.
		client := t.person(program, fmt.Sprintf("patient-%d", i))
		out, err := client.cerberus(ctx, "ask", other, otherQuestion, "--json")
		if err != nil {
			return err
		}
		var a answer
		if err := json.Unmarshal(out, &a); err != nil {
			return fmt.Errorf("read answer: %w", err)
		}
		labels[i] = a.Answer.Label
	}
	if labels[0] == "" || labels[1] != labels[0] || labels[2] != labels[0] {
		return fmt.Errorf("clients of different programs got the answers %q", labels)
	}
	fmt.Printf("   %s has %d Plans, were %d; clients of all programs get the same answer\n", other, now,
		before)
	return nil
}
