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
// contributes the budget of a single run and each further one a smaller amount. A run can use its
// own gas and what earlier ones have left, but never that of later ones. In a [Session] each run
// has the gas of a single run instead, because the requests may be those of different callers.

const (
	// encodeRoom and decodeRoom are added to twice the calibrated time, and requestRoom is added to
	// encodeRoom for each byte that a request can have: a module may do more work for a text that
	// has the form that it expects.
	encodeRoom, decodeRoom = 5 * time.Millisecond, 3 * time.Millisecond
	requestRoom            = 100 * time.Nanosecond
	// againRoom is the same for each further run of a shared budget.
	againRoom = time.Millisecond
	// After roomyRuns, tableRoom replaces againRoom: the spare time of many runs adds up.
	roomyRuns = 8
	// endingRoom covers the cleanup after a guest is stopped.
	endingRoom = time.Millisecond
	// gasFactor multiplies the calibrated gas. It is far above the factor for time, because too
	// little gas refuses a valid request, while too little time only lengthens the padding.
	gasFactor = 16
	// gasPerNanosecond converts room and [OpenOptions.GuestTime] to gas. It is a constant, about the
	// speed of simple code on a fast CPU.
	gasPerNanosecond = 4
	// restoredBytesPerGas converts the restoring of a memory to gas, for clocks that count only that.
	restoredBytesPerGas = 8
	// Further runs are measured againRuns times, or until they have used againGas.
	againRuns, againGas = 16, 1 << 24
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
	// Prepared means that the budgets leave out _initialize, whose result the sandbox keeps.
	Prepared bool `json:"prepared,omitempty"`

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
	// Warm, if it is not 0, replaces Again in a long series. It replaces all of those in an instance
	// that earlier series have used: see [warmPool].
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
	// ordinary and errorRun have the gas of the two kinds of runs.
	ordinary, errorRun allowance
	// left is the gas that the runs so far have left.
	left uint64
	// charged is the work of all runs so far, as gas.
	charged uint64
	// restart, if not nil, replaces a shared instance that was stopped.
	restart func()
}

// An allowance is the gas of one kind of run. Each adds own to the gas of its series, and then
// takes at most most.
type allowance struct{ own, most uint64 }

// unlimitedShare returns a share with only the sandbox's own limits.
func (b *Brain) unlimitedShare(module *runtime.Module) *share {
	all := allowance{most: math.MaxInt64}
	return &share{brain: b, module: module, ordinary: all, errorRun: all, left: math.MaxInt64}
}

