package cli

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/host/runtime"
)

// SandboxCompile is the name of the hidden command that compiles a module.
const SandboxCompile = "sandbox-compile"

// NewSandboxCompile returns the hidden "cerberus sandbox-compile". Modules are compiled in that
// child process, so that whatever kills the compiler does not kill a node or a client.
func NewSandboxCompile(env *Env) *cobra.Command {
	return &cobra.Command{
		Use: SandboxCompile, Hidden: true, DisableFlagParsing: true,
		Run: func(_ *cobra.Command, args []string) {
			os.Exit(runtime.CompileChild(args, env.In))
		},
	}
}

// CompilerCommand returns the command line of that process. If this program cannot be found, it
// returns nil, and modules are compiled in this process.
func CompilerCommand() []string {
	self, err := os.Executable()
	if err != nil {
		return nil
	}
	return []string{self, SandboxCompile}
}
