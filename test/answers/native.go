package main

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
	sdk "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// A guest is the client's part of a Brain.
type guest interface {
	RunEncode(context.Context, abi.Args, *hostcall.Request) (map[string][]float64, error)
	RunDecode(context.Context, abi.Args, map[string][]float64) (hostcall.Answer, error)
}

// native is a guest that runs the source code of a module's guest in this process.
type native struct {
	manifest *abi.Manifest
	// Each entry point gets only its own section, because every run reads the recipe again.
	encode, infer, decode sdk.Brain
}

func newNative(m *abi.Manifest, r *recipe.Recipe) native {
	follower := func(section recipe.Recipe) sdk.Brain {
		text := section.Text()
		return follow.New(func() string { return text })
	}
	return native{
		manifest: m,
		encode:   follower(recipe.Recipe{Encode: r.Encode}),
		infer:    follower(recipe.Recipe{Infer: r.Infer}),
		decode:   follower(recipe.Recipe{Decode: r.Decode}),
	}
}

func (n native) RunEncode(
	_ context.Context, args abi.Args, request *hostcall.Request,
) (map[string][]float64, error) {
	run, err := hostcall.NewEncode(abi.Digest{}, n.manifest, args, request)
	if err != nil {
		return nil, err
	}
	if err := nativerun.Run(run, n.encode, sdk.RunEncode); err != nil {
		return nil, err
	}
	return run.Inputs()
}

func (n native) RunDecode(
	_ context.Context, args abi.Args, results map[string][]float64,
) (hostcall.Answer, error) {
	run, err := hostcall.NewDecode(abi.Digest{}, n.manifest, args, results)
	if err != nil {
		return hostcall.Answer{}, err
	}
	if err := nativerun.Run(run, n.decode, sdk.RunDecode); err != nil {
		return hostcall.Answer{}, err
	}
	return run.Answer()
}
