package node

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/devnode/watch"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/host"
)

// requestShownMax is the length of the longest request that a suggested command includes.
const requestShownMax = 200

// watchBrain installs each version of the watched directory, until the command or the node ends.
func watchBrain(
	env *cli.Env, c *cobra.Command, n *host.Node, r devReport, scratch string,
) (err error) {
	ctx, stop := context.WithCancel(c.Context())
	defer stop()

	home, err := env.HomeDir()
	if err != nil {
		return err
	}

	own := *env
	own.Node = nodeURL(n)
	own.Quiet = true // Its progress would run into the reports.
	user, err := own.Open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, user.Shutdown(c.Context())) }()

	watcher, err := watch.New(watch.Config{
		Dir: r.watched, Scratch: scratch, Skip: ownFiles(env, home, r.dataDir, scratch),
		Client: user.Client, Home: home, Compiler: cli.CompilerCommand(), Now: time.Now,
	})
	if err != nil {
		return err
	}

	stopped := make(chan error, 1)
	go func() {
		stopped <- waitNode(ctx, n)
		stop()
	}()

	err = watcher.Run(ctx, func(report *watch.Report) error {
		return printAttempt(env, c, own.Node, report)
	})
	stop()
	return errors.Join(err, <-stopped)
}

// ownFiles returns the directories and redirected streams that dev writes to. Any of them can lie
// in the watched directory.
func ownFiles(env *cli.Env, dirs ...string) (files []fs.FileInfo) {
	for _, dir := range dirs {
		if info, err := os.Stat(dir); err == nil {
			files = append(files, info)
		}
	}

	for _, stream := range []any{env.Out, env.Err} {
		if file, ok := stream.(*os.File); ok {
			if info, err := file.Stat(); err == nil {
				files = append(files, info)
			}
		}
	}
	return files
}

func printAttempt(env *cli.Env, c *cobra.Command, url string, r *watch.Report) error {
	if env.JSON {
		return printJSONLine(env, r)
	}

	text := "\n" + r.Text()
	if r.Live && r.Previous == nil {
		try := "brains " + display.ShellQuote(r.Name)
		if r.Request != "" && len(r.Request) <= requestShownMax {
			try = "ask " + display.ShellQuote(r.Name) + " " + display.ShellQuote(display.Plain(r.Request))
		}
		text += tryText(env, c, url, try)
	}
	return env.Printf("%s", text)
}
