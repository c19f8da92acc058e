package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	goruntime "runtime"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/client/internal/language"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// A module that sees a request or a result could signal it to a node through its running time. Each
// such run therefore has a budget, calibrated on synthetic requests, with two independent parts:
//
//   - A gas limit decides whether the run is stopped. Gas is the same on every machine and at any
//     load, so the same request is always answered or always refused.
//   - A CPU time decides how long the run appears to take. The client spins on the same thread for
//     the time that the run leaves; unlike sleeping, spinning is delayed by load as the guest is.
//     A run that overruns the time is not stopped: see padding.go.
//
// The runs for one task share a budget, so a node sees only when the last one ends. The first run
// contributes the budget of a single run and each further one a smaller amount. Once the shared gas
// is exhausted, the module is not called for the remaining requests. In a [Session] each run has
// its own gas instead, because the requests may be those of different callers.

const (
	// encodeRoom and decodeRoom are added to twice the calibrated time, and requestRoom is added to
	// encodeRoom for each byte that a request can have: a module may do more work for a text that
	// has the form that it expects.
	encodeRoom, decodeRoom = 5 * time.Millisecond, 3 * time.Millisecond
	requestRoom            = 100 * time.Nanosecond
	// againRoom is the same for each further run of a shared budget.
	againRoom = time.Millisecond
	// endingRoom covers the cleanup after a guest is stopped.
	endingRoom = time.Millisecond
	// gasFactor multiplies the calibrated gas. It is far above the factor for time, because too
	// little gas refuses a valid request, while too little time only lengthens the padding.
	gasFactor = 16
	// gasPerNanosecond converts room and [OpenOptions.GuestTime] to gas. It is a constant, about the
	// speed of simple code on a fast CPU.
	gasPerNanosecond = 4
)

// errGasLimit stops a guest that exceeds the gas of its budget.
var errGasLimit = errors.New("the module exceeded its gas limit for a question")

// gasFor returns the gas that corresponds to a CPU time. An hour is beyond the sandbox's own limit.
func gasFor(t time.Duration) uint64 { return uint64(min(t, time.Hour)) * gasPerNanosecond }

// pace holds the budgets of a module for some public arguments.
type pace struct {
	// Day is when they were calibrated, in days since 1970.
	Day    int64  `json:"day"`
	Encode budget `json:"encode"`
	Decode budget `json:"decode"`
	// Errors is for an error run of decode: see timing_errors.go.
	Errors budget `json:"errors,omitzero"`
	// Shared means that the runs of a series share an instance: see timing_table.go.
	Shared bool `json:"shared,omitempty"`

	// guest is the module that the budgets are for, if that is not [Brain.sandbox].
	guest *runtime.Module
}

// budget is the gas limit and the padded CPU time of one entry point.
type budget struct {
	// Guest is the time for the guest, and Around for instantiating it and cleaning up.
	Guest  time.Duration `json:"guest"`
	Around time.Duration `json:"around"`
	// Again is the time that each further run adds to a shared budget.
	Again time.Duration `json:"again"`
	// Warm replaces all of those for each run in an instance that earlier series have used, if it is
	// not 0: see [warmPool].
	Warm time.Duration `json:"warm,omitempty"`
	// Gas is the limit of one run, without _initialize. It is 0 in the files of earlier releases.
	Gas uint64 `json:"gas"`
	// GasAgain is the gas that each further run adds to a shared budget.
	GasAgain uint64 `json:"gas_again"`
}

// series describes consecutive runs of one entry point that share a budget.
type series struct {
	phase abi.Phase
	count int
	// extra counts further runs, which find the precision of the answers. Each adds its calibrated
	// time to the budget, but no room, which would multiply the time of a table. Its gas does have
	// room, so that a costly answer keeps its precision; a module that spends it may overrun.
	extra int
	// errorRuns counts the error runs that do the same.
	errorRuns int
	// other is the budget for further secret work, which runs no guest.
	other time.Duration
	// local is set for [Brain.Plain], whose runs lead to no task.
	local bool
}

