// Command emotion is a Brain that names the emotion of a short English message, by a linear model
// over the terms of a public dictionary. README.md describes its training and its accuracy.
package main

import (
	_ "embed"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/plugins/emotion/internal/message"
	"github.com/cerberus-host/cerberus/plugins/sentiment/features"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

//go:embed dictionary.txt
var dictionary string

//go:embed dictionary.index
var index string

type emotion struct{}

// Encode finds the dictionary's terms in the message.
func (emotion) Encode(req *brain.Request, enc *brain.Encoder) error {
	d, err := features.OpenDictionary(dictionary, index)
	if err != nil {
		return err
	}

	text, _ := req.Text("text")
	text = message.Prepare(text)
	if err := message.Check(d, text); err != nil {
		return err
	}

	x, err := d.Vector(text, message.Length)
	if err != nil {
		return err
	}
	enc.Put("x", 0, x)
	return nil
}

// Infer computes the log-odds of each emotion against "neutral". Element 0 of x is the constant 1,
// which carries the bias.
func (emotion) Infer(g *brain.Graph) error {
	x := g.Input("x")
	for k, label := range message.Labels()[1:] {
		weights := g.Model("w", k*message.Length, message.Length)
		g.Output(label, g.Dot(x, weights))
	}
	return nil
}

// Decode answers the likeliest label, and the probability of each.
func (emotion) Decode(res *brain.Result, ans *brain.Answer) error {
	labels := message.Labels()
	scores := make([]float64, 1, len(labels))
	for _, label := range labels[1:] {
		scores = append(scores, res.Values(label)...)
	}
	if err := res.Err(); err != nil {
		return err
	}

	best := slices.Max(scores)
	sum := 0.0
	for _, score := range scores {
		sum += math.Exp(score - best)
	}

	ans.Label(labels[slices.Index(scores, best)])
	ans.Number("confidence", 1/sum)
	for k, label := range labels {
		ans.Number(label, math.Exp(scores[k]-best)/sum)
	}
	return nil
}

func init() { brain.Serve(emotion{}) }

func main() {}
