package ask

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
)

func TestPrecisionLine(t *testing.T) {
	for _, c := range []struct {
		state     string
		precision *client.Precision
		want      string
	}{
		{client.AttestationNone, nil, ""},
		{
			client.AttestationVerified, &client.Precision{Scores: 0.321, Label: client.LabelOpen},
			"  whatever the node did, each score is within 0.33 of the plain result; the label is open: " +
				"encryption may have changed it; ask with --attest=rerun\n",
		},
		{
			client.AttestationVerified, &client.Precision{
				Scores: 1, Numbers: map[string]float64{"confidence": 0.02}, Label: client.LabelSettled,
			},
			"  whatever the node did, confidence is within 0.02 of the plain result; that settles the " +
				"label\n",
		},
		{
			client.AttestationVerified, &client.Precision{
				Scores: 1, Numbers: map[string]float64{"y": 2}, Label: client.LabelSettled, Sampled: true,
			},
			"  whatever the node did, each score is within 1 of the plain result; in spot checks at " +
				"that bound, y is within 2 and the label is the same\n",
		},
		{
			client.AttestationVerified,
			&client.Precision{Scores: 1, Label: client.LabelSettled, Sampled: true},
			"  whatever the node did, each score is within 1 of the plain result; in spot checks at " +
				"that bound, the label is the same\n",
		},
		{
			client.AttestationRerun,
			&client.Precision{Scores: 1, Numbers: map[string]float64{"price": 1201, "age": 0}},
			"  age is within 0 and price is within 1300 of the plain result\n",
		},
		{
			client.AttestationRerun, &client.Precision{Scores: 2.91e-8, Label: client.LabelDiffers},
			"  each score is within 0.00000003 of the plain result; the noise of encryption has changed " +
				"the label\n",
		},
		{
			client.AttestationVerified,
			&client.Precision{Scores: 1, Label: client.LabelSettled, Formula: client.FormulaBounded},
			"  whatever the node did, each score is within 1 of the exact formula; that settles the label\n",
		},
		{
			client.AttestationNone, &client.Precision{
				Scores: 1, Label: client.LabelOpen, Borderline: true, Formula: client.FormulaBounded,
			},
			"  if the node was honest, each score is within 1 of the exact formula\n" +
				"  warning: the label is open: the exact formula may give another one\n",
		},
		{
			client.AttestationRerun, &client.Precision{
				Scores: 1, Numbers: map[string]float64{"y": 2}, Label: client.LabelSettled, Sampled: true,
				Formula: client.FormulaSampled,
			},
			"  the stated error covers the difference from the exact formula at the sampled points, " +
				"where the label is the same\n",
		},
		{
			client.AttestationRerun, &client.Precision{
				Scores: 1, Numbers: map[string]float64{"y": 2}, Sampled: true,
				Formula: client.FormulaSpotChecked,
			},
			"  each score is within 1 of the exact formula\n" +
				"  the error is estimated from spot checks at the bound of the scores\n",
		},
	} {
		r := &client.Result{Attestation: client.Attestation{State: c.state}, Precision: c.precision}
		if got := precisionLine(about.Words{}, r); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
