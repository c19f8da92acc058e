// Package cli is what all commands of cerberus share: the global flags, the connection to a node,
// progress, prompts, tables and help. It owns no command that a user types.
//
// It may use the gateway and the packages below cmd/internal that own a subject, but no package
// below cmd/internal/command.
//
// # The parts
//
//	env.go      [Env], which has the streams and the global flags, and [Run]
//	conn*.go    [Conn], an open client, and the wait for its node
//	flags*.go   flags that several commands have
//	print.go    results on standard output
//	notice.go   notices on standard error
//	progress*   [Progress], the line that a terminal overwrites
//	price.go    a person's consent to a price
//	offer.go    a vendor's offer in the place of a name
//	help.go     the layout of the help
//	advice.go   fixes for the errors that any command can have
//
// # Adding a command
//
// Write a package below cmd/internal/command with a function that takes an [Env] and returns the
// command. Its flags are not parsed yet, so read them only inside RunE:
//
//	func New(env *cli.Env) *cobra.Command {
//		c := &cobra.Command{
//			Use: "count", Short: "Count the Brains", Example: "  cerberus count",
//			Args: cobra.NoArgs,
//		}
//		c.RunE = env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
//			brains, err := conn.Brains(ctx)
//			conn.Progress.Done()
//			if err != nil {
//				return err
//			}
//
//			if env.JSON {
//				return env.PrintJSON(map[string]int{"brains": len(brains)})
//			}
//			return env.Printf("%s\n", display.Counted(len(brains), "Brain"))
//		})
//		env.AddWait(c)
//		return c
//	}
//
// Add one row to the table in cmd/cerberus/commands.go, and record the new help:
//
//	go test ./cmd/cerberus -run 'Help|CommandReference' -update
//
// A command needs an Example, returns [usage.Errorf] for a wrong argument, and passes foreign text
// through [display.Plain]. It only reads flags and prints. Other code, and whatever two command
// packages both need, belongs in the package that owns its subject.
package cli
