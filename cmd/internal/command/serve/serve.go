package serve

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/apikeys"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/loopback"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/score"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/tlsfiles"
)

const serveLong = `Serve scores the rows that your programs send over HTTP, gRPC or MLflow's
protocol. Run it on your side: it holds your keys, and sends only ciphertexts.

It keeps to each model's version and price, and spends at most --budget. Callers
need a key from --api-keys or ` + apikeys.Variable + `; without either, one is printed.
See docs/score/http.md.

A sealed model's result cannot expose the rows of other calls: rows are garbled
if the model allows that, and otherwise each call has its own key. A model whose
keys are too large for that needs --confidential-results.

A path with a slash names an offer from "cerberus seal sell", which has the nodes,
the author and the version. You still set --max-price and --budget.`

// servedMax is the number of Brains that a gateway keeps open.
const servedMax = 16

// scoreFlags are the flags of `cerberus serve`.
type scoreFlags struct {
	cli.GatewayFlags

	listen, monitor, cert, key string
	apiKeys, record            string
	noFailover, confidential   bool
	together                   bool
	budgetPeriod               time.Duration
	replies                    repliesFlags
	config                     score.Config
	// offer is nil unless the argument is one.
	offer *cli.Offer
}

// New returns "cerberus serve".
func New(env *cli.Env) *cobra.Command {
	f := new(scoreFlags)
	c := &cobra.Command{
		Use:   "serve (NAME... | ./OFFER)",
		Short: "Score rows for programs over HTTP, gRPC and MLflow's protocol",
		Long:  serveLong,
		Example: "  cerberus serve sentiment\n  cerberus serve risk --budget 100 --max-price 0.01\n" +
			"  cerberus serve ./risk.offer --budget 100 --max-price 0.01",
		Args: cobra.RangeArgs(1, servedMax),
		RunE: func(c *cobra.Command, names []string) error {
			if c.Flags().Changed("record") && f.record == "" {
				return usage.Errorf("--record needs a directory")
			}

			f.config.Names = names
			if err := f.readOffer(env, c); err != nil {
				return err
			}
			return runServe(c.Context(), env, f)
		},
	}

	f.Add(env, c)
	f.replies.add(c)
	env.AddWait(c)
	flags := c.Flags()
	flags.Lookup("max-price").Usage = "price limit per row (default: allowance, or the known price)"
	flags.Lookup("budget").Usage = "units that this process may spend, or unlimited (default 0)"
	flags.DurationVar(&f.budgetPeriod, "budget-period", 0,
		"renew --budget at this interval, such as 24h")
	flags.DurationVar(&f.config.QueueTimeout, "queue-timeout", 0,
		"refuse a short call that waits this long for its turn, such as 2s")
	flags.BoolVar(&f.noFailover, "no-failover", false,
		"wait for a failed member instead of paying another")
	flags.BoolVar(&f.config.KeepTrying, "keep-trying", false,
		"stay unready instead of exiting if a model cannot be opened")
	flags.BoolVar(&f.Open.OneNode, "one-node", false, "accept one node's signature for a sealed Brain")
	flags.Lookup("garbled").Usage = "always, never, or auto to let a new version withdraw garbled rows"
	flags.BoolVar(&f.confidential, "confidential-results", false,
		"no result reaches the vendor or the public, so calls may share keys")
	f.Open.Ephemeral = true
	flags.BoolVar(&f.Open.Shareable, "proofs", false,
		"let callers fetch a public Brain's proofs")
	flags.BoolVar(&f.together, "together", false,
		"fill a free Brain's tasks, even if that more than doubles the error")
	flags.StringVar(&f.record, "record", "",
		"keep each row and its signed answer in this `directory`, for audits")
	flags.Var(cli.AuthorFlag{Address: &f.Open.Author}, "author",
		"serve only Brains that this address has sealed")
	flags.StringVar(&f.listen, "listen", "127.0.0.1:7490", "address; all but loopback need --tls-cert")
	flags.StringVar(&f.cert, "tls-cert", "", "PEM file with the certificate for --listen")
	flags.StringVar(&f.key, "tls-key", "", "PEM file with the private key of --tls-cert")
	flags.StringVar(&f.apiKeys, "api-keys", "",
		"`file` with one API key on each line, reloaded when it changes")
	flags.StringVar(&f.monitor, "metrics-listen", "", "address for /metrics and probes without a key")
	flags.StringVar(&f.config.Predictions, "predictions", score.Label,
		"a classifier's MLflow reply: label, probabilities or positive")
	flags.StringToStringVar(&f.config.Rows.Columns, "column", nil,
		"read an input from another column, as `FIELD=COLUMN`")
	flags.StringSliceVar(&f.config.Rows.Ignore, "ignore", nil, "columns to withhold from the model")
	return c
}

