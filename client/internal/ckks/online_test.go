package ckks

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// countingBrain reports one byte for each upload.
type countingBrain struct{ Brain }

func (countingBrain) Upload(
	context.Context, cerberusv1connect.BlobServiceClient, *keyring.Keys, []Input,
) (int64, error) {
	return 1, nil
}

func TestUploadAndRestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := Config{Env: &base.Env{Now: time.Now}, Brain: countingBrain{}}
		cfg.Prepared = NewTable(cfg)
		once := func(send func(cerberusv1connect.BlobServiceClient) error) error { return send(nil) }

		for _, step := range []struct {
			name         string
			failover     bool
			key          byte
			pause        time.Duration
			keys, inputs int64
		}{
			{"first call", true, 1, 0, 2, 2},
			{"same key", true, 1, 0, 1, 2},
			{"table", false, 1, 0, 2, 1},
			{"renewed key", true, 2, 0, 2, 2},
			{"old upload", true, 2, keyUploadLifetime, 2, 2},
		} {
			<-time.After(step.pause)
			q := &query{
				table: NewTable(cfg), plan: new(plan), block: &exchange.Block{Failover: step.failover},
				keys: &keyring.Keys{Digest: abi.Digest{step.key}}, blobs: make([]Input, 1),
			}
			q.Upload(t.Context(), once)
			q.Restore(t.Context())

			if got := q.block.Stats; got.KeyBytes != step.keys || got.UploadBytes != step.inputs {
				t.Errorf("%s: sent the keys %d times, and the inputs %d times", step.name, got.KeyBytes,
					got.UploadBytes)
			}
		}
	})
}
