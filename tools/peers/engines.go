package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/lattigo/yardstick"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// nativeLibrary is the native engine, on each of the paths.
type nativeLibrary struct {
	paths  []kernel.Path
	limits *limits

	problem problem
	secret  *lattigo.SecretKey
	keys    *fhe.KeySet
}

func nativeName(path kernel.Path) string { return "cerberus " + string(path) }

func (l *nativeLibrary) open(ctx context.Context, p problem) (err error) {
	l.problem = p
	if l.secret, err = lattigo.GenerateSecret(p.params, rand.Reader); err != nil {
		return err
	}
	need := yardstick.Operations()[0].Plan(p.params, 1).Plan.KeyNeed()
	l.keys, err = lattigo.GenerateKeysFor(ctx, l.secret, need, rand.Reader, nil)
	return err
}

// enter times an operation as the difference between two Plans, as `cerberus bench fhe` does.
func (l *nativeLibrary) enter(ctx context.Context, op yardstick.Operation) ([]entrant, error) {
	p := l.problem.params
	once, often := op.PlanAt(p, 1, p.ScaleBits()), op.PlanAt(p, 1+yardstick.Repeats, p.ScaleBits())
	var inputs []fhe.Ciphertext
	for i, values := range [][]float64{l.problem.x, l.problem.y, l.problem.x} {
		cts, err := lattigo.EncryptVector(l.secret, once.Plan.Inputs[i], values, rand.Reader)
		if err != nil {
			return nil, err
		}
		inputs = append(inputs, cts...)
	}
	entrants := make([]entrant, len(l.paths))
	for i, path := range l.paths {
		e, err := l.enterPath(ctx, path, op, [2]*known.PlanBuilder{once, often}, inputs)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", nativeName(path), err)
		}
		if op.Name == "Rotate" {
			if e.row.Limit, err = l.limits.ofRotation(ctx, path, op, p); err != nil {
				return nil, err
			}
		}
		entrants[i] = e
	}
	return entrants, nil
}

// enterPath loads the shorter and the longer Plan, and checks the results of both.
func (l *nativeLibrary) enterPath(
	ctx context.Context, path kernel.Path, op yardstick.Operation, plans [2]*known.PlanBuilder,
	inputs []fhe.Ciphertext,
) (entrant, error) {
	engine, err := native.New(native.Options{Path: path})
	if err != nil {
		return entrant{}, err
	}
	keys, err := engine.LoadKeys(ctx, l.keys)
	if err != nil {
		return entrant{}, err
	}
	row := l.problem.row(nativeName(path), op.Name)
	var turns [2]func() (time.Duration, error)
	for i, b := range plans {
		plan, err := engine.LoadPlan(ctx, b.Compiled())
		if err != nil {
			return entrant{}, err
		}
		var results []fhe.Ciphertext
		run := func() (err error) {
			results, err = fhe.Execute(ctx, plan, keys, inputs, fhe.RunOptions{})
			return err
		}
		if err := run(); err != nil {
			return entrant{}, err
		}
		if row.ErrorBits, err = l.check(op, b.Plan.Outputs[0], results[0]); err != nil {
			return entrant{}, err
		}
		// Cold caches in the shorter Plan would shrink the difference in our favour.
		calls := [2]int{turnCalls, 1}[i]
		turns[i] = bestOf(func() (time.Duration, error) { return leastCPUTime(calls, run) })
	}
	return entrant{row, func() (time.Duration, error) {
		short, err := turns[0]()
		if err != nil {
			return 0, err
		}
		long, err := turns[1]()
		return (long - short) / yardstick.Repeats, err
	}}, nil
}

// check decrypts the first output of [yardstick.Operation.Plan], which is a rotated sum of results.
func (l *nativeLibrary) check(
	op yardstick.Operation, out fhe.PlanOutput, ct fhe.Ciphertext,
) (float64, error) {
	got, err := lattigo.DecryptVector(l.secret, out, ct)
	if err != nil {
		return 0, err
	}
	for i := range got {
		got[i] /= 1 + yardstick.Repeats
	}
	return errorBits(got, rotateLeft(l.problem.want(op)))
}

// lattigoLibrary is Lattigo's own evaluator, with our primes.
type lattigoLibrary struct {
	problem   problem
	evaluator *yardstick.Yardstick
}

func (l *lattigoLibrary) open(_ context.Context, p problem) (err error) {
	l.problem = p
	if l.evaluator, err = yardstick.New(p.params); err != nil {
		return err
	}
	return l.evaluator.SetOperands(p.x, p.y)
}

func (l *lattigoLibrary) enter(_ context.Context, op yardstick.Operation) ([]entrant, error) {
	call := func() error { return op.Run(l.evaluator) }
	if err := call(); err != nil {
		return nil, err
	}
	got, err := l.evaluator.Result()
	if err != nil {
		return nil, err
	}
	row := l.problem.row("Lattigo 5", op.Name)
	if row.ErrorBits, err = errorBits(got, l.problem.want(op)); err != nil {
		return nil, fmt.Errorf("%s: %w", row.Library, err)
	}
	turn := bestOf(func() (time.Duration, error) { return leastCPUTime(turnCalls, call) })
	return []entrant{{row, turn}}, nil
}