// newShare returns the gas of a series. If the runs are isolated, each can take its most.
func (b *Brain) newShare(p *pace, limit budget, isolated bool) *share {
	errorRun := cmp.Or(p.Errors, limit)
	s := &share{
		brain: b, module: cmp.Or(p.guest, b.sandbox), shared: p.Shared,
		ordinary: allowance{limit.GasAgain, limit.Gas},
		errorRun: allowance{errorRun.GasAgain, errorRun.Gas},
		left:     limit.Gas - min(limit.Gas, limit.GasAgain),
	}

	if isolated {
		s.ordinary.own, s.errorRun.own = s.ordinary.most, s.errorRun.most
	}
	return s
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
	name := b.paddingName(of)
	if p.Shared && of.count == 1 { // Its level must not multiply the larger budget of a new instance.
		name += "-shared"
	}
	pool, _ := ctx.Value(warmPoolKey{}).(*warmPool)

	// With shared gas, a hostile guest could make one row fail because of the values of another.
	s := b.newShare(p, limit, pool != nil && pool.isolated || b.OnlyGarbles())
	guest := s.module
	s.restart = func() {
		s.module.EndSeries(ctx)
		s.module = guest.BeginSeries()
		s.left += limit.Gas // A first run does more work.
	}

	// _initialize sees no request, so its time need not be padded.
	if p.Prepared {
		guest.Prepare(ctx)
	}
	level := b.client.loadPadding(name).level()

	goruntime.LockOSThread()
	defer goruntime.UnlockOSThread()
	work := b.client.conn.Effort()
	if p.Shared {
		var warm bool
		if s.module, warm = pool.get(guest, of.phase); warm && limit.Warm > 0 {
			total = b.warmRoomFor(of) + time.Duration(of.count)*limit.Warm
		} else {
			// The first runs warm the instance, as they do in calibration.
			total -= limit.savedAfter(tableRuns, of.count)
		}
		runs(s)
		pool.put(ctx, guest, of.phase, s.module)
	} else {
		total -= limit.savedAfter(roomyRuns, of.count)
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

// savedAfter returns how much shorter a series is if Warm replaces Again after its first runs.
func (l *budget) savedAfter(first, runs int) time.Duration {
	if l.Warm == 0 {
		return 0
	}
	return time.Duration(max(0, runs-first)) * max(0, l.Again-l.Warm)
}

// run calls run with a module that is stopped at the gas limit.
func (s *share) run(run func(*runtime.Module) error) error {
	return s.runWithin(s.ordinary, run)
}

// runWithin is like run, with another allowance.
func (s *share) runWithin(gas allowance, run func(*runtime.Module) error) error {
	if s.restart != nil && s.shared && !s.module.InSeries() {
		s.restart()
	}

	s.left += gas.own
	limit := min(gas.most, s.left)

	// began is the gas at the first check, when _initialize is over.
	began := uint64(math.MaxUint64)
	return run(s.module.Supervised(func(used uint64) (uint64, error) {
		began = min(began, used)
		if used-began >= limit {
			return 0, s.exceeded(gas.most)
		}
		return limit - (used - began), nil
	}).Observed(func(r runtime.Report) {
		initGas := min(began, r.Gas)
		s.charged += workOf(r, initGas, s.shared && s.charged > 0)
		s.left -= min(limit, r.Gas-initGas)
	}))
}

// workOf returns the work of a run as gas. The gas of _initialize counts only if that has run. A
// restore takes its place, unless the run continues in the instance of another.
func workOf(r runtime.Report, initGas uint64, continues bool) uint64 {
	switch {
	case r.Initialized:
		return r.Gas
	case continues:
		return r.Gas - initGas
	default:
		return r.Gas - initGas + min(initGas, uint64(r.MemoryBytes)/restoredBytesPerGas)
	}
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
	// Earlier releases may use the same store, and need larger budgets.
	p, err := b.dailyPace(b.paceName(args)+"-2.pace", func() (*pace, error) {
		p := new(pace)
		return p, b.calibrate(ctx, args, p)
	})
	if err != nil {
		return nil, err
	}
	if t := b.guestTime; t > 0 {
		for _, limit := range []*budget{&p.Encode, &p.Decode, &p.Errors} {
			limit.Guest, limit.Again, limit.Warm = t, t+limit.Around, 0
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

// calibrate raises the budgets to cover runs on long synthetic requests and on synthetic results.
// It ignores the module's answers, but fails if a run was interrupted: the gas of such a run
// depends on the load.
func (b *Brain) calibrate(ctx context.Context, args abi.Args, p *pace) error {
	var c calibration
	decodeZeros := b.zeroDecoder(ctx, args)
	decode := func(m *runtime.Module) { c.note(decodeZeros(m)) }
	decode(b.sandbox) // a module's first run does work that later ones skip
	decode(b.sandbox.Observed(func(r runtime.Report) { p.Prepared = !r.Initialized }))
	p.Decode.cover(b.measure(decode, decodeRoom))

	// Zeros may take a shortcut, for which the later runs of a table have no room.
	req, _, _ := b.syntheticRequest(args, numberedWords) // Its error is reported below.
	values := b.syntheticValues(args)
	p.Decode.cover(b.measure(func(m *runtime.Module) {
		c.note(m.WithRequest(req).RunDecode(ctx, args, values))
	}, decodeRoom))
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

	// Like the runs of a series, these do not yield, which would cost as much as a short run.
	supervised := b.sandbox.Supervised(func(uint64) (uint64, error) { return math.MaxUint64, nil })

	var gas, worked uint64
	again, runs := b.client.conn.Effort(), time.Duration(0)
	for ; runs < againRuns && worked < againGas; runs++ {
		run(supervised.Observed(func(r runtime.Report) {
			gas = r.Gas
			worked += workOf(r, min(gas, initGas), false)
		}))
	}

	each := 2 * again.Spent(worked) / runs
	guestGas := gasFactor * (gas - min(gas, initGas))
	return budget{
		Guest: 2*(ended-began) + room, Around: began*3/2 + endingRoom,
		Again: each + againRoom, Warm: each + tableRoom,
		Gas: guestGas + gasFor(room), GasAgain: guestGas + gasFor(againRoom),
	}
}
