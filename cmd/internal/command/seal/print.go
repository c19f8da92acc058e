package seal

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

func listSeals(ctx context.Context, env *cli.Env, conn *cli.Conn) error {
	seals, err := conn.Seals(ctx)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	if env.JSON {
		return env.PrintJSON(append([]*client.Seal{}, seals...))
	}
	if len(seals) == 0 {
		return env.Printf("the cluster has no seals\n")
	}

	t := cli.NewTable("seal", "kind", "serial", "last day", "members", "price", "author")
	for _, s := range seals {
		t.Row(s.Name, s.Kind, s.Serial, s.LastDay.Format(time.DateOnly), len(s.Members),
			cmp.Or(s.Price, "free"), s.Author)
	}

	return t.Print(env)
}

// printPublishedSeal prints a new record, and returns an error that names the members that have not
// confirmed it.
func printPublishedSeal(
	ctx context.Context, env *cli.Env, conn *cli.Conn, s *client.SealStatus,
) error {
	return cmp.Or(printSeal(ctx, env, conn, s), unconfirmedError(s))
}

func unconfirmedError(s *client.SealStatus) error {
	missing := s.Unconfirmed()
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("serial %d is published, but not confirmed by %s; `cerberus seal show %q` asks "+
		"again", s.Serial, membersText(missing), s.Name)
}

func membersText(members []abi.Address) string {
	texts := make([]string, len(members))
	for i, member := range members {
		texts[i] = member.String()
	}
	return strings.Join(texts, " and ")
}

// printRemovedSeal prints the removal, and the members that know of it only through the log.
func printRemovedSeal(env *cli.Env, name string, unconfirmed []abi.Address) error {
	if env.JSON {
		return env.PrintJSON(struct {
			Removed     string        `json:"removed"`
			Unconfirmed []abi.Address `json:"unconfirmed"`
		}{name, append([]abi.Address{}, unconfirmed...)})
	}

	text := "removed the seal " + name + "\n"
	if len(unconfirmed) > 0 {
		text += "  not confirmed by " + membersText(unconfirmed) + "; a member that does not receive " +
			"the log serves the seal until its last day\n"
	}
	return env.Printf("%s", text)
}

// copyWarningAnswers is the order of magnitude of the answers that imitate a small model. The
// import's own estimate depends on the model, and is not stored in the module.
const copyWarningAnswers = 100

// copyWarning returns a warning if the quotas of a Brain add up to copyWarningAnswers, or else "".
func copyWarning(s *client.SealStatus) string {
	if s.Kind != client.SealBrain || s.Quotas == nil {
		return ""
	}

	total := min(s.Quotas.Anybody, copyWarningAnswers)
	for _, quota := range s.Quotas.Accounts {
		total += min(quota, copyWarningAnswers)
	}

	if total < copyWarningAnswers {
		return ""
	}
	return "as with any scoring API, answers can train an imitation; forbid that in your contract"
}

// authorPart returns the author's part of a question's price and its percentage. The part is empty
// for a free seal, for other accounts, and if the cluster's terms cannot be read.
func authorPart(ctx context.Context, conn *cli.Conn, s *client.Seal) (part string, percent uint32) {
	price, err := typed.ParseAmount(s.Price)
	if err != nil || s.Author != conn.Address() {
		return "", 0
	}

	network, err := conn.Network(ctx)
	if err != nil {
		return "", 0
	}

	percent = network.GetTerms().GetOwnerShare()
	return billing.Part(price, percent), percent
}

// partText describes the author's part of a price, with advice unless that is most of it.
func partText(part string, percent uint32) string {
	text := fmt.Sprintf("%s units of each question (%d %%)", part, percent)
	if percent <= 50 {
		text += "; an admin can change that with `cerberus network use`"
	} else if percent < 100 {
		text += ", and the node's share if you run it with --vendor"
	}
	return text
}

