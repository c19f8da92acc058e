package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

// question runs doctor and checks its exit code and the finding of its question.
func (p *patient) question(code int, skipped bool, detail string) {
	p.t.Helper()
	list, got := p.doctor()
	k := findingOf(p.t, list, "question")
	if got != code || k.Skipped != skipped || !strings.Contains(k.Detail, detail) {
		p.t.Errorf("want exit code %d and %q, got %d and %+v", code, detail, got, list)
	}
}

// hookedEngine calls a hook before every run, which fails if the hook does.
type hookedEngine struct {
	fhe.Engine

	hook func(context.Context) error
}

func (e hookedEngine) LoadPlan(ctx context.Context, c *fhe.Compiled) (fhe.LoadedPlan, error) {
	plan, err := e.Engine.LoadPlan(ctx, c)
	return hookedPlan{plan, e.hook}, err
}

type hookedPlan struct {
	fhe.LoadedPlan

	hook func(context.Context) error
}

func (p hookedPlan) Run(
	ctx context.Context, keys fhe.LoadedKeys, inputs []fhe.Ciphertext, opts fhe.RunOptions,
) ([]fhe.Ciphertext, error) {
	if err := p.hook(ctx); err != nil {
		return nil, err
	}
	return p.LoadedPlan.Run(ctx, keys, inputs, opts)
}

func TestDoctorAsksAQuestion(t *testing.T) {
	t.Parallel()
	var broken atomic.Bool
	p := newPatient(t, hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Engine = hookedEngine{o.Engine, func(context.Context) error {
			if broken.Load() {
				return errors.New("the engine is broken")
			}
			return nil
		}}
	}))
	p.question(exitOK, true, "no Brain")
	p.must("brain", "register", brains(t).mood.ModulePath, "--brain", "1", "--activate")
	p.question(exitOK, false, "mood answered")

	// Only the question can find this fault.
	broken.Store(true)
	p.question(exitRefused, false, "ask mood: ")
	broken.Store(false)

	p.must("cluster", "policy", "--open-to-clients=false")
	stranger := &patient{t: t, home: filepath.Join(t.TempDir(), "home"), nodes: p.nodes}
	stranger.question(exitOK, true, "you cannot ask mood")

	p.must("network", "use", "shared")
	p.must("brain", "price", "1", "0.05")
	p.question(exitOK, true, "no Brain is active, free")
}

func TestDoctorVerifiesTheProof(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	setup, err := opening.LoadDevelopment(t.Context(), developmentSetup(t), developmentSize, nil)
	if err != nil {
		t.Fatal(err)
	}
	p := newPatient(t, hosttest.Start(t, time.Now, func(o *host.Options) { o.Setup = setup }))
	p.must("brain", "register", brains(t).exam.ModulePath, "--brain", "1", "--activate")
	p.question(exitOK, false, "attestation: verified, under a setup that you do not trust")
	// The question must not make the user trust the setup, or pin the Brain.
	if out := p.must("status"); !strings.Contains(out, "which you do not trust") {
		t.Errorf("status:\n%s", out)
	}
	pins, err := os.ReadFile(filepath.Join(p.home, "brains.lock"))
	if err != nil || strings.Contains(string(pins), "exam") {
		t.Errorf("pins: %s, %v", pins, err)
	}
}
