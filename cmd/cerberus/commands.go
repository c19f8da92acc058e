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
	authors   = "For Brain authors:"
	operators = "For node operators:"
	clients   = "For clients:"
	otherUses = "Other uses:"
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
		{group: authors, build: node.NewDev},
		{group: authors, build: brain.New},
		{group: authors, build: seal.New},
		{group: authors, build: exam.NewEval},
		{group: authors, build: exam.New},

		{group: operators, build: node.New},
		{group: operators, build: operate.NewCluster},
		{group: operators, build: operate.NewRole},
		{group: operators, build: operate.NewStatus},
		{group: operators, build: operate.NewDoctor},
		{group: operators, build: operate.NewBackup},
		{group: operators, build: account.NewNetwork},
		{group: operators, build: proof.NewCeremony},
		{group: operators, build: operate.NewDebug},
		{group: operators, build: pool.NewMine},
		{group: operators, build: pool.NewValidate},
		{group: operators, build: pool.New},

		{group: clients, build: ask.New},
		{group: clients, build: brain.NewBrains},
		{group: clients, build: serve.New},
		{group: clients, build: serve.NewWeb},
		{group: clients, build: serve.NewMCP},
		{group: clients, build: verify},
		{group: clients, build: tasks.NewAttestation},
		{group: clients, build: proof.NewSetup},
		{group: clients, build: tasks.New},
		{group: clients, build: tasks.NewKeys},
		{group: clients, build: account.New},

		{group: otherUses, build: chat.New},
		{group: otherUses, build: library.New},
		{group: otherUses, build: study.New},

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
