package client

import (
	"context"
	"encoding/json"
	"fmt"
	goruntime "runtime"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// A countedEffort takes its time from a counter, and records the time to which it is padded.
type countedEffort struct {
	count  func(gas uint64) time.Duration
	padded *time.Duration
}

func (e countedEffort) Spent(gas uint64) time.Duration { return e.count(gas) }

func (e countedEffort) UseUp(_ context.Context, budget time.Duration) { *e.padded = budget }

func newTestClient(t *testing.T) *Client {
	t.Helper()
	c, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func TestOnlyASingleWarmRowOfTreesHasLessRoom(t *testing.T) {
	const warm, walk, cold = 50 * time.Microsecond, 300 * time.Microsecond, 20 * time.Millisecond
	limit := budget{Guest: cold, Again: time.Millisecond, Warm: warm}

	for name, c := range map[string]struct {
		params string
		rows   int
		cold   bool
		spent  time.Duration
		want   time.Duration
	}{
		"a row":          {abi.ParamsForest, 1, false, warm, 500*time.Microsecond + warm + walk},
		"a refused row":  {abi.ParamsForest, 1, false, 0, 500*time.Microsecond + warm + walk},
		"two rows":       {abi.ParamsForest, 2, false, warm, 2*time.Millisecond + 2*warm + walk},
		"a linear model": {"ckks-13", 1, false, warm, 2*time.Millisecond + warm + walk},
		"a new instance": {abi.ParamsForest, 1, true, warm, cold + walk},
	} {
		b := &Brain{
			client: newTestClient(t), manifest: &abi.Manifest{Params: c.params},
			sandbox: new(runtime.Module),
		}
		var padded time.Duration
		b.client.conn.Effort = func() effort.Meter {
			return countedEffort{func(uint64) time.Duration { return c.spent }, &padded}
		}

		for _, phase := range []abi.Phase{abi.PhaseEncode, abi.PhaseDecode} {
			pool := newWarmPool()
			if !c.cold {
				pool.put(t.Context(), b.sandbox, phase, b.sandbox.BeginSeries())
			}

			ctx := context.WithValue(t.Context(), warmPoolKey{}, pool)
			p := &pace{Encode: limit, Decode: limit, Shared: true}
			b.paced(ctx, p, series{phase: phase, count: c.rows, other: walk}, func(*share) {})
			if padded != c.want {
				t.Errorf("%s: %s is padded to %v, want %v", name, phase, padded, c.want)
			}
		}
	}
}

func TestHighestPaddingOutlastsTheSandbox(t *testing.T) {
	if longest := quoteRoom << paddingLevelMax; longest <= runtime.DefaultRunTimeout {
		t.Errorf("a run can take %v, but is padded to at most %v", runtime.DefaultRunTimeout, longest)
	}
}

// wideColumns is the number of columns of wideModel.
const wideColumns = 40

// wideModel returns an imported model with an old guest and advisory ranges. The first column is
// required, and values beyond 1e15 are refused.
func wideModel(t *testing.T) *Brain {
	t.Helper()
	text, inputs := fmt.Sprintf("cerberus recipe 1\nencode\nvector x %d\n", wideColumns), ""
	var keys []string
	for i := range wideColumns {
		keys = append(keys, fmt.Sprint("c", i))
		text += fmt.Sprintf("number x %d 50 features c%[1]d\n", i)
		if i > 0 {
			text += fmt.Sprintf("optional features c%d\n", i)
		}
		inputs += fmt.Sprintf(`,"c%d":{"min":0,"max":2,"advisory":true}`, i)
	}

	r, err := recipe.Parse(text + "infer\nx input x\ny output x\ndecode\nscores y 1\nlabels yes no")
	check := func() {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check()
	guests := pack.Guests()
	module, _, err := pack.Guest(guests[len(guests)-2])
	check()
	module, err = pack.Put(module, r)
	check()

	m := hosttest.SquareManifest("wide")
	m.Request = []abi.Field{
		{Name: "features", Type: abi.FieldNumbers, Keys: map[string][]string{"": keys}},
	}
	m.Inputs[0].Length, m.Outputs[0].Length = wideColumns, 2
	module = hosttest.Attach(t, module, m)

	b := &Brain{client: newTestClient(t), mu: ctxmutex.New(), manifest: m}
	b.module = abi.SumDigest(module)
	source := `{"about":1,"languages":{"en":{"warn_missing":true,"inputs":{` + inputs[1:] + `}}}}`
	b.texts, err = about.ParseSource([]byte(source), m)
	check()
	err = b.way().load(t.Context(), module)
	check()
	return b
}

// wideRequest returns a request of wideModel whose first columns have a value.
func wideRequest(columns int, v float64) []byte {
	features := make(map[string]float64)
	for i := range columns {
		features[fmt.Sprint("c", i)] = v
	}
	doc, _ := json.Marshal(map[string]any{"features": features}) //nolint:errchkjson // finite
	return doc
}

// TestUnusualRowsFitTheBudget measures work by a clock that counts gas and allocations, which
// stand for the time of the guest and of the notices.
func TestUnusualRowsFitTheBudget(t *testing.T) {
	slowtest.Heavy(t)
	ctx, b := t.Context(), wideModel(t)

	const allocationTime = time.Microsecond
	b.client.conn.Effort = func() effort.Meter {
		began := allocations()
		return countedEffort{func(gas uint64) time.Duration {
			return time.Duration(gas/gasPerNanosecond) + time.Duration(allocations()-began)*allocationTime
		}, new(time.Duration)}
	}

	d := new(derived)
	var err error
	if d.pace, err = b.paceOf(ctx, nil); err != nil {
		t.Fatal(err)
	}
	p, err := b.budgetsFor(ctx, d, nil, tableRowsMin)
	if err != nil {
		t.Fatal(err)
	}
	if b.sandbox.Digest() != b.module || p.guest.Digest() == b.module {
		t.Error("the newest guest must serve the table, and the published one infer")
	}

	for name, c := range map[string]struct {
		request []byte
		refusal string
	}{
		"ordinary":     {wideRequest(wideColumns, 0.5), ""},
		"missing":      {wideRequest(1, 0.5), ""},
		"out of range": {wideRequest(wideColumns, -17.123456789), ""},
		"empty":        {wideRequest(0, 0), "c0 is missing"},
		"too large":    {wideRequest(wideColumns, 1e20), "c0 is outside"},
	} {
		req, _, err := b.parse(c.request)
		if err != nil {
			t.Fatal(err)
		}

		var enc *encoded
		measure := func() time.Duration {
			return b.measureShared(ctx, p.guest, func(s *share) {
				enc = &encoded{derived: d}
				b.noteRequest(req, enc)
				err = b.encodeOne(ctx, s, req, enc)
			}).Warm
		}
		needs := min(measure(), measure(), measure()) // Other goroutines may allocate too.
		if refusal := fmt.Sprint(enc.refused); err != nil || (c.refusal == "") != (enc.refused == nil) ||
			!strings.Contains(refusal, c.refusal) {
			t.Errorf("%s: the refusal is %s, and the error %v", name, refusal, err)
		}

		// Both are twice the work. A row may use two thirds of its budget, which leaves room for load.
		if 3*needs > 4*p.Encode.Warm {
			t.Errorf("%s: a row takes %v of its budget of %v", name, needs/2, p.Encode.Warm)
		}
	}
}

// allocations counts those of the whole process.
func allocations() uint64 {
	var stats goruntime.MemStats
	goruntime.ReadMemStats(&stats)
	return stats.Mallocs
}
