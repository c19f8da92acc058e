package operate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const doctorLong = `Doctor checks this client, every node of the cluster and the replicated state,
and names the next step for each fault. It exits with 0 unless a check fails.

If all other checks pass, it asks the smallest free Brain a sample question and
verifies the proof, if the cluster makes one. That stores a key named "doctor"
and runs one task. It also asks each Brain that you have sealed. It spends no
units unless you pass --max-price, which your seals with a price need.`

const (
	// electionWait is how long doctor waits for an election before it reports a missing leader.
	electionWait = 3 * time.Second
)

func NewDoctor(env *cli.Env) *cobra.Command {
	var noQuestion bool
	var maxPrice string
	c := &cobra.Command{
		Use:   "doctor",
		Short: "Diagnose problems with this client and the cluster",
		Example: "  cerberus doctor\n" +
			"  cerberus doctor --json --no-question",
		Long: doctorLong,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			limit, err := billing.ReadAmount(maxPrice)
			if err != nil {
				return usage.Errorf("--max-price: %w", err)
			}
			checks := diagnose(c.Context(), env, !noQuestion, limit)
			if err := checks.print(env); err != nil {
				return err
			}
			return checks.err()
		},
	}

	c.Flags().BoolVar(&noQuestion, "no-question", false, "do not ask a sample question")
	c.Flags().StringVar(&maxPrice, "max-price", "0",
		"`units` to pay at most for the question to each of your own seals")
	env.AddAccept(c)
	return c
}

// finding is the outcome of one check.
type finding struct {
	Check  string `json:"check"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail"`
	// Warning marks a check that passed but needs attention, Skipped one that did not run.
	Warning bool `json:"warning,omitempty"`
	Skipped bool `json:"skipped,omitempty"`
	err     error
}

// findings are the outcomes so far.
type findings []finding

