package score

import (
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
)

func TestServerRecoversFromAWithdrawal(t *testing.T) {
	r, ctx := newVendor(t), t.Context()
	old, next := blindtest.New(t), blindtest.New(t, withAdvisoryRange)
	must(publish.New(r.author).PublishSealedBrain(ctx, old.Module, old.Model, publish.SealTerms{}))
	r.serve(gateway.Options{Budget: "30"})
	<-r.started

	// The server follows its module to a seal at which it has never had a quota.
	must(publish.New(r.author).PublishSealedBrain(ctx, old.Module, old.Model,
		publish.SealTerms{Name: "other"}))
	must(publish.New(r.author).PublishSealedBrain(ctx, next.Module, next.Model, publish.SealTerms{}))
	r.refresh(ctx, r.models[0], -time.Hour)
	r.want(429, "risk no longer offers this version", scorePath, oneRow)
	r.wantRemedy("elsewhere", 1)
	r.wantProbe("/readyz?replica", quotaUsedUp)

	must(publish.New(r.author).PublishSealedBrain(ctx, old.Module, old.Model, publish.SealTerms{}))
	r.refresh(ctx, r.models[0], -time.Hour)
	r.want(200, r.models[0].Module, scorePath, oneRow)
}

func TestServerLogsTheReleaseOfASealOnce(t *testing.T) {
	r, ctx := newRig(t), t.Context()
	next := blindtest.New(t, withAdvisoryRange)
	must(0, publish.New(r.author).KeepSeal(ctx, "risk", "risk-1"))
	must(publish.New(r.author).PublishSealedBrain(ctx, next.Module, next.Model, publish.SealTerms{}))

	for range 2 {
		r.want(200, r.models[0].Module, scorePath, oneRow)
	}
	r.drain()

	notice := "`cerberus brains risk@" + abi.SumDigest(next.Module).String()
	if log := r.log.String(); strings.Count(log, notice) != 1 {
		t.Errorf("want one notice of the new version, got\n%s", log)
	}
}
