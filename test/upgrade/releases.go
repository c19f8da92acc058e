package main

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// firstRelease is the commit of the oldest release.
	firstRelease = "73d09b4"
	// lastObsolete is the commit of the last release whose nodes the current binary refuses.
	lastObsolete = "37272c9"
)

// release describes a released version and its archive in package fixtures.
type release struct {
	commit string
	// nodeFlags are the flags that the archived node needs besides its data directory.
	nodeFlags []string
	// vendor reports that the archived node is a vendor's, which needs the archived home directory.
	vendor bool
	// verifyFlags are the flags that `cerberus verify` needs for bundle, which is an archived bundle,
	// receipt, certificate or result of a study.
	verifyFlags []string
	bundle      string
	// reader is the home directory of the client that asked, if that is not the admin.
	reader string
	// sealed, if not nil, has the arguments of `cerberus ask` with which that client gets
	// sealedLabel. They replace the usual question, whose Brain the archived node lacks.
	sealed      []string
	sealedLabel string
}

// releases lists the releases, oldest first.
func releases() []release {
	return []release{
		{
			commit: firstRelease,
			bundle: "sentiment.bundle", verifyFlags: []string{"--allow-development-setup"},
		},
		{
			commit: "43a815d",
			bundle: "batched.bundle",
			nodeFlags: []string{
				"--region", "eu-de", "--account", "0xe8749a35bc39c6ed4d89ddb01b24adfc288e9839",
			},
		},
		{commit: "872348e", bundle: "operator.bundle"},
		{
			commit: "27f603a", reader: "homes/reader",
			bundle: "pool.bundle", verifyFlags: []string{"--with", "brains"},
			nodeFlags: []string{"--seals-of", "0xa38b6545ea27e1406f6f9aeb553a6e81a6f6b3c5"},
			sealed:    []string{"cellar", "@brains/wines.csv", "--row", "1"}, sealedLabel: "third",
		},
		{
			commit: "2554319", reader: "homes/buyer", vendor: true,
			bundle:      "rows.receipt",
			verifyFlags: []string{"--voters", "0x3239830efef0f7a20298b805b09f0eb1665f8528"},
			sealed:      []string{"lin", "@tables/short.csv", "--row", "1", "--max-price", "0.01"},
			sealedLabel: "default",
		},
		{
			commit: "e6615b7", reader: "homes/buyer", vendor: true,
			bundle: "audit/17.certificate",
			verifyFlags: []string{
				"--rows", "audit/dispute/rows.jsonl", "--scores", "audit/dispute/scores.jsonl",
			},
			sealed:      []string{"lin", "@tables/short.csv", "--row", "1", "--max-price", "0.01"},
			sealedLabel: "repaid",
		},
		{
			commit: lastObsolete, reader: "homes/buyer", vendor: true,
			bundle:      "study/screening.result",
			sealed:      []string{"risk", "@tables/long.csv", "--row", "1", "--max-price", "0.01"},
			sealedLabel: "0",
		},
		{
			commit: "ebe8f1d", reader: "homes/buyer", vendor: true,
			bundle: "proofs/served.bundle",
			sealed: []string{"matcher", "x=0.4,0.5,-0.2,0.1"}, sealedLabel: "ash",
		},
	}
}

// rolls reports whether nodes and clients of the release work with those of the current binary.
func (r release) rolls() bool {
	index := func(commit string) int {
		return slices.IndexFunc(releases(), func(r release) bool { return r.commit == commit })
	}
	return index(r.commit) > index(lastObsolete)
}

// selectReleases returns the release with the given commit, the last one for "latest", or all for
// "all". If commit is empty, it returns the oldest, the latest and [lastObsolete]; the data of the
// others is opened by TestReleased.
func selectReleases(commit string) ([]release, error) {
	all := releases()
	switch commit {
	case "":
		usual := []string{firstRelease, lastObsolete, all[len(all)-1].commit}
		isOther := func(r release) bool { return !slices.Contains(usual, r.commit) }
		return slices.DeleteFunc(all, isOther), nil
	case "all":
		return all, nil
	case "latest":
		return all[len(all)-1:], nil
	}
	known := []string{"latest", "all"}
	for _, r := range all {
		if r.commit == commit {
			return []release{r}, nil
		}
		known = append(known, r.commit)
	}
	return nil, fmt.Errorf("unknown release %q: -from accepts %s", commit, strings.Join(known, ", "))
}
