package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/plugins/digits/features"
)

func main() {
	data := flag.String("data", "../shared/data", "directory of the training data")
	out := flag.String("out", "", "output directory of the Brain; required without -try")
	set := chosen()
	try := flag.Bool("try", false, "only print the score on one fold for the given settings")
	flag.IntVar(&set.units, "units", set.units, "hidden units")
	flag.IntVar(&set.epochs, "epochs", set.epochs, "number of passes over the training images")
	flag.Float64Var(&set.penalty, "penalty", set.penalty, "L2 penalty on the weights")
	flag.Float64Var(&set.rate, "rate", set.rate, "peak learning rate")
	flag.Parse()
	var err error
	switch {
	case *try:
		err = tryOut(*data, set)
	case *out == "":
		err = fmt.Errorf("set the Brain's directory with -out")
	default:
		err = run(*data, *out, set)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "train:", err)
		os.Exit(1)
	}
}

// tryOut prints what settings are worth on the first fold.
func tryOut(data string, set settings) error {
	pictures, _, err := load(data)
	if err != nil {
		return err
	}
	known, held := split(pictures, 0)
	n, err := train(known, set)
	if err != nil {
		return err
	}
	s, err := judge(scaled(n), held)
	if err != nil {
		return err
	}
	fmt.Printf("%+v: %.2f %%, log loss %.4f, bound %.1f\n", set, 100*s.Accuracy, s.LogLoss,
		scaled(n).possible())
	return nil
}

// run judges the settings, trains on all pictures and writes the Brain's files.
func run(data, out string, set settings) error {
	pictures, held, err := load(data)
	if err != nil {
		return err
	}
	r := &report{Brain: "digits", Rows: len(pictures), Units: set.units, Epochs: set.epochs}
	for fold := range foldsCount {
		known, held := split(pictures, fold)
		n, err := train(known, set)
		if err != nil {
			return err
		}
		s, err := judge(scaled(n), held)
		if err != nil {
			return err
		}
		fmt.Printf("fold %d: %.2f %%\n", fold+1, 100*s.Accuracy)
		r.Folds = append(r.Folds, s)
	}
	n, err := train(pictures, set)
	if err != nil {
		return err
	}
	blob := new(learn.Blob)
	l := scaled(n)
	if err := l.store(blob); err != nil {
		return err
	}
	if err := l.check(); err != nil {
		return err
	}
	if r.Held, err = judge(l, held); err != nil {
		return err
	}
	if err := r.fill(n, l, pictures); err != nil {
		return err
	}
	r.Model = abi.SumDigest(blob.Bytes)
	if err := learn.WriteModel(out, manifest(), blob); err != nil {
		return err
	}
	if err := learn.WriteJSON(filepath.Join(out, "report.json"), r); err != nil {
		return err
	}
	fmt.Print(r.table())
	return learn.WriteScores(filepath.Join(out, "README.md"), r.table())
}

// split returns the pictures of a fold and the others. Neighbours differ in their digit, so
// every fold has its share of each.
func split(pictures []picture, fold int) (known, held []picture) {
	for i, p := range pictures {
		if i/classes%foldsCount == fold {
			held = append(held, p)
		} else {
			known = append(known, p)
		}
	}
	return known, held
}

// train fits a net to pictures that are bent anew each time they are seen.
func train(pictures []picture, set settings) (*learn.ClassNet, error) {
	task := learn.ClassTask{
		Example: func(epoch, i int) ([]float64, int, error) {
			random := learn.NewRandom(uint64(epoch)<<32 | uint64(i))
			x, err := features.Vector(bent(pictures[i].grey, random))
			return ink(x), pictures[i].digit, err
		},
		Count: len(pictures), Dim: features.Length, Units: set.units, Classes: classes,
		Penalty: set.penalty, Rate: set.rate, Epochs: set.epochs, Seed: 1,
		Workers: runtime.GOMAXPROCS(0),
	}
	return task.Fit()
}

// ink turns the elements that are encrypted into those that the net is trained on, in place:
// from 0 for paper, which costs no time, to 2.
func ink(x []float64) []float64 {
	for i, v := range x {
		x[i] = v/features.Bound + 1
	}
	return x
}
