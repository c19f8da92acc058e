package pool

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/pool/membership"
	"github.com/cerberus-host/cerberus/cmd/internal/pool/worker"
	"github.com/cerberus-host/cerberus/cmd/internal/setups"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/bytesize"
	"github.com/cerberus-host/cerberus/internal/sysinfo"
)

const workerLong = `A worker needs no open port, and keeps only a cache. It learns the cluster's
other voters from those in --node, and moves to them when its own fails.

With --pool, it works for a pool that an admin has admitted. With --brain and
--bond, it creates a bonded pool from your account's units: a wrong result then
costs a part of the bond, and an unfinished task freezes one for up to two days.
"cerberus pool remove" returns the bond. See docs/operate/workers.md.`

// workerSlotsMax is the limit of --slots.
const workerSlotsMax = 256

// workerFlags are the flags of `mine` and `validate`.
type workerFlags struct {
	worker.Config

	role, pool, brain, bond, setupDir string
}

// NewMine returns the command "cerberus mine".
func NewMine(env *cli.Env) *cobra.Command {
	return newWorker(env, "mine", "Run and prove a cluster's tasks on this machine", roleMiner)
}

// NewValidate returns the command "cerberus validate".
func NewValidate(env *cli.Env) *cobra.Command {
	return newWorker(env, "validate", "Check a cluster's results on this machine", roleValidator)
}

func newWorker(env *cli.Env, verb, short, role string) *cobra.Command {
	f := &workerFlags{role: role}
	c := &cobra.Command{
		Use: verb, Short: short, Long: workerLong, Args: cobra.NoArgs,
		Example: fmt.Sprintf("  cerberus %s --pool lab.key --node https://host1:7411\n"+
			"  cerberus %[1]s --brain 17 --bond 500", verb),
		PreRunE: func(*cobra.Command, []string) error { return f.check() },
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			return work(ctx, env, conn, f)
		}),
	}

	flags := c.Flags()
	flags.StringVar(&f.pool, "pool", "", "`file` with the pool's key")
	flags.StringVar(&f.brain, "brain", "", "`number` or name of the Brain that a bonded pool works for")
	flags.StringVar(&f.bond, "bond", "", "least `units` to bond; a larger bond gets more work")
	flags.IntVar(&f.Slots, "slots", 0, "tasks at once (default: one for two cores)")
	flags.Var((*bytesize.Value)(&f.MemoryBytes), "memory-bytes",
		"memory limit (default: half of the available memory)")
	flags.StringVar(&f.Engine, "engine", config.EngineAuto, "auto, native, cuda or lattigo")
	flags.StringVar(&f.CacheDir, "cache-dir", "", "`directory` for key sets (default: in --home)")
	flags.StringVar(&f.setupDir, "setup-dir", "", "`directory` of the setup (default: download it)")
	flags.DurationVar(&f.StopTimeout, "stop-timeout", 10*time.Minute,
		"time to finish tasks after SIGTERM, SIGHUP or Ctrl-C")
	env.AddWait(c)
	return c
}

// check validates the flags and fills in their defaults.
func (f *workerFlags) check() (err error) {
	engines := []string{
		config.EngineAuto, config.EngineNative, config.EngineCUDA, config.EngineReference,
	}
	switch {
	case f.brain == "" && (f.pool == "" || f.bond != ""):
		return usage.Errorf(
			"pass --pool FILE for an existing pool, or --brain N --bond UNITS for a new one")
	case f.Slots < 0 || f.Slots > workerSlotsMax:
		return usage.Errorf("--slots must be from 1 to %d", workerSlotsMax)
	case !slices.Contains(engines, f.Engine):
		return usage.Errorf("invalid --engine %.20q: choose auto, native, cuda or lattigo", f.Engine)
	case f.bond != "":
		f.bond, err = cli.ParseAmount(f.bond)
		if err != nil {
			return fmt.Errorf("--bond: %w", err)
		}
	}

	f.Slots = cmp.Or(f.Slots, min(workerSlotsMax, max(1, runtime.GOMAXPROCS(0)/2)))
	f.MemoryBytes = cmp.Or(f.MemoryBytes, sysinfo.FreeMemory(os.DirFS("/"), 4<<30)/2)
	f.Setup, err = setups.Load(f.setupDir)
	return err
}

// work runs a worker until it is stopped.
func work(ctx context.Context, env *cli.Env, conn *cli.Conn, f *workerFlags) (err error) {
	ctx, stop := cli.WithHangup(ctx)
	defer stop()

	signal.Ignore(syscall.SIGPIPE) // the reader of the log may be gone before the last task
	conn.Progress.Done()

	cfg := f.Config
	cfg.Log = newLog(env)
	cfg.Key, err = joinPool(ctx, env, conn, f)
	if err != nil {
		return err
	}

	pool, err := conn.WithIdentity(cfg.Key)
	if err != nil {
		return err
	}
	defer pool.Close()

	status, err := pool.Connect(ctx, false)
	if err != nil {
		return err
	}

	cfg.Node = admin.New(pool).WorkerService()
	cfg.Cluster = hex.EncodeToString(status.GetClusterId())
	cfg.LearnVoters = pool.LearnVoters
	cfg.Validator = f.role == roleValidator
	cfg.Sandbox = conn.Sandbox
	cfg.Release = env.Version
	cfg.CacheDir = cmp.Or(cfg.CacheDir, filepath.Join(env.Home, "cache"))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(cfg.MemoryBytes))

	return worker.Run(ctx, cfg)
}

// newLog returns a worker's log, which is its only output.
func newLog(env *cli.Env) *slog.Logger {
	options := &slog.HandlerOptions{}
	if env.Quiet {
		options.Level = slog.LevelWarn
	}

	if env.JSON {
		return slog.New(slog.NewJSONHandler(env.Out, options))
	}
	return slog.New(slog.NewTextHandler(env.Out, options))
}

// joinPool returns the pool's key. With --bond it creates a bonded pool, or raises its bond.
func joinPool(
	ctx context.Context, env *cli.Env, conn *cli.Conn, f *workerFlags,
) (*identity.Key, error) {
	var id abi.BrainID
	if f.brain != "" {
		var err error
		if id, err = conn.FindBrain(ctx, f.brain); err != nil {
			return nil, err
		}
	}

	path := cmp.Or(f.pool, filepath.Join(env.Home, fmt.Sprintf("pool-%s-%d.key", f.role, id)))
	joined, err := membership.Join(ctx, conn.Client, membership.JoinOptions{
		KeyFile: path, Validator: f.role == roleValidator, Brain: id, BrainRef: f.brain, Bond: f.bond,
	})
	if err != nil {
		return nil, err
	}

	return joined.Key, env.NoticeLine(bondNotice(joined, display.ShellQuote(path)))
}

// bondNotice says what became of --bond. It is empty without that flag.
func bondNotice(j *membership.Joined, keyFile string) string {
	switch j.Bond {
	case membership.BondAsAsked:
		return fmt.Sprintf("%s units are bonded; `cerberus pool remove %s` returns them",
			j.Asked, keyFile)
	case membership.BondLarger:
		return fmt.Sprintf("leaving the bond at %s units, above --bond; `cerberus pool bond %s %s` "+
			"lowers it, with the same --home", j.Had, keyFile, j.Asked)
	case membership.BondRefused:
		return fmt.Sprintf("leaving the bond at %s units: %s", j.Had, j.Refusal)
	case membership.BondForfeited:
		return "ignoring --bond, because the pool has forfeited units: check this machine, then run " +
			"`cerberus pool bond`"
	default:
		return ""
	}
}
