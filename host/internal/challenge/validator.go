package challenge

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// AnswerTimeout is how long a miner may take. It is long, because a first challenge may meet
	// a slow miner, or one whose node is busy.
	AnswerTimeout = 2 * time.Minute
	// restPause is how long a validator rests between two rounds while its node has something
	// better to do: rounds take a tenth of that.
	restPause = time.Second
)

// ValidatorConfig configures a [Validator]. All fields are required.
type ValidatorConfig struct {
	// Self is this node. While the log does not have it as a validator, nothing happens.
	Self   abi.Address
	Log    Log
	Solver *Solver
	// Interval is the least time between two challenges of this validator; the mean is half
	// as much again.
	Interval time.Duration
	// Busy reports whether this node has something better to do than to compute answers. It is
	// called before every round.
	Busy func() bool
	Now  func() time.Time
	// Random is the source of ids, seeds, salts, and the choice of miner and time. It must be
	// unpredictable.
	Random io.Reader
	Logger *slog.Logger
}

// Validator measures miners, one at a time. Run it once; Wake is safe for concurrent use.
type Validator struct {
	cfg   ValidatorConfig
	woken chan struct{}
	// asked holds when this validator challenged a miner last, in milliseconds. A miner that
	// does not answer would else be the one to be measured next for ever.
	asked map[abi.Address]int64
}

// NewValidator returns a validator that does nothing until [Validator.Run].
func NewValidator(cfg ValidatorConfig) *Validator {
	return &Validator{
		cfg: cfg, woken: make(chan struct{}, 1), asked: make(map[abi.Address]int64),
	}
}

// Wake makes the validator look for the answer that it waits for. Call it when a challenge
// changed in the log; without, the answer is found within seconds.
func (v *Validator) Wake() { wake(v.woken) }

// Run measures miners until ctx ends. A pending challenge is then lost, because only this validator
// knows its salt; the log drops it when it expires.
func (v *Validator) Run(ctx context.Context) {
	for {
		// The moment is random, so that a miner cannot borrow something fast for it.
		extra, err := v.below(uint64(v.cfg.Interval))
		if retry.Sleep(ctx, v.cfg.Interval+time.Duration(extra)) != nil {
			return
		}
		if err == nil {
			err = v.next(ctx)
		}
		if err != nil && ctx.Err() == nil {
			v.cfg.Logger.WarnContext(ctx, "measuring a miner failed", "error", err)
		}
	}
}

