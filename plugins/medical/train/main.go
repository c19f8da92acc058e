package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/plugins/medical/features"
	"github.com/cerberus-host/cerberus/plugins/medical/internal/impute"
)

func main() {
	data := flag.String("data", "../shared/data", "directory of the training data")
	out := flag.String("out", "", "output directory of the Brain; required without -tune")
	tuning := flag.Bool("tune", false, "only print the cross-validation results for a grid of "+
		"settings")
	flag.Parse()
	var err error
	switch {
	case *tuning:
		err = tune(*data)
	case *out == "":
		err = fmt.Errorf("set the Brain's directory with -out")
	default:
		err = run(*data, *out)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "train:", err)
		os.Exit(1)
	}
}

// run trains both exams on all their rows and writes the Brain's files.
func run(data, out string) error {
	var exams []features.Exam
	var reports []examReport
	blob := new(learn.Blob)
	estimates := impute.Header
	for _, s := range sources() {
		patients, columns, err := s.load(data)
		if err != nil {
			return err
		}
		exam, m, r, err := makeExam(&s, columns, patients, columnDraws, blob)
		if err != nil {
			return err
		}
		exams, reports = append(exams, *exam), append(reports, *r)
		estimates += m.Format(exam)
	}
	return publish(out, exams, estimates, reports, blob)
}

// makeExam judges an exam's settings, then trains on all patients and stores the net.
func makeExam(s *source, columns []string, patients []patient, draws int, blob *learn.Blob) (
	*features.Exam, *impute.Model, *examReport, error,
) {
	set := settingsOf(s.exam)
	v, err := judge(s, columns, patients, set)
	if err != nil {
		return nil, nil, nil, err
	}
	partial, err := judgePartial(s, columns, v.folds, draws)
	if err != nil {
		return nil, nil, nil, err
	}

	exam, net, err := train(s, columns, patients, set)
	if err != nil {
		return nil, nil, nil, err
	}
	calibrate(net, v.slope)
	estimates, err := learnEstimates(&exam, net, patients)
	if err != nil {
		return nil, nil, nil, err
	}
	if partial.Refused, err = judgeRefusals(&exam, estimates, v.folds); err != nil {
		return nil, nil, nil, err
	}

	r := &examReport{
		Exam: s.exam, Rows: len(patients), Slope: learn.Round6(v.slope),
		CrossValidation: v.mean, Dealings: v.dealings, Partial: partial,
	}
	return &exam, estimates, r, r.fill(blob, &exam, net, patients)
}

// A validation is the result of cross-validating with several dealings.
type validation struct {
	// slope is the factor that calibrates the scores best. It is applied to mean and to the nets of
	// the folds.
	slope float64
	mean  learn.Score
	// dealings has the accuracy of each.
	dealings []float64
	folds    []fold
}

// A fold holds what was fitted without some patients.
type fold struct {
	known, held []patient
	// vectors are those of the known patients, followed by those of the held ones.
	vectors   [][]float64
	exam      features.Exam
	net       *learn.Net
	estimates *impute.Model
}

// judge cross-validates an exam's settings.
func judge(s *source, columns []string, patients []patient, set settings) (*validation, error) {
	v := new(validation)
	var scores []float64
	var truth []bool
	for seed := range repeats {
		got, folds, err := crossValidate(s, columns, patients, set, uint64(seed+1))
		if err != nil {
			return nil, err
		}
		v.dealings = append(v.dealings, learn.Judge(got, labels(patients)).Accuracy)
		v.folds = append(v.folds, folds...)
		scores, truth = append(scores, got...), append(truth, labels(patients)...)
	}

	v.slope = learn.Slope(scores, truth)
	for i := range scores {
		scores[i] *= v.slope
	}
	for _, f := range v.folds {
		calibrate(f.net, v.slope)
	}
	v.mean = learn.Judge(scores, truth)
	v.mean.Rows = len(patients)
	return v, nil
}

func publish(
	out string, exams []features.Exam, estimates string, reports []examReport, blob *learn.Blob,
) error {
	table := []byte(features.FormatTable(exams))
	if err := learn.WriteFile(filepath.Join(out, "columns.tsv"), table); err != nil {
		return err
	}
	if err := learn.WriteFile(filepath.Join(out, "estimates.tsv"), []byte(estimates)); err != nil {
		return err
	}
	if err := learn.WriteModel(out, manifest(exams), blob); err != nil {
		return err
	}
	r := &report{
		Brain: "medical", Columns: abi.SumDigest(table), Model: abi.SumDigest(blob.Bytes),
		Estimates: abi.SumDigest([]byte(estimates)), Exams: reports,
	}
	if err := learn.WriteJSON(filepath.Join(out, "report.json"), r); err != nil {
		return err
	}
	fmt.Print(r.table())
	return learn.WriteScores(filepath.Join(out, "README.md"), r.table())
}

// train learns an exam's columns and its merged net.
func train(s *source, columns []string, patients []patient, set settings) (
	features.Exam, *learn.Net, error,
) {
	exam := learnExam(s, columns, patients, set)
	rows, err := vectors(&exam, patients)
	if err != nil {
		return exam, nil, err
	}
	nets := make([]*learn.Net, set.nets)
	for i := range nets {
		task := learn.NetTask{
			Rows: rows, Labels: labels(patients), Units: set.units, Curve: set.curve,
			Penalty: set.penalty, Seed: uint64(i + 1),
		}
		if nets[i], err = task.Fit(); err != nil {
			return exam, nil, err
		}
	}
	return exam, learn.Merge(nets), nil
}

// crossValidate returns each patient's score by the net that was not trained on it, and the folds.
func crossValidate(s *source, columns []string, patients []patient, set settings, seed uint64) (
	[]float64, []fold, error,
) {
	dealt, err := learn.Folds(labels(patients), foldsCount, seed)
	if err != nil {
		return nil, nil, err
	}
	var folds []fold
	scores := make([]float64, len(patients))
	for f := range foldsCount {
		var known, held []patient
		var places []int
		for i, p := range patients {
			if dealt[i] == f {
				held, places = append(held, p), append(places, i)
			} else {
				known = append(known, p)
			}
		}
		exam, net, err := train(s, columns, known, set)
		if err != nil {
			return nil, nil, err
		}
		rows, err := vectors(&exam, slices.Concat(known, held))
		if err != nil {
			return nil, nil, err
		}
		for k, x := range rows[len(known):] {
			scores[places[k]] = net.Score(x)
		}
		folds = append(folds, fold{known: known, held: held, vectors: rows, exam: exam, net: net})
	}
	return scores, folds, nil
}

// calibrate multiplies the score by a factor; labels stay as they are.
func calibrate(net *learn.Net, slope float64) {
	for u := range net.Out {
		net.Out[u] *= slope
	}
	net.Bias *= slope
}

// tune prints the mean scores of several dealings for a grid of settings.
func tune(data string) error {
	fmt.Println("| exam | kind | units | curve | penalty | accuracy | log loss |")
	fmt.Println("| --- | --- | --- | --- | --- | --- | --- |")
	for _, s := range sources() {
		patients, columns, err := s.load(data)
		if err != nil {
			return err
		}
		for _, set := range grid(settingsOf(s.exam)) {
			v, err := judge(&s, columns, patients, set)
			if err != nil {
				return err
			}
			fmt.Printf("| %s | %s | %d x %d | %v | %v | %.2f %% | %.4f |\n",
				s.exam, set.kind, set.nets, set.units, set.curve, set.penalty,
				100*v.mean.Accuracy, v.mean.LogLoss)
		}
	}
	return nil
}
