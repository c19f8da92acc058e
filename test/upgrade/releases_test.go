package main

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/fixtures"
)

// TestSelectReleases checks that every archived release can be selected, alone or with all others.
func TestSelectReleases(t *testing.T) {
	archived, err := fixtures.Versions()
	if err != nil {
		t.Fatal(err)
	}
	all, err := selectReleases("all")
	if err != nil {
		t.Fatal(err)
	}
	var commits []string
	for _, r := range all {
		commits = append(commits, r.commit)
		one, err := selectReleases(r.commit)
		if err != nil || len(one) != 1 || one[0].commit != r.commit {
			t.Errorf("selectReleases(%q) = %v, %v", r.commit, one, err)
		}
	}
	if one, _ := selectReleases("latest"); len(one) != 1 || one[0].commit != commits[len(all)-1] {
		t.Errorf("the latest release is %v", one)
	}
	if usual, _ := selectReleases(""); len(usual) != 3 || usual[1].commit != lastObsolete {
		t.Errorf("the default releases are %v", usual)
	}
	slices.Sort(commits)
	if !slices.Equal(commits, archived) {
		t.Errorf("the releases are %v, but the archives are %v", commits, archived)
	}
	if _, err := selectReleases("0000000"); err == nil {
		t.Error("an unknown release was accepted")
	}
}
