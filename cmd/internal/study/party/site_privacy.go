package party

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/privacy"
)

// BudgetDefault is the default of [JoinOptions.PrivacyBudget].
const BudgetDefault = 4

// readTimeMin is the least time that reading a table for a private study appears to take.
const readTimeMin = 2 * time.Second

// ReadTable calls read and reports the table's notes. A node can time the gap between two calls, so
// for a private study ReadTable returns only after [paddedTime].
func (s *Session) ReadTable(
	ctx context.Context, st *Study, read func() (*study.Table, error),
) (*study.Table, error) {
	start := time.Now()
	table, err := read()
	if err != nil {
		return nil, err
	}

	for _, note := range table.Notes {
		s.progress(note)
	}
	if !st.File.Private() {
		return table, nil
	}
	return table, retry.Sleep(ctx, time.Until(start.Add(paddedTime(time.Since(start)))))
}

// paddedTime rounds a duration up to [readTimeMin] times a power of two.
func paddedTime(elapsed time.Duration) time.Duration {
	padded := readTimeMin
	for padded < elapsed {
		padded *= 2
	}
	return padded
}

// A Spending is a site's account of its private studies, including the one that it joins.
type Spending struct {
	// Total is the epsilon of all those studies together, and Budget its limit.
	Total  float64 `json:"total_epsilon"`
	Budget float64 `json:"budget"`
	// Mechanism is the noise for this study.
	privacy.Mechanism
}

// Spending returns nil for an exact study.
func (c *Consent) Spending() *Spending {
	noise := c.record.Noise
	if noise == nil {
		return nil
	}
	return &Spending{
		Total:  privacy.Epsilon(c.spent + noise.Rho()),
		Budget: cmp.Or(c.options.PrivacyBudget, BudgetDefault), Mechanism: *noise,
	}
}

// privacyErrors compares a study's noise with the site's options. No error depends on the rows.
func (c *Consent) privacyErrors() (errs []error) {
	spending := c.Spending()
	if spending == nil {
		if c.options.OneRowPerPerson || c.options.PrivacyBudget != 0 {
			errs = append(errs, refusal(ErrExact, `this study has no "epsilon", so your sums would get no `+
				"noise: to send them all the same, omit --privacy-budget and --one-row-per-person"))
		}
		return errs
	}

	if !c.byPerson && !c.options.OneRowPerPerson {
		errs = append(errs, refusal(ErrPerson, "the noise hides one row of each person, and a person with "+
			"several is far less protected: name the column that identifies a person with --person, or "+
			"confirm with --one-row-per-person that no two rows are of one person"))
	}
	if spending.Total > spending.Budget {
		errs = append(errs, refusal(ErrBudget, "with this study, the private studies of this home would "+
			"have a total epsilon of %.2f, and your budget is %v: ask the owner for a smaller epsilon, or "+
			"accept the larger risk with --privacy-budget", roundUp(spending.Total), spending.Budget))
	}
	return errs
}

// roundUp rounds an epsilon up to two decimals.
func roundUp(epsilon float64) float64 { return math.Ceil(100*epsilon) / 100 }

// guarantee explains the protection of a study to a site's data steward.
func (c *Consent) guarantee() string {
	spending := c.Spending()
	if spending == nil {
		return "The sums are exact, without noise. Each row must be another person; if a person has\n" +
			"several, pass --person COLUMN.\n"
	}

	epsilon := c.Study.File.Epsilon
	return fmt.Sprintf(`Before they are sent, your counts get random noise of about ±%.0f each.
  - It protects each person: whether or not one is in your table, any conclusion
    from the result is at most %.1f times as likely, apart from a chance of one in
    a million. That holds even if all other parties work together.
  - It does not protect your site: a value that only you have, including
    "missing", shows your counts up to the noise. Nor does it hide general
    findings that also apply to your people.
  - Studies add up. With this one, this home has spent an epsilon of %.2f, of a
    budget of %v. Another home, or a restored backup, forgets that. A person who
    is at several sites is exposed by each.
`, math.Ceil(math.Sqrt(float64(spending.Variance))),
		math.Ceil(10*math.Exp(epsilon))/10, roundUp(spending.Total), spending.Budget)
}
