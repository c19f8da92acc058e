package party

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
)

// knownSitesMin is the number of other sites that a site must know. Beside two addresses of the
// owner, the result would be the site's own sums.
const knownSitesMin = 2

// JoinOptions are a site's decisions about joining a study.
type JoinOptions struct {
	// Names must have two other sites of the study, under different names.
	Names Names
	// Again allows a column that the site has contributed to another study.
	Again bool
	// AllowSmallGroups allows sums that could disclose a person.
	AllowSmallGroups bool
	// OneRowPerPerson confirms, for a private study, that no two rows are of one person.
	OneRowPerPerson bool
	// PrivacyBudget bounds the total epsilon of the site's private studies; 0 means [BudgetDefault].
	PrivacyBudget float64
}

// A Consent describes what a site is about to release. Show it to the user before [Session.Join].
type Consent struct {
	Study *Study
	Usage
	// SmallGroups and Overlaps have a sentence for each finding, also if the options allow it.
	SmallGroups, Overlaps []string
	// Sums are the site's own sums, without noise. They are nil if a stored contribution is continued.
	Sums fr.Vector
	// Resumed reports whether the site has consented to these sums before.
	Resumed bool

	me      abi.Address
	options JoinOptions
	record  siteRecord
	// byPerson reports that the table was read with a column of persons.
	byPerson bool
	// warnings are the table's most important notes.
	warnings []string
	// spent is the ρ of the site's other private studies.
	spent float64
}

// Usage says which parts of a site's table a study uses.
type Usage struct {
	Rows    int      `json:"rows"`
	LeftOut int      `json:"left_out"`
	Partial int      `json:"partial,omitempty"`
	Read    []string `json:"read"`
	NotRead []string `json:"not_read"`
}

// Prepare computes a site's sums and runs its checks. It sends nothing. A nil table continues with
// the contribution that the store already has.
func (s *Session) Prepare(
	ctx context.Context, st *Study, table *study.Table, o JoinOptions,
) (*Consent, error) {
	if err := s.mayJoin(ctx, st, o.Names); err != nil {
		return nil, err
	}
	c := &Consent{Study: st, me: s.Client.Address(), options: o}
	var stored siteRecord
	_, err := s.Store.peek(st.Digest, siteFile, &stored)
	if err != nil {
		return nil, err
	}

	// Other parties would notice a stop, and so learn that the counts have changed.
	if table != nil && stored.Noise != nil && stored.Contribution != nil {
		s.progress("your contribution is already made, so later changes of the table are ignored")
		table = nil
	}
	if table == nil {
		if stored.Contribution == nil {
			return nil, misuse("you have not contributed to study %s yet: name your table after it",
				st.Ref())
		}
		c.Usage, c.Resumed, c.record = stored.Usage, true, stored
		if stored.Noise == nil {
			return c, nil
		}
		return c, s.compareWithEarlier(ctx, c)
	}
	if c.Sums, err = table.Sums(); err != nil {
		return nil, misuse("%w", err)
	}
	encoded, err := c.Sums.MarshalBinary()
	if err != nil {
		return nil, fmt.Errorf("encode the sums: %w", err)
	}
	c.Usage = Usage{table.Rows, table.LeftOut, table.Partial, table.Read, table.NotRead}
	c.record = siteRecord{
		Name: st.File.Name, Ends: st.File.Ends, Usage: c.Usage, Footprint: table.Footprint(),
		Sums: abi.LabelledDigest("cerberus study sums 1", st.Digest[:], encoded),
	}
	if st.File.Private() {
		c.record.Noise = new(st.File.Mechanism())
	}
	c.byPerson = table.ByPerson
	c.warnings = slices.DeleteFunc(slices.Clone(table.Notes), func(note string) bool {
		return !study.IsWarning(note)
	})
	c.Resumed, c.SmallGroups = stored.Sums == c.record.Sums, table.Disclosures()
	if stored.Contribution != nil && !c.Resumed {
		return nil, tableChanged(st, stored)
	}
	if err := s.eraseKeysOfEnded(ctx); err != nil {
		return nil, err
	}
	return c, s.compareWithEarlier(ctx, c)
}

func (s *Session) mayJoin(ctx context.Context, st *Study, names Names) error {
	switch me := s.Client.Address(); {
	case st.File.People():
		return misuseOfTable(st)
	case !st.Aggregates(me):
		return refusal(protocol.ErrRole, "your address, %s, is not among the sites of study %s; use "+
			"the --home whose address you gave to the owner", me, st.Ref())
	default:
		return s.checkRunning(ctx, st, names)
	}
}