// share tracks the gas of a series. Its runs follow each other on one thread.
type share struct {
	brain *Brain
	// module runs the guest. If shared is set, it has one instance, whose _initialize ran only once.
	module *runtime.Module
	shared bool
	// each is the limit of one run, and left what remains for all of them.
	each, left uint64
	// eachErrorRun replaces each for an error run, if it is not 0.
	eachErrorRun uint64
	// charged is the gas of all runs so far, _initialize included.
	charged uint64
	// restart, if not nil, replaces a shared instance that was stopped.
	restart func()
}

// paced calls runs and returns when the padded time of the series is over.
func (b *Brain) paced(ctx context.Context, p *pace, of series, runs func(*share)) {
	limit := p.Encode
	if of.phase == abi.PhaseDecode {
		limit = p.Decode
	}
	further := of.count - 1
	total := limit.Guest + limit.Around + time.Duration(further)*limit.Again
	total += time.Duration(of.extra) * max(limit.Again-againRoom, 0)
	total += time.Duration(of.errorRuns) * max(p.Errors.Again-againRoom, 0)
	guest := cmp.Or(p.guest, b.sandbox)
	s := &share{
		brain: b, module: guest, shared: p.Shared, each: limit.Gas, eachErrorRun: p.Errors.Gas,
		left: limit.Gas + uint64(further+of.extra)*limit.GasAgain +
			uint64(of.errorRuns)*p.Errors.GasAgain,
	}
	name := b.paddingName(of)
	if p.Shared && of.count == 1 { // Its level must not multiply the larger budget of a new instance.
		name += "-shared"
	}
	pool, _ := ctx.Value(warmPoolKey{}).(*warmPool)

	// With shared gas, a hostile guest could make one row fail because of the values of another.
	if pool != nil && pool.isolated || b.OnlyGarbles() {
		s.left = uint64(of.count+of.extra)*s.each + uint64(of.errorRuns)*s.eachErrorRun
		s.restart = func() {
			s.module.EndSeries(ctx)
			s.module = guest.BeginSeries()
		}
	}
	level := b.client.loadPadding(name).level()

	goruntime.LockOSThread()
	defer goruntime.UnlockOSThread()
	work := b.client.conn.Effort()
	if p.Shared {
		var warm bool
		if s.module, warm = pool.get(guest, of.phase); warm && limit.Warm > 0 {
			total = b.warmRoomFor(of) + time.Duration(of.count)*limit.Warm
		} else if limit.Warm > 0 && limit.Warm < limit.Again {
			// The first runs warm the instance, as they do in calibration.
			total -= time.Duration(max(0, of.count-tableRuns)) * (limit.Again - limit.Warm)
		}
		runs(s)
		pool.put(ctx, guest, of.phase, s.module)
	} else {
		runs(s)
	}
	total += of.other
	needed := levelFor(work.Spent(s.charged), total)
	work.UseUp(ctx, total<<max(level, needed))
	if needed <= level {
		needed = 0 // it did not show, so it must not affect later questions
	}
	b.client.advancePadding(name, needed)
}

// run calls run with a module that is stopped at the gas limit.
func (s *share) run(run func(*runtime.Module) error) error {
	return s.runWithin(s.each, run)
}

// runWithin is like run, with another limit for a single run.
func (s *share) runWithin(each uint64, run func(*runtime.Module) error) error {
	limit := min(each, s.left)
	if limit == 0 {
		return s.exceeded(each)
	}
	if s.restart != nil && s.shared && !s.module.InSeries() {
		s.restart()
	}
	// began is the gas at the first check, when _initialize is over.
	began := uint64(math.MaxUint64)
	return run(s.module.Supervised(func(gas uint64) (uint64, error) {
		began = min(began, gas)
		if gas-began >= limit {
			return 0, s.exceeded(each)
		}
		return limit - (gas - began), nil
	}).Observed(func(r runtime.Report) {
		used := r.Gas - min(began, r.Gas)
		if s.charged += used; !s.shared || s.charged == used {
			s.charged += r.Gas - used
		}
		s.left -= min(limit, used)
	}))
}

