package models

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// Open opens a Brain of the cluster, or a built one if ref names a module file, which needs local.
// The caller must shut the connection down.
func Open(
	ctx context.Context, env *cli.Env, ref string, opts client.OpenOptions, local bool,
) (conn *cli.Conn, brain *client.Brain, err error) {
	isFile := strings.HasSuffix(ref, ".wasm")
	switch {
	case strings.HasSuffix(strings.ToLower(ref), ".gguf"):
		return nil, nil, usage.Errorf("%s: GGUF files are not read; import the model's safetensors "+
			"repository with `cerberus brain import OWNER/NAME`", display.Plain(ref))
	case !isFile && strings.Contains(ref, "/"):
		return nil, nil, usage.Errorf("%s is not a valid Brain name; to use a model's directory or "+
			"repository, run `cerberus brain import` on it first", display.Plain(ref))
	case isFile && !local:
		return nil, nil, usage.Errorf("%s is a file: add --local, or publish it and give the Brain's "+
			"name", display.Plain(ref))
	case isFile:
		conn, err = env.Open(ctx)
	default:
		conn, err = env.OpenReady(ctx)
	}
	if err != nil {
		return nil, nil, err
	}

	if isFile {
		err = env.SetGateway(conn, opts)
		if err == nil {
			brain, err = openBuilt(ctx, conn, ref)
		}
	} else {
		brain, err = env.OpenBrain(ctx, conn, ref, opts)
	}

	if refused, ok := errors.AsType[*client.RPCError](err); ok && gateway.IsUnknownBrain(err) {
		refused.Field = ""
		refused.Fix = "List them with `cerberus brains`"
	}
	if err != nil {
		return nil, nil, errors.Join(err, conn.Shutdown(ctx))
	}
	return conn, brain, nil
}

func openBuilt(ctx context.Context, conn *cli.Conn, file string) (*client.Brain, error) {
	module, model, err := modules.ReadLanguage(file)
	if err != nil {
		return nil, err
	}
	return conn.OpenBuilt(ctx, module, model)
}

// localAdviceBytes is the memory up to which a model is small enough to recommend --local.
const localAdviceBytes = 4 << 30

// NoticeCost states the traffic and the downloads of a language Brain.
func NoticeCost(
	env *cli.Env, conn *cli.Conn, brain *client.Brain, opts client.LanguageOptions,
) error {
	cost, err := brain.LanguageCost()
	if err != nil {
		return err
	}
	conn.Progress.Done()
	env.Note(costNotice(display.Plain(brain.Name()), cost, opts))
	return nil
}

func costNotice(name string, cost client.LanguageCost, opts client.LanguageOptions) string {
	if opts.Local {
		if cost.Downloaded {
			return ""
		}
		return fmt.Sprintf("downloading %s once: %s", name, display.Megabytes(cost.ModelBytes))
	}

	traffic := cost.TokenBytes
	if opts.KeepHints {
		traffic -= cost.HintBytes / gateway.BlockTokens
	}

	text := fmt.Sprintf("%s: the text stays on this machine; padding included, each token takes %s "+
		"of traffic", name, display.Megabytes(traffic))
	if !cost.Enrolled {
		text += fmt.Sprintf("\nfirst use: reading the model once (%s) to derive the keys that check the "+
			"node", display.Megabytes(cost.ModelBytes))
		if cost.LocalMemoryBytes < localAdviceBytes {
			text += "\nthis model is small: --local gives the same answers faster, without a node"
		}
	}

	return text
}