// Err returns the reasons for which [Session.Join] refuses, each with its remedy.
func (c *Consent) Err() error {
	if c.Resumed {
		return nil
	}
	var errs []error
	if known := c.knownSites(); known < knownSitesMin {
		errs = append(errs, refusal(ErrUnknownSites, "you know %d of the other sites, and need %d: if "+
			"the owner controls the others, the result is your own sums. Ask the sites themselves for "+
			"their addresses, and pass a table of address and name with --names", known, knownSitesMin))
	}
	if len(c.SmallGroups) > 0 && !c.options.AllowSmallGroups {
		errs = append(errs, refusal(ErrSmallGroups, "your sums could disclose a person:%s\nAsk the "+
			"owner for coarser groups, or accept the risk with --allow-small-groups",
			bullets(c.SmallGroups)))
	}
	if len(c.Overlaps) > 0 && !c.options.Again {
		errs = append(errs, refusal(ErrOverlap, "the difference between two results can expose a site "+
			"or a row that only one of them has:%s\nAccept the risk with --again", bullets(c.Overlaps)))
	}
	return errors.Join(append(errs, c.privacyErrors()...)...)
}

// knownSites counts names, because the addresses of one organisation do not protect each other's
// data, and neither do the user's own.
func (c *Consent) knownSites() int {
	known := make(map[string]bool)
	for _, site := range c.Study.File.Sites {
		known[strings.ToLower(c.options.Names[site])] = true
	}
	delete(known, "")
	delete(known, strings.ToLower(c.options.Names[c.me]))
	return len(known)
}

// Text returns the consent as lines for the user, without the question.
func (c *Consent) Text() string {
	var b strings.Builder
	file, owner := c.Study.File, c.Study.Opening.Owner
	fmt.Fprintf(&b, "Study %s, until %s: %s\n", c.Study.Ref(), file.Ends.Format(time.RFC3339),
		file.Purpose)
	sites := []string{"you"}
	for _, site := range file.Sites {
		if site != c.me {
			sites = append(sites, c.describe(site))
		}
	}
	fmt.Fprintf(&b, "Sites: %s. ", strings.Join(sites, ", "))
	if c.Study.Aggregates(owner) {
		fmt.Fprintf(&b, "Readers: these. Owner: %s.\n", c.describe(owner))
	} else {
		fmt.Fprintf(&b, "Readers: these and the owner, %s.\n", c.describe(owner))
	}
	fmt.Fprintf(&b, "%d rows%s", c.Rows, study.DescribeIncomplete(c.LeftOut, c.Partial))
	fmt.Fprintf(&b, ". Read: %s.", strings.Join(c.Read, ", "))
	if len(c.NotRead) > 0 {
		fmt.Fprintf(&b, " Not read: %s.", abi.Printable(strings.Join(c.NotRead, ", "), 1000))
	}
	fmt.Fprintf(&b, "\nReleased once, in a sum: %s.\n", strings.Join(file.Releases(), "; "))
	b.WriteString(c.guarantee())
	if len(c.SmallGroups) > 0 && (c.options.AllowSmallGroups || c.Resumed) {
		fmt.Fprintf(&b, "Your sums could disclose a person:%s\n", bullets(c.SmallGroups))
	}
	if len(c.Overlaps) > 0 && (c.options.Again || c.Resumed) {
		fmt.Fprintf(&b, "This study overlaps earlier ones:%s\n", bullets(c.Overlaps))
	}
	for _, warning := range c.warnings {
		b.WriteString(warning + "\n")
	}
	b.WriteString("You can leave until your share is made; a share cannot be taken back.\n" +
		"The share is your last step, and follows at once if all other sites have joined.\n")
	if file.Pay == 0 {
		b.WriteString("There is no pay.\n")
	} else {
		fmt.Fprintf(&b, "You get %s units.\n", file.Pay)
	}
	return b.String()
}

func (c *Consent) describe(who abi.Address) string {
	switch {
	case who == c.me:
		return "you"
	case c.options.Names[who] == "" && (c.options.Names != nil || !c.Resumed):
		return who.String() + " (unknown)"
	default:
		return c.options.Names.Of(who)
	}
}

func bullets(sentences []string) string { return "\n  " + strings.Join(sentences, "\n  ") }
