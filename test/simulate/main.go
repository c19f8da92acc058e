// Command simulate plays clusters of nodes through faults, each decided by a seed, and says
// whether any of them lost, doubled or mixed up something. `make sim` calls it.
//
// A seed always gives the same run, on every machine: -story tells it, line by line.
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
	flags.IntVar(&c.seeds, "seeds", 20, "how many seeds")
	flags.Uint64Var(&c.start, "start", 1, "the first seed")
	flags.IntVar(&c.seconds, "seconds", secondsDefault, "virtual seconds with faults")
	flags.StringVar(&c.bug, "bug", "",
		"plant a mistake: no-fsync, no-fence or no-dedupe")
	story := flags.Bool("story", false, "tell what happens with the first seed, and run no other")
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
