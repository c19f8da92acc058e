package nativerun

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// Point is an entry point: [brain.RunEncode], [brain.RunInfer] or [brain.RunDecode].
type Point func(brain.Host, brain.Brain) error

// Run runs one entry point. The Brain's error goes through the host as a module's does, so that
// the caller sees the text that a user would.
func Run(run *hostcall.Run, b brain.Brain, point Point) error {
	h, err := newHost(run)
	if err != nil {
		return err
	}
	if err := point(h, b); err != nil {
		h.Fail(err.Error())
	}
	return run.Err()
}

// Infer returns the Program that a Brain records for these public arguments. module stands for the
// digest of its module.
func Infer(
	b brain.Brain, module abi.Digest, m *abi.Manifest, args abi.Args,
) (*fhe.Program, error) {
	run, err := hostcall.NewInfer(module, m, args)
	if err != nil {
		return nil, err
	}
	if err := Run(run, b, brain.RunInfer); err != nil {
		return nil, err
	}
	return run.Program()
}