// add records a check and reports whether it passed; ok is the detail in that case.
func (f *findings) add(check string, err error, ok string) bool {
	if err != nil {
		ok = strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	*f = append(*f, finding{Check: check, OK: err == nil, Detail: display.Plain(ok), err: err})
	return err == nil
}

// fail records a check that is listed only if it fails.
func (f *findings) fail(check string, err error) {
	if err != nil {
		f.add(check, err, "")
	}
}

func (f *findings) warn(check, detail string) {
	*f = append(*f, finding{Check: check, OK: true, Warning: true, Detail: display.Plain(detail)})
}

func (f *findings) skip(check, why string) {
	*f = append(*f, finding{Check: check, OK: true, Skipped: true, Detail: display.Plain(why)})
}

// err returns nil if no check failed. Otherwise the first failure decides the exit code.
func (f *findings) err() error {
	failed := 0
	var first error
	for _, k := range *f {
		if !k.OK {
			failed++
			first = cmp.Or(first, k.err)
		}
	}

	if failed == 0 {
		return nil
	}
	return fmt.Errorf("%d of %d checks failed: %w", failed, len(*f), first)
}

func (f *findings) print(env *cli.Env) error {
	if env.JSON {
		return env.PrintJSON(f)
	}
	for _, k := range *f {
		mark := "ok"
		switch {
		case !k.OK:
			mark = "FAIL"
		case k.Warning:
			mark = "warn"
		case k.Skipped:
			mark = "skip"
		}
		if err := env.Printf("%-4s  %-12s %s\n", mark, k.Check, k.Detail); err != nil {
			return err
		}
	}
	return nil
}

// diagnose runs the checks. Without ask it changes nothing in the cluster.
func diagnose(ctx context.Context, env *cli.Env, ask bool, maxPrice typed.Amount) (out findings) {
	conn, err := env.Open(ctx)
	if !out.add("store", err, env.Home) {
		return out
	}
	if _, saved := conn.Store.(*client.DirStore); !saved {
		out.warn("home", cli.MemoryNotice)
	}
	list, err := conn.Keys()
	out.add("keys", err, fmt.Sprintf("%d secret keys", len(list)))
	out.add("identity", nil, conn.Address().String())
	path, err := kernel.Detect()
	out.add("kernels", err, string(path)+" on this machine")
	out.fail("close", conn.Shutdown(ctx))

	reached := reachAfterElection(ctx, env, &out)
	if len(reached) == 0 {
		return out
	}
	// The rest goes through one node, a ready one if there is any.
	via := reached[max(0, slices.IndexFunc(reached, func(r cli.NodeContact) bool {
		return r.Status.GetReady()
	}))]
	one := *env
	one.Node, one.Wait, one.WaitGiven = via.URL, cli.StatusTimeout, true // an outage is a finding
	conn, err = one.Open(ctx)
	if err == nil {
		defer func() { out.fail("close", conn.Shutdown(ctx)) }()
		_, err = conn.Connect(ctx, false)
	}
	if !out.add("node", err, via.URL+" answers, version "+via.Status.GetVersion()) {
		return out
	}
	if brains := out.checkCluster(ctx, conn, via, reached); via.Status.GetReady() {
		switch {
		case !ask:
			out.skip("question", "--no-question is set")
		case out.err() != nil:
			out.skip("question", "another check failed")
		default:
			out.checkQuestions(ctx, &one, conn, via.Status.GetSetup(), brains, maxPrice)
		}
	}
	return out
}

// reachAfterElection is [reach], which it repeats once if a node is not ready: the leader
// may have failed a moment ago.
func reachAfterElection(ctx context.Context, env *cli.Env, out *findings) []cli.NodeContact {
	before := len(*out)
	reached := reach(ctx, env, out)
	if !slices.ContainsFunc(reached, func(c cli.NodeContact) bool { return !c.Status.GetReady() }) {
		return reached
	}

	select {
	case <-time.After(electionWait):
	case <-ctx.Done():
		return reached
	}

	*out = (*out)[:before]
	return reach(ctx, env, out)
}

// reach asks each of the client's addresses for its status, and returns those that answer.
func reach(ctx context.Context, env *cli.Env, out *findings) (reached []cli.NodeContact) {
	addresses := strings.Split(env.Node, ",")
	var first error
	for _, a := range addresses {
		c, err := env.Contact(ctx, strings.TrimSpace(a))
		if err == nil {
			reached = append(reached, c)
		}
		first = cmp.Or(first, err)
		if len(addresses) > 1 {
			out.add("address", withAdvice(err, "start or restart the node there with `cerberus node`, "+
				"or take the address out of --node"), strings.TrimSpace(a)+" answers")
		}
	}

	if len(reached) == 0 {
		out.fail("node", withAdvice(first, "start or restart it with `cerberus node`; if it exits, "+
			"its log says why"))
	}
	return reached
}

// withAdvice adds advice to the error of an unreachable node.
func withAdvice(err error, advice string) error {
	if errors.Is(err, client.ErrUnreachable) {
		return fmt.Errorf("%w; %s", err, advice)
	}
	return err
}

// checkCluster checks the nodes and the replicated state, and returns the Brains. Without a ready
// node it checks only the nodes that answered.
func (f *findings) checkCluster(
	ctx context.Context, conn *cli.Conn, via cli.NodeContact, reached []cli.NodeContact,
) []*cerberusv1.Brain {
	var nodes []*cerberusv1.Node
	var nodesErr error
	if via.Status.GetReady() {
		nodes, nodesErr = heardNodes(ctx, conn)
	}

	reports := nodeReports(reached, nodes, time.Now())
	trueOffset, err := checkClocks(reports)
	f.add("clock", err, "all within "+clockMax.String()+" of each other")
	text, err := checkDisks(reports)
	f.add("disk", err, text)
	if tables := via.Status.GetTables(); len(tables) > 0 {
		text, err := checkTables(tables)
		f.add("tables", err, text)
	}

	f.fail("bucket", checkBuckets(reports))
	f.fail("backups", checkBackups(reports))
	f.checkCertificates(reports, time.Now().Add(trueOffset))
	if text := damagedText(reports); text != "" {
		f.warn("corruption", text)
	}

	f.checkAudits(reports, nodes)
	cuts := findCuts(reports)
	f.fail("links", cuts.check(nodes, reached))
	f.add("ready", checkReady(reports), "every node that answers takes tasks")
	if !via.Status.GetReady() {
		return nil
	}

	brains, empty, err := conn.Slots(ctx)
	f.checkNotices(conn.Address(), slices.Concat(brains, empty))
	text = fmt.Sprintf("%d Brains", len(brains))
	// The nodes report the faults of seals, so a failure here only omits the count.
	if seals, _ := conn.Seals(ctx); len(seals) > 0 {
		text += " and " + display.Counted(len(seals), "seal")
	}

	f.add("brains", err, text)
	if slices.ContainsFunc(brains, func(b *cerberusv1.Brain) bool { return b.GetPrice() != "" }) {
		n, err := billing.NodeBonds(ctx, conn.Client)
		f.add("prices", cmp.Or(err, billing.CheckBonds(n, brains)), "bonds cover the prices of questions")
	}
	if !f.add("nodes", cmp.Or(nodesErr, checkSilent(nodes, cuts)),
		fmt.Sprintf("%d, all alive", len(nodes))) && nodesErr != nil {
		return brains
	}

	f.checkMiners(ctx, conn, nodes, brains)
	f.add("level", nil, newLevels(via.Status, nodes).text())
	text, err = checkVoters(nodes, cuts)
	f.add("voters", err, text)
	text, err = checkSetups(via.Status.GetSetup(), nodes)
	f.add("setup", err, text)
	f.checkState(ctx, conn, nodes, trueOffset)
	return brains
}
