// Command simulate runs deterministic simulations of clusters under injected faults, and reports
// whether any run lost, duplicated or reordered data. `make sim` runs it.
//
// A seed produces the same run on every machine; -story prints its event trace.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// errFailed says that the failures were told already.
var errFailed = errors.New("a run failed")

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := command(ctx, os.Args[1:], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "simulate: %v\n", err)
		os.Exit(1)
	}
}

func command(ctx context.Context, args []string, out io.Writer) error {
	c := campaign{out: out, now: time.Now}
	flags := flag.NewFlagSet("simulate", flag.ContinueOnError)
	flags.IntVar(&c.seeds, "seeds", 20, "number of seeds to run")
	flags.Uint64Var(&c.start, "start", 1, "the first seed")
	flags.IntVar(&c.seconds, "seconds", secondsDefault, "virtual seconds with faults")
	flags.StringVar(&c.bug, "bug", "",
		"inject a bug: no-fsync, no-fence, no-dedupe, no-survey, no-excuse or wall-clock")
	story := flags.Bool("story", false, "run only the first seed and print its event trace")
	if err := flags.Parse(args); err != nil {
		return fmt.Errorf("read flags: %w", err)
	}
	e, err := newEngine(ctx, ".")
	if err != nil {
		return err
	}
	if *story {
		r, err := e.run(ctx, c.start, c.seconds, c.bug, out)
		if err == nil && r.Failure != "" {
			err = fmt.Errorf("seed %d: %s", r.Seed, r.Failure)
		}
		return err
	}
	sum, err := c.run(ctx, e)
	if err != nil {
		return err
	}
	if err := sum.write(out); err != nil {
		return err
	}
	if len(sum.failed)+len(sum.idle()) > 0 {
		return errFailed
	}
	return nil
}
