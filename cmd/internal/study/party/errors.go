package party

import (
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/client"
)

// Each of these errors comes with [client.ErrRefused].
var (
	// ErrUnknown is returned when the cluster shows the user no study of the given name.
	ErrUnknown = errors.New("unknown study")
	// ErrOver is returned when a study has ended without a result, or can no longer get one.
	ErrOver = errors.New("the study is over")
	// ErrUnfinished is returned for the result of a study that still waits for a party.
	ErrUnfinished = errors.New("the study is not finished")
	// ErrShareGiven is returned for an attempt to leave after the user's share was made.
	ErrShareGiven = errors.New("the share was given")
	// ErrStoreDiffers is returned when the log has a step of the user that the store does not, as
	// after the restore of an old copy of the home.
	ErrStoreDiffers = errors.New("the store does not match the log")
	// ErrUnknownSites is returned when a site knows fewer than two of the others.
	ErrUnknownSites = errors.New("too few known sites")
	// ErrSmallGroups is returned when a site's sums could disclose a person.
	ErrSmallGroups = errors.New("small groups")
	// ErrOverlap is returned when a site has contributed one of the columns to another study.
	ErrOverlap = errors.New("overlap with another study")
	// ErrBudget is returned when a private study would exceed a site's privacy budget.
	ErrBudget = errors.New("the privacy budget is spent")
	// ErrExact is returned when a site's options are for a private study, but the study is exact.
	ErrExact = errors.New("the study adds no noise")
	// ErrPerson is returned when a private study cannot tell that each person has one row.
	ErrPerson = errors.New("unknown persons")
	// ErrTableChanged is returned when a site's table differs from the one that it has contributed.
	ErrTableChanged = errors.New("the table has changed")
)

// causedError is an error that also matches sentinels, whose texts it does not repeat.
type causedError struct {
	error

	causes []error
}

func (e causedError) Unwrap() []error { return append([]error{e.error}, e.causes...) }

// refusal returns an error that matches cause and [client.ErrRefused].
func refusal(cause error, format string, args ...any) error {
	return causedError{fmt.Errorf(format, args...), []error{cause, client.ErrRefused}}
}

// misuse returns an error that matches [client.ErrUsage].
func misuse(format string, args ...any) error {
	return causedError{fmt.Errorf(format, args...), []error{client.ErrUsage}}
}

// unverified reports that the log or a party's message failed a check.
func unverified(ref string, err error) error {
	return fmt.Errorf("%w: study %s: %w", client.ErrVerification, ref, err)
}