func printSeal(ctx context.Context, env *cli.Env, conn *cli.Conn, s *client.SealStatus) error {
	warning := copyWarning(s)
	part, percent := authorPart(ctx, conn, s.Seal)
	conn.Progress.Done()
	if env.JSON {
		return env.PrintJSON(struct {
			*client.SealStatus

			AuthorPart string `json:"author_part,omitempty"`
			Warning    string `json:"warning,omitempty"`
		}{s, part, warning})
	}

	var b strings.Builder
	line := func(label, format string, args ...any) {
		fmt.Fprintf(&b, "  %-8s %s\n", label, fmt.Sprintf(format, args...))
	}
	kind := "list"
	if s.Kind == client.SealBrain {
		kind = "Brain"
	}

	if s.Edition > 0 {
		kind += fmt.Sprintf(", edition %d", s.Edition)
	}

	fmt.Fprintf(&b, "%s: sealed %s, serial %d of %s, valid through %s\n", s.Name, kind, s.Serial,
		s.Date.Format(time.DateOnly), s.LastDay.Format(time.DateOnly))
	if s.Problem != "" {
		line("problem", "%s", display.Plain(s.Problem))
	}
	if s.Kind == client.SealBrain {
		line("version", "%s (%s)", display.Plain(cmp.Or(s.Version, "unknown")), s.Subject)
	}

	line("author", "%s", s.Author)
	if s.Brain != 0 {
		line("price", "%s units for a question, in slot %d", cmp.Or(s.Price, "0"), s.Brain)
	}
	if part != "" {
		line("you get", "%s", partText(part, percent))
	}

	if price, err := typed.ParseAmount(s.Price); err == nil && s.Author == conn.Address() &&
		s.Kind == client.SealBrain && price > config.CreditDefault/squeeze.BlockScoresMax {
		if credit, ok := order.Times(squeeze.BlockScoresMax, uint64(price)); ok {
			line("credit",
				"blocks of %d rows need members with --vendor or --credit %s; with less they are shorter",
				squeeze.BlockScoresMax, typed.Amount(credit))
		}
	}
	if s.RenewsKeys != nil {
		line("keys", "%s", gateway.RenewalText(*s.RenewsKeys))
	}

	if s.GarbledBytes > 0 {
		line("garbled", "%s", display.GarbledOffer(s.GarbledBytes))
		if s.Author == conn.Address() {
			line("traffic", "%s", display.GarbledTraffic(s.GarbledBytes))
		}
	}

	for i, member := range s.Members {
		line("member", "%s%s", member, confirmationText(s, i))
	}

	for _, text := range quotaLines(s) {
		line("quota", "%s", text)
	}

	if warning != "" {
		line("note", "%s", warning)
	}
	if s.Kind == client.SealBrain && len(s.Members) == 1 {
		line("note", "with one member, no second member checks the answers")
	}

	if s.Remainders != nil {
		printRemainders(s, line)
	} else if s.MembersChanged {
		line("note", "the members have changed: each allows its new share, and a new one counts from 0, "+
			"so an account can exceed its quota")
	}

	printQuotasElsewhere(s, line)
	return env.Printf("%s", b.String())
}

// printQuotasElsewhere lists the quotas that a seal had in other clusters.
func printQuotasElsewhere(s *client.SealStatus, line func(label, format string, args ...any)) {
	for _, cluster := range slices.Sorted(maps.Keys(s.QuotasElsewhere)) {
		q := s.QuotasElsewhere[cluster]
		line("note", "in another cluster the seal had the quotas below; to grant them here, with counts "+
			"that begin at 0: cerberus seal set %q --quotas-from %s", s.Name, cluster)
		for _, account := range slices.SortedFunc(maps.Keys(q.Accounts), seal.CompareAddresses) {
			line("", "%s=%d", account, q.Accounts[account])
		}
		line("", "%s=%d", sealPool, q.Anybody)
	}
}

// confirmationText describes the response of the i-th member, if it was asked.
func confirmationText(s *client.SealStatus, i int) string {
	if len(s.Reports) == 0 {
		return ""
	}

	r := s.Reports[i]
	if !r.Confirmed {
		return "  not confirmed: " + display.Plain(r.Problem)
	}

	asked := r.AskedByAnybody
	for _, n := range r.Asked {
		asked += n
	}

	return "  confirmed, " + strconv.FormatUint(asked, 10) + " asked"
}

// quotaLines describes each quota, with the questions that the confirming members have counted.
func quotaLines(s *client.SealStatus) []string {
	if text := display.Quota(s.Quota); text != "" {
		return []string{"you have " + text}
	}

	q := s.Quotas
	if q == nil {
		return nil
	}
	if len(q.Accounts) == 0 && q.Anybody == 0 {
		return []string{fmt.Sprintf(
			"only you may ask; to admit others: cerberus seal sell %q ADDRESS N, "+
				"or cerberus seal set %[1]q --allow ADDRESS=N", s.Name)}
	}

	asked := map[abi.Address]uint64{}
	pool := uint64(0)
	for _, r := range s.Reports {
		pool += r.AskedByAnybody
		for account, n := range r.Asked {
			asked[account] += n
		}
	}

	var lines []string
	for _, account := range slices.SortedFunc(maps.Keys(q.Accounts), seal.CompareAddresses) {
		usage := accountUsageText(s, account, asked[account], q.Accounts[account])
		lines = append(lines, account.String()+"  "+usage)
	}

	if _, kept := s.Totals[abi.Address{}]; kept || q.Anybody > 0 {
		lines = append(lines, sealPool+" else  "+accountUsageText(s, abi.Address{}, pool, q.Anybody))
	}
	return lines
}

// usageText describes the use of a quota. The counts of absent members are missing from asked.
func usageText(asked, quota uint64, absent int) string {
	text := fmt.Sprintf("%d of %d asked", asked, quota)
	if asked > quota {
		text = fmt.Sprintf("%d asked; the quota is now %d", asked, quota)
	}
	if absent > 0 {
		text = fmt.Sprintf("at least %s (%s did not report)", text, display.Counted(absent, "member"))
	}
	return text
}
