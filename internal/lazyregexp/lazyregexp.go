// Package lazyregexp has regular expressions that are compiled at their first use.
//
// A package variable of [regexp.MustCompile] is compiled at the start of every process, whatever
// its command, and a pattern with Unicode classes or counted repetitions takes up to a millisecond.
package lazyregexp

import (
	"regexp"
	"sync"
	"testing"
)

// A Regexp has those methods of [regexp.Regexp] that this module uses. It is safe for concurrent
// use.
type Regexp struct {
	compiled func() *regexp.Regexp
}

// New returns the expression of a pattern, whose first use panics if the pattern is invalid. In a
// test New itself panics, so a package's tests check all of its patterns.
func New(pattern string) *Regexp {
	re := deferred(pattern)
	if testing.Testing() {
		re.compiled()
	}
	return re
}

func deferred(pattern string) *Regexp {
	return &Regexp{sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })}
}

// FindAllStringIndex is [regexp.Regexp.FindAllStringIndex].
func (re *Regexp) FindAllStringIndex(s string, n int) [][]int {
	return re.compiled().FindAllStringIndex(s, n)
}

// FindAllStringSubmatch is [regexp.Regexp.FindAllStringSubmatch].
func (re *Regexp) FindAllStringSubmatch(s string, n int) [][]string {
	return re.compiled().FindAllStringSubmatch(s, n)
}

// FindString is [regexp.Regexp.FindString].
func (re *Regexp) FindString(s string) string {
	return re.compiled().FindString(s)
}

// FindStringIndex is [regexp.Regexp.FindStringIndex].
func (re *Regexp) FindStringIndex(s string) []int {
	return re.compiled().FindStringIndex(s)
}

// FindStringSubmatch is [regexp.Regexp.FindStringSubmatch].
func (re *Regexp) FindStringSubmatch(s string) []string {
	return re.compiled().FindStringSubmatch(s)
}

// FindStringSubmatchIndex is [regexp.Regexp.FindStringSubmatchIndex].
func (re *Regexp) FindStringSubmatchIndex(s string) []int {
	return re.compiled().FindStringSubmatchIndex(s)
}

// FindSubmatch is [regexp.Regexp.FindSubmatch].
func (re *Regexp) FindSubmatch(b []byte) [][]byte {
	return re.compiled().FindSubmatch(b)
}

// MatchString is [regexp.Regexp.MatchString].
func (re *Regexp) MatchString(s string) bool {
	return re.compiled().MatchString(s)
}

// ReplaceAllString is [regexp.Regexp.ReplaceAllString].
func (re *Regexp) ReplaceAllString(s, replacement string) string {
	return re.compiled().ReplaceAllString(s, replacement)
}

// Split is [regexp.Regexp.Split].
func (re *Regexp) Split(s string, n int) []string {
	return re.compiled().Split(s, n)
}

// SubexpIndex is [regexp.Regexp.SubexpIndex].
func (re *Regexp) SubexpIndex(name string) int {
	return re.compiled().SubexpIndex(name)
}
