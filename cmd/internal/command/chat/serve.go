package chat

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/apikeys"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/loopback"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/openai"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const defaultAPIListen = "127.0.0.1:7480"

// serveFlags are the flags of `cerberus chat --serve`.
type serveFlags struct {
	listen         string
	hosts, origins []string
}

func (f *serveFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.listen, "listen", defaultAPIListen,
		"loopback address for --serve (the API key is generated, or read from "+apikeys.Variable+")")
	c.Flags().StringSliceVar(&f.hosts, "allow-host", nil,
		"further host names for --serve, such as host.docker.internal")
	c.Flags().StringSliceVar(&f.origins, "allow-origin", nil,
		"origins that may call --serve, such as app://obsidian.md")
}

// check refuses hosts and origins that no request would match.
func (f *serveFlags) check() error {
	for _, host := range f.hosts {
		if host == "" || strings.ContainsAny(host, ":/*") {
			return usage.Errorf("--allow-host takes a name without scheme, port or wildcard, not %q", host)
		}
	}
	for _, origin := range f.origins {
		if _, host, _ := strings.Cut(origin, "://"); host == "" || strings.ContainsAny(host, "/*") {
			return usage.Errorf("--allow-origin takes SCHEME://HOST[:PORT] without a wildcard, not %q",
				origin)
		}
	}
	return nil
}

// serveChat serves an OpenAI-compatible API until ctx ends. It adds the key, the port and the
// callbacks to config.
func serveChat(ctx context.Context, env *cli.Env, f serveFlags, config openai.Config) error {
	key, generated, err := apikeys.FromEnvironment()
	if err != nil {
		return err
	}

	listener, port, err := loopback.Listen(ctx, f.listen)
	if errors.Is(err, loopback.ErrAddress) {
		return usage.Errorf("--listen: %w: the API carries your prompts in plaintext; to use it from "+
			"another machine, forward the port with ssh -L", err)
	}
	if err != nil {
		return fmt.Errorf("%w; choose another port with --listen", err)
	}

	var mu sync.Mutex
	config.Key = key
	config.Port = port
	config.Now = time.Now
	config.Hosts = f.hosts
	config.Origins = f.origins
	config.Warn = func(warning string) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintf(env.Err, "warning: %s\n", warning)
	}

	at := endpoint{BaseURL: "http://" + listener.Addr().String() + "/v1", Model: config.Name}
	at.Key = generated
	if err := printEndpoint(env, at); err != nil {
		return errors.Join(err, listener.Close())
	}
	return openai.Serve(ctx, listener, config)
}

// endpoint tells a program how to call the API.
type endpoint struct {
	BaseURL string `json:"base_url"`
	// Key is empty if it came from the environment.
	Key   string `json:"api_key,omitempty"`
	Model string `json:"model"`
}

const endpointText = `base URL  %[1]s
API key   %[2]s
model     %[3]s

In Python:
  import %[4]s; client = openai.OpenAI(base_url=%[1]q, api_key=%[5]s)
  print(client.chat.completions.create(model=%[3]q, ` +
	`messages=[{"role": "user", "content": "Hello"}]).choices[0].message.content)

Press Ctrl-C to stop.
`

func printEndpoint(env *cli.Env, e endpoint) error {
	switch {
	case env.JSON:
		return env.PrintJSON(e)
	case e.Key == "":
		return env.Printf(endpointText, e.BaseURL, "the value of "+apikeys.Variable, e.Model,
			"openai, os", `os.environ["`+apikeys.Variable+`"]`)
	default:
		return env.Printf(endpointText, e.BaseURL, e.Key, e.Model, "openai", strconv.Quote(e.Key))
	}
}
