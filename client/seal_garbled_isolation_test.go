package client_test

import (
	"context"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/codec"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
)

// gasMeter is a [client.Effort] that records the gas of the latest series.
type gasMeter struct{ gas uint64 }

func (m *gasMeter) Spent(gas uint64) time.Duration {
	m.gas = gas
	return 0
}

func (*gasMeter) UseUp(context.Context, time.Duration) {}

// TestGarbledRowsAreIsolated checks two ways in which a row could affect the next.
func TestGarbledRowsAreIsolated(t *testing.T) {
	r := startMembers(t, 1, 1)
	brain := blindtest.New(t, blindtest.WithGarbled(t, 2))
	orPanic(publish.New(r.author).PublishSealedBrain(t.Context(), brain.Module, brain.Model,
		publish.SealTerms{}))
	b := orPanic(r.author.Open(t.Context(), "risk", client.OpenOptions{Garbled: client.GarbledAlways}))

	if gas := b.SeriesGas(t.Context()); gas != 10*1000 {
		t.Errorf("ten rows share %d gas, so one can exhaust that of another", gas)
	}

	meter := new(gasMeter)
	r.author.WorkBy(func() client.Effort { return meter })
	damaged := func(int) (codec.Vectors, error) { return codec.Vectors{"y": {0}}, client.ErrRefused }
	err := b.DecodeScores(t.Context(), `{"x": 0}`, codec.Scores{Count: 1, Row: damaged, RowTime: 1})
	if err != nil || meter.gas == 0 {
		t.Errorf("the guest did not run for a damaged row; %v", err)
	}
}