// exceeded returns the error of a run that lacks gas.
func (s *share) exceeded(each uint64) error {
	now := time.Duration(each / gasPerNanosecond).Round(time.Microsecond)
	if s.left < each {
		return fmt.Errorf("%w, which the requests of one task share; ask this request alone, or set "+
			"--guest-time to at least %v", errGasLimit, now)
	}
	return fmt.Errorf("%w, which restricts what its running time can reveal; if you trust it to need "+
		"more, set --guest-time above %v", errGasLimit, now)
}

// paceOf returns the budgets for public arguments.
func (b *Brain) paceOf(ctx context.Context, args abi.Args) (*pace, error) {
	p, err := b.dailyPace(b.paceName(args)+".pace", func() (*pace, error) {
		p := new(pace)
		return p, b.calibrate(ctx, args, p)
	})
	if err != nil {
		return nil, err
	}
	if t := b.guestTime; t > 0 {
		for _, limit := range []*budget{&p.Encode, &p.Decode, &p.Errors} {
			limit.Guest, limit.Again = t, t+limit.Around
			limit.Gas, limit.GasAgain = gasFor(t), gasFor(t)
		}
	}
	return p, nil
}

// paceName returns the stem of the files with the budgets. It names a module that runs in place of
// the published one, because other releases may use the same store.
func (b *Brain) paceName(args abi.Args) string {
	name := b.planName(planKey{args: args.String()})
	if d := b.sandbox.Digest(); b.sealed != nil && !d.Equal(b.module) {
		name += "-" + d.Short()
	}
	return name
}

// dailyPace returns the budgets in a file of the store, or calibrates them. They are cached for a
// day, after which the machine or its load may have changed.
func (b *Brain) dailyPace(name string, calibrate func() (*pace, error)) (*pace, error) {
	today := b.client.conn.Now().Unix() / (24 * 60 * 60)
	p, err := b.cachedPace(name)
	if err == nil && p.Day == today && p.Encode.Gas != 0 {
		return p, nil
	}
	if p, err = calibrate(); err != nil {
		return nil, err
	}
	p.Day = today
	text, err := json.Marshal(p)
	if err != nil {
		return nil, fmt.Errorf("cache the module's budgets: %w", err)
	}
	digest := abi.SumDigest(text)
	return p, b.client.conn.Store.Write(name, append(digest[:], text...))
}

// cachedPace reads the file that dailyPace wrote: a digest, then the JSON that it covers.
func (b *Brain) cachedPace(name string) (*pace, error) {
	raw, err := b.client.conn.Store.Read(name)
	if err != nil {
		return nil, err
	}
	text := raw[min(abi.DigestBytes, len(raw)):]
	if digest := abi.SumDigest(text); !bytes.HasPrefix(raw, digest[:]) {
		return nil, ErrStore
	}
	p := new(pace)
	return p, json.Unmarshal(text, p)
}

// calibrate raises the budgets to cover runs on long synthetic requests and on results of zero. It
// ignores the module's results, but fails if a run was interrupted: the gas of such a run depends
// on the load.
func (b *Brain) calibrate(ctx context.Context, args abi.Args, p *pace) error {
	var c calibration
	decodeZeros := b.zeroDecoder(ctx, args)
	decode := func(m *runtime.Module) { c.note(decodeZeros(m)) }
	b.measure(decode, 0) // a module's first run does work that later ones skip
	p.Decode.cover(b.measure(decode, decodeRoom))
	if b.manifest.Answer.Errors != "" {
		b.calibrateErrors(ctx, args, p, c.note)
	}

	for _, text := range []func(int) string{numberedWords, commonWords} {
		req, size, err := b.syntheticRequest(args, text)
		if err != nil {
			return err
		}
		encode := func(m *runtime.Module) { c.note(m.RunEncode(ctx, args, req)) }
		p.Encode.cover(b.measure(encode, encodeRoom+requestRoom*time.Duration(size)))
	}
	return c.err(ctx)
}

