package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/internal/fixtures"
)

// other is a Brain for which the next compiler generates different Plans than the current one.
// Clients of all versions send it the same question.
const (
	other         = "medical"
	otherNumber   = "2"
	otherQuestion = `{"exam": "heart", "features": {"age": 67, "sex": 1, "cp": 4}}`
)

// unpackOther unpacks the first release's archive, the only one that contains the module.
func (t *trial) unpackOther() error {
	dir := filepath.Join(t.dir, firstRelease)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return fmt.Errorf("unpack %s: %w", other, err)
	}
	return fixtures.Unpack(firstRelease, dir)
}

func (t *trial) otherModule() string {
	return filepath.Join(t.dir, firstRelease, "brains", other+".wasm")
}

// registerOther registers the module, or adds the Plans that are new since its last registration,
// and returns its number of Plans.
func (t *trial) registerOther(ctx context.Context, binary string) (int, error) {
	module := t.otherModule()
	out, err := t.user(binary, "admin").cerberus(ctx, "brain", "register", module, "--brain",
		otherNumber, "--activate", "--json")
	if err != nil {
		return 0, err
	}
	var registered struct {
		Plans int `json:"plans"`
	}
	if err := json.Unmarshal(out, &registered); err != nil {
		return 0, fmt.Errorf("read the registration: %w", err)
	}
	if registered.Plans == 0 {
		return 0, fmt.Errorf("%s was registered without a Plan", other)
	}
	return registered.Plans, nil
}

// secondPlans adds the next compiler's Plans to a Brain that the current binary registered, and
// checks that clients of all versions get the same answer.
func (t *trial) secondPlans(ctx context.Context, before int) error {
	now, err := t.registerOther(ctx, t.next)
	if err != nil {
		return err
	}
	if now != 2*before {
		return fmt.Errorf("%s has %d Plans, want twice the previous %d", other, now, before)
	}
	var labels [3]string
	for i, binary := range []string{t.old, t.current, t.next} {
		// Each client has its own home directory, so that they share no cache.
		client := t.user(binary, fmt.Sprintf("patient-%d", i))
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
		return fmt.Errorf("clients of different versions got the answers %q", labels)
	}
	fmt.Printf("   %s has %d Plans, up from %d; clients of all versions get the same answer\n",
		other, now, before)
	return nil
}
