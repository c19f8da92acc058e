package seal

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const (
	// poolWord is the word for the pool of a seal in --allow and in the output.
	poolWord = "anybody"
	// validDaysMax bounds --valid.
	validDaysMax = 3650
)

// termsFlags are the flags of "seal publish" and "seal set".
type termsFlags struct {
	name, valid, price string
	quotasFrom         string
	versionOf          string
	members, allow     []string
	brain              uint16
	allowCopy          bool
}

func (f *termsFlags) add(c *cobra.Command) {
	flags := c.Flags()
	flags.StringSliceVar(&f.members, "member", nil,
		"`address` of a node that holds the secret; repeat it for all of them, up to 7")
	flags.StringSliceVar(&f.allow, "allow", nil, "`quota` of questions, repeatable: ADDRESS=N for an "+
		"account, anybody=N for all others together, ADDRESS=anybody to make it one of those")
	flags.StringVar(&f.quotasFrom, "quotas-from", "",
		"take over the seal's quotas from the cluster with this `ID`; counts begin at 0")
	flags.StringVar(&f.versionOf, "version-of", "",
		"let the sales and renewals of the seal with this `name` cover this one")
	flags.StringVar(&f.valid, "valid", "",
		"`days` until the seal expires (default: as before, or 40d)")
	flags.StringVar(&f.price, "price", "", "price of a question in `units`; 0 for free")
	flags.Uint16Var(&f.brain, "brain", 0,
		"Brain `number` for booking questions (default with a price: the lowest available)")
	addAllowCopy(c, &f.allowCopy)
}

func addAllowCopy(c *cobra.Command, allow *bool) {
	c.Flags().BoolVar(allow, "allow-copy", false,
		"accept quotas that are large enough to copy a linear model")
}

// parse returns the terms, or a usage error.
func (f *termsFlags) parse() (publish.SealTerms, error) {
	terms := publish.SealTerms{
		Name: f.name, Brain: abi.BrainID(f.brain), AllowCopy: f.allowCopy,
		Allow: map[abi.Address]uint64{}, QuotasFrom: f.quotasFrom, VersionOf: f.versionOf,
	}

	for _, text := range f.members {
		member, err := abi.ParseAddress(text)
		if err != nil {
			return terms, usage.Errorf("--member: %w", err)
		}
		terms.Members = append(terms.Members, member)
	}

	seen := map[string]bool{}
	for _, text := range f.allow {
		who, value, _ := strings.Cut(text, "=")
		if seen[strings.ToLower(who)] {
			return terms, usage.Errorf("--allow names %s twice", who)
		}
		seen[strings.ToLower(who)] = true
		if err := addQuota(&terms, who, value); err != nil {
			return terms, usage.Errorf("--allow %s: %w", text, err)
		}
	}

	if f.valid != "" {
		valid, err := parseDays("--valid", f.valid)
		if err != nil {
			return terms, err
		}
		terms.Valid = valid
	}

	if f.price != "" {
		price, err := cli.ParseTypedAmount(f.price)
		if err != nil {
			return terms, usage.Errorf("--price: %w", err)
		}
		terms.Price = price.String()
	}
	return terms, nil
}

// parseDays reads the value of a flag that takes a number of days.
func parseDays(flag, text string) (time.Duration, error) {
	days, err := strconv.ParseUint(strings.TrimSuffix(text, "d"), 10, 16)
	if err != nil || days == 0 || days > validDaysMax {
		return 0, usage.Errorf("%s %s: give 1 to %d days, such as 40d", flag, text, validDaysMax)
	}
	return time.Duration(days) * 24 * time.Hour, nil
}

// addQuota applies one value of --allow.
func addQuota(terms *publish.SealTerms, who, value string) error {
	n, err := strconv.ParseUint(value, 10, 64)
	if err != nil && (value != poolWord || who == poolWord) {
		return fmt.Errorf("write ADDRESS=N or %s=N, where N is a number of questions", poolWord)
	}
	if who == poolWord {
		terms.Anybody = &n
		return nil
	}

	account, err := abi.ParseAddress(who)
	switch {
	case err != nil:
		return err
	case value == poolWord:
		terms.Pooled = append(terms.Pooled, account)
	default:
		terms.Allow[account] = n
	}

	return nil
}
