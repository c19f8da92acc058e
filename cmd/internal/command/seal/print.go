package seal

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// printPublishedSeal prints a new record, and returns an error that names the members that have not
// confirmed it.
func printPublishedSeal(
	ctx context.Context, env *cli.Env, conn *cli.Conn, s *publish.SealStatus,
) error {
	return cmp.Or(printSeal(ctx, env, conn, s), unconfirmedError(s))
}

func unconfirmedError(s *publish.SealStatus) error {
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

// copyWarning returns a warning if the quotas suffice to imitate a Brain, or else "".
func copyWarning(s *publish.SealStatus) string {
	if !seller.AllowsImitation(s) {
		return ""
	}
	return "as with any scoring API, answers can train an imitation; forbid that in your contract"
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

func printSeal(ctx context.Context, env *cli.Env, conn *cli.Conn, s *publish.SealStatus) error {
	warning := copyWarning(s)
	part, percent := seller.AuthorPart(ctx, conn.Client, s.Seal)
	conn.Progress.Done()
	if env.JSON {
		return env.PrintJSON(struct {
			*publish.SealStatus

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
	if credit, ok := seller.BlockCredit(s.Seal); ok && s.Author == conn.Address() {
		line("credit", "blocks of %d rows need members with --vendor or --credit %s; with less they "+
			"are shorter", squeeze.BlockScoresMax, credit)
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

// confirmationText describes the response of the i-th member, if it was asked.
func confirmationText(s *publish.SealStatus, i int) string {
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