func runServe(ctx context.Context, env *cli.Env, f *scoreFlags) (err error) {
	c := &f.config
	c.Log = newLog(env)
	c.Now = time.Now

	if err := f.openRecord(); err != nil {
		return err
	}

	closeStore, err := f.replies.open(&c.Replies)
	if err != nil {
		return err
	}
	defer closeStore()

	var at scoreEndpoint
	c.Keys, err = f.openAPIKeys(&at)
	if err != nil {
		return err
	}

	l, err := f.openListener(ctx, &at)
	if err != nil {
		return err
	}
	defer func() { _ = l.Close() }() // Serve may have closed it.

	var monitor net.Listener
	if f.monitor != "" {
		monitor, err = new(net.ListenConfig).Listen(ctx, "tcp", f.monitor)
		if err != nil {
			return fmt.Errorf("--metrics-listen: %w", err)
		}
		defer func() { _ = monitor.Close() }()
	}

	options, err := f.gatewayOptions(env)
	if err != nil {
		return err
	}

	gw, err := env.OpenGatewayWith(ctx, options)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, gw.Shutdown(ctx)) }()
	c.Gateway = gw.Gateway

	if err := f.checkOffer(gw.Conn); err != nil {
		return err
	}

	if !env.Quiet {
		c.Log.Info("opening the models and preparing any keys that they need", "node", env.Node)
	}

	waiting := *env
	waiting.WaitGiven = env.WaitGiven || c.KeepTrying // An absent node is then expected.
	c.AwaitNode = func(ctx context.Context) error {
		if err := waiting.Await(ctx, gw.Conn); err != nil {
			return err
		}
		return f.acceptOffer(ctx, gw.Conn)
	}

	var s *score.Server
	c.OnStarted = func() error {
		described, err := s.Describe(ctx, nil)
		if err != nil {
			return err
		}

		at.GarbledBytes = s.GarbledBytes()
		at.ownKeys = s.OwnKeys()
		at.confidential = f.confidential
		return printScoreEndpoint(env, at, described)
	}
	s = score.New(*c)

	work, stop := cli.SecondInterrupt(ctx, func() {
		c.Log.Info("finishing the calls in progress; interrupt again to cancel them")
	})
	defer stop()
	return s.Serve(work, l, monitor, ctx.Done())
}

func newLog(env *cli.Env) *slog.Logger {
	if env.JSON {
		return slog.New(newImpatientHandler(slog.NewJSONHandler(env.Err, nil)))
	}
	return slog.New(newImpatientHandler(slog.NewTextHandler(env.Err, nil)))
}

// openRecord sets the server's recorder, if --record is given.
func (f *scoreFlags) openRecord() error {
	if f.record == "" {
		return nil
	}

	f.Open.Garbled = cmp.Or(f.Open.Garbled, client.GarbledAlways)
	if f.Open.Garbled != client.GarbledAlways {
		return usage.Errorf("--record needs --garbled=always, because the evidence of any other " +
			"answer would reveal a key that all rows share")
	}

	recorder, err := quotes.NewRecorder(f.record, time.Now)
	if err != nil {
		return usage.Wrap(err)
	}

	f.config.Record = recorder
	return nil
}

