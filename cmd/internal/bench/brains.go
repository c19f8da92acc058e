package bench

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/plugins"
	"github.com/cerberus-host/cerberus/plugins/digits/features"
)

// readBrains reads the Brains of a folder; without one, those that ship.
func readBrains(dir string) ([]plugins.Brain, error) {
	if dir == "" {
		return plugins.Shipped()
	}
	return plugins.Read(dir)
}

// question is a request to one of the shipped Brains.
type question struct {
	brain string
	// label tells the questions of one Brain apart in figures.
	label   string
	request string
}

// questions returns the requests to a Brain that figures are measured with; none for one
// that is not of this project.
func questions(brain string) []question {
	const review = `{"text":"a joy from start to end , with a heart as big as its jokes"}`
	all := []question{
		{"sentiment", "sentiment", review},
		{"sentiment-large", "sentiment-large", review},
		{
			"medical", "medical, breast", `{"exam":"breast","features":{"radius_mean":20.6,` +
				`"texture_mean":25.1,"perimeter_mean":136,"area_mean":1320,"concavity_mean":0.21}}`,
		},
		{
			"medical", "medical, heart", `{"exam":"heart","features":{"age":45,"sex":0,"cp":3,` +
				`"trestbps":118,"chol":205,"thalach":170,"oldpeak":0}}`,
		},
		{"digits", "digits", picture()},
		{blockBrain, blockBrain, `{"seed":1}`},
	}
	return slices.DeleteFunc(all, func(q question) bool { return q.brain != brain })
}

// picture draws a seven: a bar and a stroke that leans.
func picture() string {
	ink := make([]float64, features.Pixels)
	for at := range ink {
		row, column := at/features.Side, at%features.Side
		bar := row >= 5 && row < 8 && column >= 8 && column < 20
		stem := row >= 8 && row < 24 && column+row/2 >= 21 && column+row/2 < 24
		if bar || stem {
			ink[at] = 1
		}
	}
	return features.Format(ink)
}

// prepared is a question, checked against its Brain.
type prepared struct {
	question

	module *runtime.Module
	model  fhe.Model
	args   abi.Args
	req    *hostcall.Request
}

// prepare loads the Brains and checks the questions to them.
func (b *bench) prepare(ctx context.Context, sandbox *runtime.Runtime) ([]prepared, error) {
	var out []prepared
	for _, file := range b.brains {
		module, err := sandbox.Load(ctx, file.Module)
		if err != nil {
			return nil, fmt.Errorf("load %s: %w", file.Name, err)
		}
		for _, q := range questions(file.Name) {
			p := prepared{question: q, module: module}
			if file.Model != nil {
				p.model = fhe.ReadModel(file.Model)
			}
			p.req, err = hostcall.ParseRequest(module.Manifest(), []byte(q.request))
			if err != nil {
				return nil, fmt.Errorf("question to %s: %w", q.label, err)
			}
			if p.args, err = hostcall.PublicArgs(module.Manifest(), p.req); err != nil {
				return nil, fmt.Errorf("question to %s: %w", q.label, err)
			}
			out = append(out, p)
		}
	}
	return out, nil
}
