// Command train builds the dictionary and trains the weights of the Brain emotion from GoEmotions:
//
//	go run ./plugins/emotion/train -data DIR -out plugins/emotion
//
// The Brain's README describes the files in DIR. The command writes dictionary.txt and its index,
// model.bin, manifest.json, report.json and the tables of scores in README.md. A rerun on the same
// architecture gives the same bytes.
//
// Every fifth training row is first held out. Those rows choose the temperature that calibrates the
// probabilities and, with -tune, compare the settings. The final model is trained on all training
// rows, and the development rows are read only then.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/plugins/emotion/internal/message"
	"github.com/cerberus-host/cerberus/plugins/internal/wordmodel"
	"github.com/cerberus-host/cerberus/plugins/sentiment/features"
)

// heldOutEvery is the distance between the training rows that are held out.
const heldOutEvery = 5

func chosenSettings() wordmodel.Settings {
	return wordmodel.Settings{
		C: 0.04, CountMin: 3, CountPower: 0.6, Focus: 0.6, Length: message.Length,
	}
}

func main() {
	data := flag.String("data", "../shared/data", "directory of the training data")
	out := flag.String("out", "", "output directory of the Brain; required without -tune")
	tuning := flag.Bool("tune", false, "only print the held-out results for a grid of settings")
	flag.Parse()

	if err := run(*data, *out, *tuning); err != nil {
		fmt.Fprintln(os.Stderr, "train:", err)
		os.Exit(1)
	}
}

func run(data, out string, tuning bool) error {
	if out == "" && !tuning {
		return errors.New("set the Brain's directory with -out")
	}
	examples, err := load(data, "train.tsv")
	if err != nil {
		return err
	}
	corpus := wordmodel.NewCorpus(examples, len(message.Labels()))
	if tuning {
		return tune(corpus, examples)
	}

	held, err := holdOut(corpus, examples, chosenSettings())
	if err != nil {
		return err
	}
	r := &report{Slope: learn.Round6(held.slope())}
	r.HeldOut = held.judge(r.Slope)

	all := make([]int, len(examples))
	for i := range all {
		all[i] = i
	}
	m, err := corpus.Train(all, chosenSettings())
	if err != nil {
		return err
	}
	m.Scale(r.Slope)
	return publish(data, out, m, r)
}

// holdOut trains without some examples, and returns the predictions for those.
func holdOut(
	corpus *wordmodel.Corpus, examples []wordmodel.Example, s wordmodel.Settings,
) (predictions, error) {
	var rows []int
	var held []wordmodel.Example
	for i, e := range examples {
		if i%heldOutEvery == 0 {
			held = append(held, e)
		} else {
			rows = append(rows, i)
		}
	}

	m, err := corpus.Train(rows, s)
	if err != nil {
		return nil, err
	}
	return predict(m, held)
}

// tune prints the results for settings that each differ from the chosen ones in one value.
func tune(corpus *wordmodel.Corpus, examples []wordmodel.Example) error {
	for _, change := range []func(*wordmodel.Settings){
		func(*wordmodel.Settings) {},
		func(s *wordmodel.Settings) { s.C /= 2 },
		func(s *wordmodel.Settings) { s.C *= 2 },
		func(s *wordmodel.Settings) { s.Focus = 0 },
		func(s *wordmodel.Settings) { s.Focus = 1 },
		func(s *wordmodel.Settings) { s.Length /= 2 },
		func(s *wordmodel.Settings) { s.Length *= 2 },
	} {
		s := chosenSettings()
		change(&s)
		held, err := holdOut(corpus, examples, s)
		if err != nil {
			return err
		}

		score := held.judge(held.slope())
		fmt.Printf("%+v: accuracy %.4f, macro F1 %.4f, log loss %.4f\n", s, score.Accuracy,
			score.MacroF1, score.LogLoss)
	}
	return nil
}

// publish rounds the model, measures it on the development rows and writes its files.
func publish(data, out string, m *wordmodel.Model, r *report) error {
	m, blob, err := m.Round(message.Length)
	if err != nil {
		return err
	}
	r.Model = abi.SumDigest(blob.Bytes)
	r.Dictionary = abi.SumDigest([]byte(m.Dictionary()))
	r.Frac = blob.Tensors[0].Frac

	r.Dev, err = judgeDev(data, m)
	if err != nil {
		return err
	}

	fmt.Print(r.tables())
	return errors.Join(
		m.WriteDictionary(out),
		learn.WriteModel(out, manifest(m), blob),
		learn.WriteJSON(filepath.Join(out, "report.json"), r),
		learn.WriteScores(filepath.Join(out, "README.md"), r.tables()),
	)
}

// manifest returns the manifest's source, without the model's tensors.
func manifest(m *wordmodel.Model) *abi.Manifest {
	var outputs []abi.Output
	for _, label := range message.Labels()[1:] {
		outputs = append(outputs, abi.Output{
			Name: label, Length: 1, Bound: wordmodel.OutputBound(m.Bound()),
		})
	}

	return &abi.Manifest{
		Name: "emotion", Version: "1.0.0", Params: "ckks-13",
		Request: []abi.Field{
			{Name: "text", Type: abi.FieldText, MaxBytes: features.TextBytesMax},
		},
		Inputs: []abi.Input{
			{Name: "x", Packing: abi.PackCoeffs, Length: message.Length, Bound: 1, ScaleBits: 20},
		},
		Outputs:       outputs,
		Answer:        abi.Answer{Labels: message.Labels()},
		ToleranceBits: 10,
		IntendedUse: "Names the emotion that a short English message expresses, or that of each message " +
			"of a conversation.",
		LimitsOfUse: "Not for judging individuals. About one answer in three is wrong, and irony, " +
			"context and other languages are misread. The weights and the dictionary are public. " +
			"Trained on Reddit comments from GoEmotions (Demszky et al., 2020).",
	}
}
