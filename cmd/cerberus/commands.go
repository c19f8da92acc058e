package main

import (
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/command/account"
	"github.com/cerberus-host/cerberus/cmd/internal/command/ask"
	"github.com/cerberus-host/cerberus/cmd/internal/command/bench"
	"github.com/cerberus-host/cerberus/cmd/internal/command/brain"
	"github.com/cerberus-host/cerberus/cmd/internal/command/chat"
	"github.com/cerberus-host/cerberus/cmd/internal/command/exam"
	"github.com/cerberus-host/cerberus/cmd/internal/command/library"
	"github.com/cerberus-host/cerberus/cmd/internal/command/node"
	"github.com/cerberus-host/cerberus/cmd/internal/command/operate"
	"github.com/cerberus-host/cerberus/cmd/internal/command/pool"
	"github.com/cerberus-host/cerberus/cmd/internal/command/proof"
	"github.com/cerberus-host/cerberus/cmd/internal/command/seal"
	"github.com/cerberus-host/cerberus/cmd/internal/command/serve"
	"github.com/cerberus-host/cerberus/cmd/internal/command/study"
	"github.com/cerberus-host/cerberus/cmd/internal/command/tasks"
)

// The titles under which the help lists the commands.
const (
	getStarted  = "Get started:"
	publish     = "Publish:"
	checkAndPay = "Check and pay:"
	integrate   = "Integrate:"
	mine        = "Mine:"
	operation   = "Operate:"
)

// A command is a row in the table of commands.
type command struct {
	// parent names a command in an earlier row, or is empty for the root.
	parent string
	// group is a title in the parent's help, or empty.
	group string
	// build returns the command with its flags and subcommands.
	build func(*cli.Env) *cobra.Command
}

// commands returns the table of commands. The groups appear in the help in this order.
func commands() []command {
	return []command{
		{group: getStarted, build: node.NewDev},
		{group: getStarted, build: ask.New},
		{group: getStarted, build: chat.New},
		{group: getStarted, build: serve.NewWeb},
		{group: getStarted, build: brain.NewBrains},

		{group: publish, build: brain.New},
		{group: publish, build: exam.NewEval},
		{group: publish, build: exam.New},
		{group: publish, build: library.New},
		{group: publish, build: seal.New},
		{group: publish, build: study.New},

		{group: checkAndPay, build: tasks.New},
		{group: checkAndPay, build: verify},
		{group: checkAndPay, build: tasks.NewAttestation},
		{group: checkAndPay, build: proof.NewSetup},
		{group: checkAndPay, build: tasks.NewKeys},
		{group: checkAndPay, build: account.New},

		{group: integrate, build: serve.New},
		{group: integrate, build: serve.NewMCP},

		{group: mine, build: pool.NewMine},
		{group: mine, build: pool.NewValidate},
		{group: mine, build: pool.New},

		{group: operation, build: node.New},
		{group: operation, build: operate.NewStatus},
		{group: operation, build: operate.NewDoctor},
		{group: operation, build: operate.NewCluster},
		{group: operation, build: operate.NewRole},
		{group: operation, build: account.NewNetwork},
		{group: operation, build: operate.NewBackup},
		{group: operation, build: proof.NewCeremony},
		{group: operation, build: operate.NewDebug},

		{build: newVersion},

		// These belong to another package than their parent.
		{parent: "brain", group: "Deploy:", build: pool.NewBrainMembers},
		{parent: "tasks", build: ask.NewTaskResult},

		// These are hidden. The last three are child processes, which only the program starts.
		{build: bench.New},
		{build: serve.NewPipe},
		{build: seal.NewList},
		{build: cli.NewSandboxCompile},
		{build: brain.NewRenderTemplate},
		{build: ask.NewReadParquet},
	}
}

// verify returns "cerberus verify", which tries the other packages' kinds of files in this order.
func verify(env *cli.Env) *cobra.Command {
	return proof.NewVerify(env,
		account.CheckpointVerifier(),
		account.ReceiptVerifier(),
		study.ResultVerifier(),
		tasks.PlacementVerifier(),
	)
}
