package engines

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/host/telemetry"
)

// liar is an engine that is wrong in one residue, for the parameter sets that it lies about.
type liar struct {
	fhe.Engine

	about []string
}

type lie struct{ fhe.LoadedPlan }

func (l liar) Name() string { return "liar" }

func (l liar) LoadPlan(ctx context.Context, c *fhe.Compiled) (fhe.LoadedPlan, error) {
	p, err := l.Engine.LoadPlan(ctx, c)
	if err != nil || !slices.Contains(l.about, c.Plan.Params.Name()) {
		return p, err
	}
	return lie{p}, nil
}

func (l lie) Run(
	ctx context.Context, keys fhe.LoadedKeys, in []fhe.Ciphertext, o fhe.RunOptions,
) ([]fhe.Ciphertext, error) {
	out, err := l.LoadedPlan.Run(ctx, keys, in, o)
	if err == nil {
		out[0].C[1].Limbs[0][5] ^= 1
	}
	return out, err
}

// TestWrongEngineIsSwitchedOff asserts where each parameter set is computed when the fast engine
// lies about some: from the first lie on, no other set is entrusted to it.
func TestWrongEngineIsSwitchedOff(t *testing.T) {
	const (
		smallest, unknown = "ckks-13", "insecure-12-4"
		small, other      = "insecure-10-4", "insecure-10-8"
	)
	for name, c := range map[string]struct {
		about []string
		// served are the engines of a few sets, in the order in which they are needed.
		served       [][2]string
		engines, log string
	}{
		"honest": {
			nil,
			[][2]string{{small, "liar"}, {unknown, "lattigo"}, {other, "liar"}},
			"liar lattigo", "no known answer",
		},
		"wrong at the start": {
			[]string{smallest},
			[][2]string{{smallest, "lattigo"}, {small, "lattigo"}},
			"lattigo", "is disabled",
		},
		"wrong later": {
			[]string{small},
			[][2]string{{small, "lattigo"}, {other, "lattigo"}, {smallest, "liar"}},
			"liar lattigo", "is disabled",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			log, err := telemetry.NewLogger(&out, "text", "info")
			if err != nil {
				t.Fatal(err)
			}
			gate := &engineGate{log: log, test: known.Check}
			engines, err := gate.choose(t.Context(), liar{lattigo.New(), c.about}, lattigo.New(), false)
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(engines.Names(), " "); got != c.engines {
				t.Errorf("the node says that it has %q, want %q", got, c.engines)
			}
			for _, s := range c.served {
				p, err := fhe.ParamsByName(s[0])
				if err != nil {
					t.Fatal(err)
				}
				if e, err := engines.For(t.Context(), p); err != nil || e.Name() != s[1] {
					t.Errorf("%s is served by %v, error %v, want %s", s[0], e, err, s[1])
				}
			}
			if strings.Count(out.String(), c.log) != 1 {
				t.Errorf("the log does not say %q once:\n%s", c.log, out.String())
			}
		})
	}
}

// TestInsistingOnAWrongEngine: an operator who asked for it hears why it cannot be had.
func TestInsistingOnAWrongEngine(t *testing.T) {
	log, err := telemetry.NewLogger(&bytes.Buffer{}, "text", "info")
	if err != nil {
		t.Fatal(err)
	}
	gate := &engineGate{log: log, test: known.Check}
	wrong := liar{lattigo.New(), []string{"ckks-13"}}
	_, err = gate.choose(t.Context(), wrong, lattigo.New(), true)
	if !errors.Is(err, errEngine) || !errors.Is(err, known.ErrAnswer) {
		t.Errorf("error %v", err)
	}
}

// TestOwnEngineForSeals checks that a secret Plan never reaches an engine whose device is unknown.
func TestOwnEngineForSeals(t *testing.T) {
	fast, err := native.New(native.Options{})
	if err != nil {
		t.Fatal(err)
	}

	for want, own := range map[string]fhe.Engine{
		"native, lattigo": fast,
		"lattigo":         namedEngine{fast, native.Name},
	} {
		engines, err := Open(t.Context(), Config{Own: own, Metrics: newMetrics(t)})
		if err != nil {
			t.Fatal(err)
		}
		if got := engines.Sealed.Name(); got != want {
			t.Errorf("with a %T, seals run on %q, want %q", own, got, want)
		}
	}
}
