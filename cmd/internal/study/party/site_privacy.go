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
	start := s.Now()
	table, err := read()
	if err != nil {
		return nil, err
	}

	for _, note := range table.Notes {
		if !study.IsWarning(note) { // The consent has those.
			s.progress(note)
		}
	}
	if !st.File.Private() {
		return table, nil
	}
	elapsed := s.Now().Sub(start)
	return table, retry.Sleep(ctx, paddedTime(elapsed)-elapsed)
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
	switch {
	case spending == nil && c.byPerson:
		return "The sums are exact, without noise.\n"
	case spending == nil:
		return "The sums are exact, without noise. Each row must be another person; if a person has\n" +
			"several, pass --person COLUMN.\n"
	}

	// 95 % of the noise lies within two standard deviations.
	margin := math.Ceil(2 * math.Sqrt(float64(spending.Variance)))
	factor := math.Ceil(10*math.Exp(c.Study.File.Epsilon)) / 10
	return fmt.Sprintf(guaranteeText, margin, factor, roundUp(spending.Total), spending.Budget)
}

const guaranteeText = `Before they are sent, your counts get random noise, usually below ±%.0f each.
  - The noise protects each person. Whether or not a person is in your table,
    any conclusion from the result is at most %.1f times as likely, apart from a
    chance of one in a million. That holds even if all other parties work
    together. Epsilon measures this risk; a smaller one is safer.
  - Readers can draw made-up rows from the result, and can pass both to anyone.
  - It does not protect your site: a value that only you have, including
    "missing", shows your counts up to the noise. Nor does it hide general
    findings that also apply to your people.
  - The risk grows with each study and each site that has the same person. With
    this study, your total epsilon is %.2f, of a budget of %v. Only this --home
    directory keeps that total; a restored backup forgets later studies.
`