// A calibration records whether one of its runs was interrupted.
type calibration struct{ interrupted error }

// note takes the results of a run.
func (c *calibration) note(_ any, err error) {
	if errors.Is(err, runtime.ErrDeadline) || errors.Is(err, runtime.ErrClosed) {
		c.interrupted = err
	}
}

func (c *calibration) err(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("calibrate the module's budgets: %w", err)
	}
	if c.interrupted != nil {
		return effort.SandboxError("calibrate the module's budgets", c.interrupted)
	}
	return nil
}

// zeroDecoder returns a function that decodes scores of zero for a synthetic request.
func (b *Brain) zeroDecoder(
	ctx context.Context, args abi.Args,
) func(*runtime.Module) (Answer, error) {
	zeros := make(scores)
	for _, o := range b.manifest.OutputsFor(args) {
		zeros[o.Name] = make([]float64, o.Length)
	}
	if in, ok := b.manifest.DecodedInput(); ok {
		zeros[in.Name] = make([]float64, in.Length)
	}
	req, _, _ := b.syntheticRequest(args, numberedWords) // Calibration reports its error.
	return func(m *runtime.Module) (Answer, error) {
		return m.WithRequest(req).RunDecode(ctx, args, zeros)
	}
}

// syntheticRequest returns a long request and its size in bytes.
func (b *Brain) syntheticRequest(
	args abi.Args, text func(bytes int) string,
) (*hostcall.Request, int, error) {
	if b.language != nil {
		req, size := language.LongMessage(b.manifest, text)
		return req, size, nil
	}
	doc, err := longRequest(b.manifest, b.texts, args, text)
	if err != nil {
		return nil, 0, fmt.Errorf("generate a synthetic request: %w", err)
	}
	req, err := b.requestForm().schema.Parse(doc)
	if err != nil {
		return nil, 0, fmt.Errorf("%w: generate a synthetic request: %w", ErrRefused, err)
	}
	return req, len(doc), nil
}

// cover raises each part of the budget to that of another.
func (l *budget) cover(other budget) {
	l.Guest, l.Around = max(l.Guest, other.Guest), max(l.Around, other.Around)
	l.Again, l.Warm = max(l.Again, other.Again), max(l.Warm, other.Warm)
	l.Gas, l.GasAgain = max(l.Gas, other.Gas), max(l.GasAgain, other.GasAgain)
}

// measure returns the budget for run, with room added. A single run is measured in a new instance,
// as after a failed run; a further run is measured in a reused instance.
func (b *Brain) measure(run func(*runtime.Module), room time.Duration) budget {
	goruntime.LockOSThread()
	defer goruntime.UnlockOSThread()
	initGas := uint64(0)
	run(b.sandbox.Supervised(func(gas uint64) (uint64, error) {
		initGas = gas
		return 0, errGasLimit // discards the instance
	}))
	work, began, ended := b.client.conn.Effort(), time.Duration(0), time.Duration(0)
	run(b.sandbox.Supervised(func(gas uint64) (uint64, error) {
		if began == 0 {
			began = work.Spent(gas)
		}
		return math.MaxUint64, nil
	}).Observed(func(r runtime.Report) { ended = work.Spent(r.Gas) }))
	again, gas := b.client.conn.Effort(), uint64(0)
	run(b.sandbox.Observed(func(r runtime.Report) { gas = r.Gas }))
	guestGas := gasFactor * (gas - min(gas, initGas))
	return budget{
		Guest: 2*(ended-began) + room, Around: began*3/2 + endingRoom,
		Again: 2*again.Spent(gas) + againRoom,
		Gas:   guestGas + gasFor(room), GasAgain: guestGas + gasFor(againRoom),
	}
}
