package worker

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
)

// Outputs executes a task and returns its encoded outputs in the Plan's order. It does not store
// them. An error is a [*Error].
func (w *Worker) Outputs(ctx context.Context, t Task) ([][]byte, error) {
	var outputs [][]byte
	_, err := w.run(ctx, t, func(data []byte) (abi.Digest, error) {
		outputs = append(outputs, data)
		return abi.Digest{}, nil
	})
	if err != nil {
		return nil, classify(ctx, err)
	}
	return outputs, nil
}
