package study

import (
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// The limits of a study file.
const (
	// FileBytesMax bounds the file.
	FileBytesMax = signed.FileBytesMax
	// SitesMin and SitesMax bound the sites.
	SitesMin = signed.SitesMin
	SitesMax = signed.SitesMax
	// AggregatorsMin and AggregatorsMax bound the aggregators of a study of people.
	AggregatorsMin = signed.AggregatorsMin
	AggregatorsMax = signed.AggregatorsMax
	// NumbersMax bounds a site's vector, and BallotNumbersMax a person's.
	NumbersMax       = 4096
	BallotNumbersMax = 512
	// CoefficientsMax bounds the coefficients of a regression, including the intercept.
	CoefficientsMax = 64
	// PeopleMin and PeopleDefault are the smallest and the default [Study.Minimum].
	PeopleMin     = signed.PeopleMin
	PeopleDefault = 100
	// PeopleMax bounds the people in a study.
	PeopleMax = signed.PeopleMax
	// AttributesMax bounds the conditions on a member's attributes.
	AttributesMax = 4

	crossedMax = 3
	columnsMax = 128
	valuesMax  = 256
)

// Version is the newest version of the study file, that of private studies.
const Version = 3

// NoAnswer is the additional value of every question in a study of people.
const NoAnswer = "no answer"

// Missing is the additional value of every column in a private study.
const Missing = "missing"

// Study is a valid study file, as [Parse] returns it. It must not be modified.
type Study struct {
	// Version is that of the file, from 1 to [Version]. It selects the layout of a site's vector.
	Version int
	// Name has 1 to 40 lower-case letters, digits and hyphens.
	Name string
	// Purpose is one line of printable text.
	Purpose string
	// Ends is in UTC and in whole seconds. A date in the file means the last second of that day.
	Ends time.Time
	// Pay is the amount that each contributor receives.
	Pay      typed.Amount
	Columns  []Column
	Analyses []Analysis
	// Epsilon is the privacy loss that a person may suffer, or 0 if the sums are exact.
	Epsilon float64

	// Sites is empty in a study of people.
	Sites []abi.Address

	// Issuer, Members and Where are set in a study of people. Members is the digest of the issuer's
	// list, and Where is sorted by attribute.
	Issuer  abi.Address
	Members abi.Digest
	Where   []Condition

	// Aggregators equals Sites in a study of sites.
	Aggregators []abi.Address
	// Minimum and Most bound the contributors. In a study of sites both are the number of sites.
	Minimum, Most int

	file []byte
	// entriesInWords describes each entry of the file's analyses, in a private study.
	entriesInWords []string
}

// Condition is the inclusive range in which a member's attribute must lie.
type Condition struct {
	Attribute string
	Min, Max  uint32
}

// Column is a number or a choice.
type Column struct {
	Name string
	// Label, if not empty, replaces the name in reports. It can state a unit.
	Label string
	// Question is the text that people are shown. It can be empty.
	Question string
	// Range has the smallest and the largest value of a number, and is nil for a choice.
	Range []float64
	// Cuts divides a number into a choice. A value equal to a cut belongs to the higher group.
	Cuts []float64
	// Values are those of a choice, or the labels of the groups of Cuts, without [NoAnswer] or
	// [Missing].
	Values []string
}

// Kind is the kind of an analysis.
type Kind string

// The kinds of analyses.
const (
	Count    Kind = "count"
	Mean     Kind = "mean"
	Linear   Kind = "linear"
	Logistic Kind = "logistic"
)

// Analysis is one released table or regression.
type Analysis struct {
	Kind Kind
	// Outcome is the column that is averaged or predicted. A count has none.
	Outcome string
	// On names the crossed columns of a count, the groups of a mean, or the predictors.
	On []string
	// BySite gives each site its own intercept, which is not released.
	BySite bool
}

// String describes the analysis, as in "mean age by sex".
func (a Analysis) String() string {
	if a.Kind == Count && len(a.On) == 1 {
		return "counts of " + a.On[0]
	}
	if a.Kind == Count {
		return strings.Join(a.On, " by ")
	}
	if a.Kind == Mean {
		return strings.Join(append([]string{"mean " + a.Outcome}, a.On...), " by ")
	}
	text := string(a.Kind) + " regression of " + a.Outcome + " on " + strings.Join(a.On, ", ")
	if a.BySite {
		text += ", within sites"
	}
	return text
}

func (a Analysis) regression() bool { return a.Kind == Linear || a.Kind == Logistic }

// columns returns the names of all columns that the analysis uses, with the outcome last.
func (a Analysis) columns() []string {
	if a.Kind == Count {
		return a.On
	}
	return append(slices.Clone(a.On), a.Outcome)
}

// File returns the bytes that the study was parsed from.
func (s *Study) File() []byte { return slices.Clone(s.file) }

// People reports whether the contributors are people rather than sites.
func (s *Study) People() bool { return !s.Issuer.IsZero() }

// Private reports whether the sites add noise to their counts.
func (s *Study) Private() bool { return s.Epsilon > 0 }

// Column returns the column with the given name, or nil.
func (s *Study) Column(name string) *Column {
	if i := s.index(name); i >= 0 {
		return &s.Columns[i]
	}
	return nil
}

func (s *Study) index(name string) int {
	return slices.IndexFunc(s.Columns, func(c Column) bool { return c.Name == name })
}

// Unchecked reports whether the study has a logistic regression that cannot show when its
// approximation fails, because the file has version 1.
func (s *Study) Unchecked() bool {
	logistic := func(a Analysis) bool { return a.Kind == Logistic }
	return s.Version == 1 && slices.ContainsFunc(s.Analyses, logistic)
}

// Releases describes each analysis for a contributor's consent.
func (s *Study) Releases() []string {
	if s.Private() {
		noise := "all with noise, for an epsilon of " + formatNumber(s.Epsilon)
		return append(slices.Clone(s.entriesInWords), noise)
	}

	texts := make([]string, 0, len(s.Analyses)+1)
	for _, a := range s.Analyses {
		text := a.String()
		if a.regression() {
			text = "a " + text
		}
		if s.exact(a) && len(a.On) > 1 {
			text += ", with the rows of each combination of these"
		}
		texts = append(texts, text)
	}
	if s.countsMissing() {
		texts = append(texts, "the number of missing values in each column")
	}
	return texts
}