// next measures one miner, if there is one to measure.
func (v *Validator) next(ctx context.Context) error {
	var pool []state.Node
	err := v.cfg.Log.Read(ctx, func(view *state.View) error {
		if self, ok := view.Node(v.cfg.Self); ok && self.Validator {
			pool = v.due(candidates(view, v.cfg.Self))
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("list miners: %w", err)
	}
	if len(pool) == 0 {
		return nil
	}
	i, err := v.below(uint64(len(pool)))
	if err != nil {
		return err
	}
	miner := pool[i]
	v.asked[miner.Address] = v.cfg.Now().UnixMilli()
	if err := v.measure(ctx, &miner); err != nil {
		return fmt.Errorf("measure %s: %w", miner.Address, err)
	}
	return nil
}

// candidates lists the miners that a node may challenge now: not itself, nobody that the leader
// does not hear of, and nobody that is being measured, since two challenges at once would both
// find it slow.
func candidates(view *state.View, self abi.Address) []state.Node {
	return slices.DeleteFunc(view.Nodes(), func(n state.Node) bool {
		return !n.Miner || n.Released || n.Address == self ||
			slices.ContainsFunc(view.Challenges(n.Address), func(c state.Challenge) bool {
				return c.Miner == n.Address
			})
	})
}

// due returns the miners to choose from: those that nobody measured and this validator did not
// ask, else the half whose turn was longest ago. A single one could be predicted.
func (v *Validator) due(list []state.Node) []state.Node {
	last := make(map[abi.Address]int64, len(list))
	for i := range list {
		miner := list[i].Address
		last[miner] = max(list[i].SpeedMS, v.asked[miner])
	}
	for miner := range v.asked {
		if _, ok := last[miner]; !ok {
			delete(v.asked, miner) // it left, or is asked by somebody else
		}
	}
	slices.SortStableFunc(list, func(a, b state.Node) int {
		return cmp.Compare(last[a.Address], last[b.Address])
	})
	fresh := slices.IndexFunc(list, func(n state.Node) bool { return last[n.Address] > 0 })
	switch {
	case fresh < 0:
		return list
	case fresh > 0:
		return list[:fresh]
	default:
		return list[:(len(list)+1)/2]
	}
}

// measure computes the answer, issues the challenge, waits and settles it.
func (v *Validator) measure(ctx context.Context, miner *state.Node) error {
	spec := Spec{Rounds: Rounds(miner.SpeedMilli)}
	var name id
	var blind salt
	for _, b := range [][]byte{name[:], spec.Seed[:], blind[:]} {
		if err := v.draw(b); err != nil {
			return err
		}
	}
	var err error
	if spec.Plan, err = v.cfg.Solver.Prepare(ctx); err != nil {
		return err
	}
	want, err := v.cfg.Solver.Solve(ctx, spec, v.rest)
	if err != nil {
		return err
	}
	if err := v.issue(ctx, miner.Address, name, spec, commit(blind, want)); err != nil {
		return fmt.Errorf("issue a challenge: %w", err)
	}
	got, err := v.await(ctx, name)
	if err != nil {
		return err
	}
	// A wrong answer is settled, too: opened, the commitment shows everybody who was wrong.
	err = v.cfg.Log.SettleChallenge(ctx, &raftlogv1.SettleChallenge{
		Id: name[:], Validator: v.cfg.Self[:], Salt: blind[:], Answer: want[:],
	})
	if err != nil {
		return fmt.Errorf("settle a challenge: %w", err)
	}
	if got != want {
		return fmt.Errorf("%w: %s instead of %s", ErrWrong, got.Short(), want.Short())
	}
	v.cfg.Logger.InfoContext(ctx, "measured a miner", "miner", miner.Address, "rounds",
		spec.Rounds)
	return nil
}

func (v *Validator) issue(
	ctx context.Context, miner abi.Address, name id, spec Spec, commitment abi.Digest,
) error {
	nowMS := v.cfg.Now().UnixMilli()
	err := v.cfg.Log.Read(ctx, func(view *state.View) error {
		nowMS = max(nowMS, view.NowMS()) // log time never runs backwards; a clock may
		return nil
	})
	if err != nil {
		return err
	}
	return v.cfg.Log.IssueChallenge(ctx, &raftlogv1.IssueChallenge{
		Id: name[:], Validator: v.cfg.Self[:], Miner: miner[:], PlanDigest: spec.Plan[:],
		Seed: spec.Seed[:], Rounds: spec.Rounds, Commitment: commitment[:],
		DeadlineMs: nowMS + AnswerTimeout.Milliseconds(),
	})
}

// rest gives way to the node's other work. The Go scheduler knows no priorities, and a thread
// that the kernel holds back would hold back the collector with it; so the validator sleeps.
func (v *Validator) rest(ctx context.Context) error {
	if !v.cfg.Busy() {
		return nil
	}
	return retry.Sleep(ctx, restPause)
}

// await returns the miner's answer when it is in the log.
func (v *Validator) await(ctx context.Context, name id) (abi.Digest, error) {
	limited, stop := context.WithTimeout(ctx, AnswerTimeout+lookInterval)
	defer stop()
	tick := time.NewTicker(lookInterval)
	defer tick.Stop()
	for {
		var answer abi.Digest
		open := false
		// A log that cannot be read now can be read later.
		err := v.cfg.Log.Read(limited, func(view *state.View) error {
			for _, c := range view.Challenges(v.cfg.Self) {
				if c.ID == name {
					answer, open = c.Answer, true
				}
			}
			return nil
		})
		if !answer.IsZero() {
			return answer, nil
		}
		if err == nil && !open {
			return answer, ErrLate
		}
		select {
		case <-limited.Done():
			if ctx.Err() != nil {
				return answer, ctx.Err()
			}
			return answer, ErrLate
		case <-v.woken:
		case <-tick.C:
		}
	}
}

// below returns a random number below n. n is so far below 2^64 that no value is visibly more
// likely than another.
func (v *Validator) below(n uint64) (uint64, error) {
	var b [8]byte
	if err := v.draw(b[:]); err != nil {
		return 0, err
	}
	return binary.LittleEndian.Uint64(b[:]) % max(n, 1), nil
}

func (v *Validator) draw(b []byte) error {
	if _, err := io.ReadFull(v.cfg.Random, b); err != nil {
		return fmt.Errorf("read random bytes: %w", err)
	}
	return nil
}
