package importer_test

import (
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

func TestTrainingRows(t *testing.T) {
	t.Parallel()
	o, _, _ := loans(t)
	o.Reasons = []spec.Reason{{Name: "Loan", Columns: []string{"c0", "c2"}}}
	if d := converted(t, o); !warns(d, `no training weights for "Loan", "c1"`) {
		t.Error(d.Text())
	}

	// The steps of 1, 2 and 3 apply to one, three and none of these rows.
	o.TrainingRows = tableFile(t, "c2,id,c0,c1\n0,a,9,4\n0,b,0,4\n0,c,0,4\n0,d,0,1\n")
	d := converted(t, o)
	got, err := d.Effects(requestFor([]float64{9, 4, 2}))
	if err != nil || math.Abs(got[0]-3.75) > 1e-4 || math.Abs(got[1]-0.5) > 1e-4 {
		t.Errorf("got the effects %v, %v", got, err)
	}
	if warns(d, "training weights") || d.Sealed.Reasons.FitError != 0 {
		t.Error(d.Text())
	}

	for _, table := range []string{"c0,c1\n1,2\n", "c0,c1,c2\n", "c0,c1,c2\n1,2,three\n"} {
		o.TrainingRows = tableFile(t, table)
		_, err = importer.Convert(t.Context(), o)
		wantRefusal(t, err, "the training rows cannot be read")
	}
}