// openAPIKeys returns the keys of --api-keys, or else the single key. It sets the endpoint's key.
func (f *scoreFlags) openAPIKeys(at *scoreEndpoint) (*apikeys.Set, error) {
	if f.apiKeys == "" {
		key, generated, err := apikeys.FromEnvironment()
		at.Key = generated
		return apikeys.Fixed(key), err
	}

	keys, err := apikeys.Open(f.apiKeys)
	if err != nil {
		return nil, usage.Errorf("--api-keys: %w", err)
	}
	if key := os.Getenv(apikeys.Variable); key != "" && !keys.Contains(key) {
		f.config.Log.Warn("the key in " + apikeys.Variable +
			" is not accepted, because --api-keys lacks it")
	}
	at.keyFile = f.apiKeys
	return keys, nil
}

// gatewayOptions adds the server's own flags to those that it shares with other front ends.
func (f *scoreFlags) gatewayOptions(env *cli.Env) (gateway.Options, error) {
	shared := f.GatewayFlags
	shared.Open.NoLongBlocks = true
	shared.Open.Isolated = !f.confidential
	shared.Open.AllowDevelopmentSetup = env.AllowDevelopment
	shared.Confirm = score.KeepPrice(f.config.Log)
	if f.Budget == gateway.Unlimited {
		shared.Budget = ""
	}

	o, err := shared.Options(env)
	switch {
	case err != nil:
		return o, err
	case f.budgetPeriod != 0 && f.budgetPeriod < time.Second:
		return o, usage.Errorf("--budget-period must be at least 1s")
	case f.budgetPeriod != 0 && shared.Budget == "":
		return o, usage.Errorf("--budget-period needs --budget with the units for each period")
	}

	o.Budget = cmp.Or(o.Budget, f.Budget)
	o.BudgetPeriod = f.budgetPeriod
	o.Failover = !f.noFailover
	o.Together = f.together
	o.OnStoreError = func(err error) {
		f.config.Log.Warn("a file of --home is kept in memory, and will be lost at exit", "error", err)
	}
	return o, nil
}

// openListener checks the flags, listens, and sets the endpoint's URL.
func (f *scoreFlags) openListener(ctx context.Context, at *scoreEndpoint) (net.Listener, error) {
	var l net.Listener
	var err error
	switch forms := []string{score.Label, score.Probabilities, score.Positive}; {
	case !slices.Contains(forms, f.config.Predictions):
		return nil, usage.Errorf("--predictions must be one of %s", strings.Join(forms, ", "))
	case len(f.config.Rows.Columns) > 0 && len(f.config.Names) > 1:
		return nil, usage.Errorf("--column applies to one model; start a server for each")
	case f.config.QueueTimeout < 0:
		return nil, usage.Errorf("--queue-timeout must not be negative")
	case (f.cert == "") != (f.key == ""):
		return nil, usage.Errorf("--tls-cert and --tls-key need each other")
	case f.cert == "":
		l, _, err = loopback.Listen(ctx, f.listen)
	default:
		files, invalid := tlsfiles.Open(f.cert, f.key, time.Now, f.config.Log)
		if invalid != nil {
			return nil, usage.Wrap(invalid)
		}

		at.URL = "https://"
		f.config.TLS = &tls.Config{
			MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"},
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
				return files.Certificate(), nil
			},
		}

		l, err = new(net.ListenConfig).Listen(ctx, "tcp", f.listen)
	}
	if errors.Is(err, loopback.ErrAddress) {
		return nil, usage.Errorf("--listen: %w: calls carry rows in plaintext, so any other address "+
			"needs --tls-cert and --tls-key", err)
	} else if err != nil {
		return nil, fmt.Errorf("%w; choose another address with --listen", err)
	}

	at.URL = cmp.Or(at.URL, "http://") + l.Addr().String()
	return l, nil
}
