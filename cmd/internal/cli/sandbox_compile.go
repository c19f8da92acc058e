package cli

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/host/runtime"
)

// SandboxCompile is the name of the hidden command.
const SandboxCompile = "sandbox-compile"

// NewSandboxCompile is the process in which this program compiles a module, so that what
// kills the compiler does not kill a node or a client. Nobody but this program calls it.
func NewSandboxCompile(env *Env) *cobra.Command {
	return &cobra.Command{
		Use: SandboxCompile, Hidden: true, DisableFlagParsing: true,
		Run: func(_ *cobra.Command, args []string) {
			os.Exit(runtime.CompileChild(args, env.In))
		},
	}
}

// CompilerCommand is what starts that process; nil, if this program cannot be found, means
// that modules are compiled in this one.
func CompilerCommand() []string {
	self, err := os.Executable()
	if err != nil {
		return nil
	}
	return []string{self, SandboxCompile}
}
