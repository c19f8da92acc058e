package main

import "github.com/cerberus-host/cerberus/plugins/internal/wordmodel"

// settings are what is chosen rather than learned.
type settings struct {
	wordmodel.Settings

	// lengthPower makes longer phrases count more: the task is whole sentences.
	lengthPower float64
}

// variant is one of the two Brains that this program makes.
type variant struct {
	name     string
	settings settings
	intended string
	limits   string
}

// coefficients is what one ciphertext of the parameter set ckks-13 carries.
const coefficients = 8192

func variantOf(large bool) variant {
	v := variant{
		name: "sentiment",
		settings: settings{
			Settings:    wordmodel.Settings{C: 0.1, CountMin: 2, CountPower: 0.3, Length: 4 * coefficients},
			lengthPower: 0.5,
		},
		intended: "Tells whether an English film review, of one sentence up to a page, is " +
			"favourable. For demonstrations and for studies of private text classification.",
		limits: "English film reviews only; on other texts the answer means little. Irony, " +
			"and praise of something other than the film, are often misread. The weights and " +
			"the dictionary are public. Trained on the Stanford Sentiment Treebank, which is " +
			"published for research use.",
	}
	if large {
		v.name = "sentiment-large"
		v.settings.Length = 16 * coefficients
	}
	return v
}

// grid is what -tune tries, one change at a time from the variant's settings.
func grid(base settings) []settings {
	out := []settings{base}
	vary := func(change func(*settings)) {
		s := base
		change(&s)
		if s != base {
			out = append(out, s)
		}
	}
	for _, c := range []float64{0.05, 0.07, 0.1, 0.15, 0.2} {
		vary(func(s *settings) { s.C = c })
	}
	for _, n := range []int{1, 2, 3} {
		vary(func(s *settings) { s.CountMin = n })
	}
	for _, p := range []float64{0, 0.3, 0.5} {
		vary(func(s *settings) { s.CountPower = p })
	}
	for _, p := range []float64{0, 0.5, 0.7, 1} {
		vary(func(s *settings) { s.lengthPower = p })
	}
	for _, n := range []int{2, 4, 6, 8, 16, 31} {
		vary(func(s *settings) { s.Length = n * coefficients })
	}
	return out
}
