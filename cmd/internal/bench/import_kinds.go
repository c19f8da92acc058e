package bench

import (
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
)

// The kinds of models without trees that others published figures for, as reports call them.
const (
	kindLinear  = "linear"
	kindNetwork = "one layer with curves"
	kindDeep    = "2 layers with curves"
)

// between are the least and the most of some figures, in milliseconds.
type between struct{ least, most float64 }

// published is what Concrete ML answers a question in, by the documentation of its version 1.9.0:
// encryption and decryption, too, on 128 virtual cores. docs/benchmarks/public.md names the pages.
func published() map[string]between {
	return map[string]between{
		kindLinear:           {3.3, 20.9},
		kindNetwork:          {950, 3510},
		kindDeep:             {950, 3510},
		importer.KindTree:    {590, 1280},
		importer.KindBoosted: {660, 2910},
		importer.KindForest:  {1140, 2300},
	}
}

// kindOf says what a model is, more closely than its report.
func kindOf(file string, r *report.Report) (string, error) {
	if r.Regression || r.Kind == kindLinear {
		return r.Kind, nil
	}
	return importer.KindOf(file, r.Kind)
}
