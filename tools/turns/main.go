// Command turns compares the prover, the verifier and the engine with those of an earlier commit.
//
//	go run ./tools/turns [-base COMMIT] [-turns N] [-only REQUESTS] BRAIN...
//
// A BRAIN is the directory of a shipped or an imported Brain. Two processes, one for each source
// tree, take turns on the same inputs, so that both see the same load. Turns fails if their proofs
// or outputs differ. It prints medians as a Markdown table. It runs on Linux, in the root of the
// repository, and keeps its programs and a development setup in bin/turns.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
)

type options struct {
	base     string
	turns    int
	requests []string
	dir      string
}

func main() {
	var o options
	flag.StringVar(&o.base, "base", "43a815d", "commit to compare with")
	flag.IntVar(&o.turns, "turns", 5, "samples of each figure")
	only := flag.String("only", "prove,verify,run1,run2", "requests to measure; verify needs prove")
	flag.Parse()
	o.requests = strings.Split(*only, ",")
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := o.run(ctx, flag.Args())
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "turns:", err)
		os.Exit(1)
	}
}

func (o *options) run(ctx context.Context, brains []string) (err error) {
	if len(brains) == 0 || o.turns < 1 {
		return errors.New("name a Brain's directory, such as plugins/medical, and at least one turn")
	}
	if o.dir, err = filepath.Abs(filepath.Join("bin", "turns")); err != nil {
		return err
	}
	programs := []string{filepath.Join(o.dir, "worker-base"), filepath.Join(o.dir, "worker")}
	for i, commit := range []string{o.base, ""} {
		if err := buildWorker(ctx, commit, programs[i]); err != nil {
			return err
		}
	}
	fmt.Printf("| Brain | figure | %s | this tree | ratio |\n| --- | --- | --- | --- | --- |\n", o.base)
	for _, brain := range brains {
		samples, err := o.measure(ctx, programs, brain)
		if err != nil {
			return fmt.Errorf("%s: %w", brain, err)
		}
		report(filepath.Base(brain), samples)
	}
	return nil
}

// measure returns the samples of each program, by request.
func (o *options) measure(
	ctx context.Context, programs []string, brain string,
) (samples [2]map[string][]sample, err error) {
	dir := filepath.Join(o.dir, "cases", filepath.Base(brain))
	if err := writeCase(dir, brain); err != nil {
		return samples, err
	}
	var workers [2]*process
	for i, program := range programs {
		workers[i], err = start(ctx, program, "-setup", filepath.Join(o.dir, "setup"), dir)
		if err != nil {
			return samples, err
		}
		defer func() { err = errors.Join(err, workers[i].close()) }()
		// A first turn fills caches and tables.
		for _, request := range o.requests {
			if _, err := workers[i].ask(request); err != nil {
				return samples, err
			}
		}
		samples[i] = make(map[string][]sample)
	}
	for turn := range o.turns {
		fmt.Fprintf(os.Stderr, "%s: turn %d of %d\n", brain, turn+1, o.turns)
		for _, request := range o.requests {
			var pair [2]sample
			for _, i := range []int{turn % 2, 1 - turn%2} {
				if pair[i], err = workers[i].ask(request); err != nil {
					return samples, err
				}
				samples[i][request] = append(samples[i][request], pair[i])
			}
			if pair[0].Digest != pair[1].Digest {
				return samples, fmt.Errorf("%s: the bytes differ from those of %s", request, o.base)
			}
		}
	}
	return samples, nil
}

func report(brain string, samples [2]map[string][]sample) {
	cpu := func(s sample) float64 { return s.CPU }
	wall := func(s sample) float64 { return s.Wall }
	for _, row := range []struct {
		request, name string
		value         func(sample) float64
	}{
		{"prove", "proof, CPU ms", cpu},
		{"prove", "proof, peak MB", func(s sample) float64 { return s.PeakBytes }},
		{"verify", "verify, CPU ms", cpu},
		{"run1", "run on one core, CPU ms", cpu},
		{"run1", "run on one core, ms", wall},
		{"run2", "run on two cores, ms", wall},
	} {
		if len(samples[0][row.request]) == 0 {
			continue
		}
		base := median(samples[0][row.request], row.value)
		now := median(samples[1][row.request], row.value)
		fmt.Printf("| %s | %s | %.1f | %.1f | %.2f |\n", brain, row.name, base/1e6, now/1e6, now/base)
	}
	if len(samples[0]["run1"]) > 0 && len(samples[0]["run2"]) > 0 {
		fmt.Printf("| %s | speed-up of two cores | %.2f | %.2f | |\n", brain, speedUp(samples[0]),
			speedUp(samples[1]))
	}
}

// speedUp returns the median over the turns of the time on one core divided by that on two.
func speedUp(samples map[string][]sample) float64 {
	ratios := slices.Clone(samples["run1"])
	for i := range ratios {
		ratios[i].Wall /= samples["run2"][i].Wall
	}
	return median(ratios, func(s sample) float64 { return s.Wall })
}

func median(samples []sample, value func(sample) float64) float64 {
	values := make([]float64, len(samples))
	for i, s := range samples {
		values[i] = value(s)
	}
	slices.Sort(values)
	return values[len(values)/2]
}
