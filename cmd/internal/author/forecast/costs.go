package forecast

import (
	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe"
)

// Costs adds to the costs of an import the times that this machine needs.
func Costs(
	runs *estimate.Runs, compiled *fhe.Compiled, costs *spec.Costs, sealed bool,
) error {
	predict := runs.Predict
	if sealed {
		predict = runs.PredictUnderLoad
	}
	unproven := sealed || compiled.Plan.Params.Bootstraps()

	took, err := predict(compiled.Plan)
	if err != nil {
		return err
	}
	costs.RunUS = took.Microseconds()
	took, err = estimate.Encryption(compiled.Plan)
	costs.EncryptUS = took.Microseconds()
	if err != nil || unproven {
		return err
	}
	proof, err := Commitment(compiled.Plan)
	if err != nil || proof == nil {
		return err
	}
	costs.ProveUS = proof.ProveUS
	return nil
}
