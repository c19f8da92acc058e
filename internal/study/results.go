package study

import "errors"

// ErrImpossible is returned for sums that no rows could have produced, so that a contributor must
// have sent a wrong vector.
var ErrImpossible = errors.New("the sums are impossible")

// Results are the solved sums of a study. All numbers are finite.
type Results struct {
	// Contributors is the number of sites or people in the sums.
	Contributors int `json:"contributors"`
	// Rows is the number of complete rows of all sites, or the number of people. In a private study
	// it is an estimate of all rows.
	Rows int64 `json:"rows"`
	// Incomplete is the number of further rows, which lack a value, and Missing counts those by
	// column. Version 1 records neither.
	Incomplete int64            `json:"incomplete,omitempty"`
	Missing    map[string]int64 `json:"missing,omitempty"`
	// Privacy is nil if the sums are exact.
	Privacy *Privacy `json:"privacy,omitempty"`
	// Analyses are in the order of [Study.Analyses].
	Analyses []Result `json:"analyses"`
}

// Result is the result of one analysis.
type Result struct {
	Kind Kind `json:"kind"`
	// Title is [Analysis.String].
	Title   string `json:"title"`
	Outcome string `json:"outcome,omitempty"`
	// Columns is [Analysis.On].
	Columns []string `json:"columns,omitempty"`
	// Rows is the number of rows that the analysis uses, if that exceeds [Results.Rows].
	Rows int64 `json:"rows,omitempty"`
	// Cells are those of a count or a mean. The last column varies fastest.
	Cells []Cell `json:"cells,omitempty"`
	// Fit is that of a regression.
	Fit *Fit `json:"fit,omitempty"`
}

// Cell is a group of rows.
type Cell struct {
	// Values has one value for each of [Result.Columns].
	Values []string `json:"values"`
	// Count can be negative in a private study.
	Count int64 `json:"count"`
	// Mean is nil in a count and in an empty cell.
	Mean *Estimate `json:"mean,omitempty"`
	// SD is the sample standard deviation of a mean of at least two rows.
	SD float64 `json:"sd,omitempty"`
}

// Estimate is a value with its uncertainty.
type Estimate struct {
	Value float64 `json:"value"`
	// SE is the standard error. It is 0 if Interval is nil.
	SE float64 `json:"se,omitempty"`
	// Interval is the 95 % confidence interval. It is nil without degrees of freedom, and in an
	// unchecked approximation over more than five sites.
	Interval *Interval `json:"interval,omitempty"`
}

// Interval is a confidence interval.
type Interval struct {
	Low  float64 `json:"low"`
	High float64 `json:"high"`
}

// Fit is a fitted regression.
type Fit struct {
	// Problem explains why there is no estimate. Terms is then empty.
	Problem string `json:"problem,omitempty"`
	// Approximate marks a logistic regression that is combined from the sites' own fits. Checked
	// reports that the sums show the approximation to hold, which those of version 1 cannot.
	Approximate bool `json:"approximate,omitempty"`
	Checked     bool `json:"checked,omitempty"`
	BySite      bool `json:"by_site,omitempty"`
	// Event is the outcome's second value, whose log odds a logistic regression predicts.
	Event string `json:"event,omitempty"`
	// Rows is the number of rows in the fit, if those of Separated are left out.
	Rows int64 `json:"rows,omitempty"`
	// Events is the number of the fit's rows with the event. Version 1 does not record it.
	Events int64 `json:"events,omitempty"`
	// Omitted names the values that have no term because no row has them, or with BySite because
	// they vary within no site. Separated describes those whose rows all have one outcome.
	Omitted   []string `json:"omitted,omitempty"`
	Separated []string `json:"separated,omitempty"`
	// Terms are in the columns' own units. The intercept is first, unless BySite is set.
	Terms []Term `json:"terms,omitempty"`
	// DF, Sigma and R2 are the residual degrees of freedom, the residual standard deviation and the
	// explained share of the variance of a linear regression, within sites if BySite is set.
	DF    int64   `json:"df,omitempty"`
	Sigma float64 `json:"sigma,omitempty"`
	R2    float64 `json:"r2,omitempty"`
}

// Term is a coefficient of a regression.
type Term struct {
	Estimate

	// Name is "intercept", a number's column, or a choice and its value, as in "sex: male".
	Name string `json:"name"`
	// Column is empty for the intercept.
	Column string `json:"column,omitempty"`
	// Level is the indicated value of a choice, and Reference its first value that has rows.
	Level     string `json:"level,omitempty"`
	Reference string `json:"reference,omitempty"`
	// P is the two-sided p-value. It is nil if Interval is.
	P *float64 `json:"p,omitempty"`
	// OddsRatio is the exponential of a logistic coefficient and of its interval, without SE.
	OddsRatio *Estimate `json:"odds_ratio,omitempty"`
}
