package health_test

import (
	"cmp"
	"fmt"
	"iter"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/health"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// fixture is a cluster with one asset and its one blob. Nodes are numbered from 1.
type fixture struct {
	// nodes has a letter for each node: a is alive, s silent, l left out by a recovery, and r refuses
	// the seal.
	nodes, holders, members string
	kind, sealKind          string
	copies, day             int
	final, force            bool
	remove                  byte
	// regions are those of the blob. Only node 1 is in "eu".
	regions []string
}

func addresses(digits string) (list []abi.Address) {
	for _, d := range digits {
		list = append(list, abi.Address{byte(d - '0')})
	}
	return list
}

func (f fixture) record() []byte {
	text := "cluster c\nname x\ndate 2030-01-01\nlast-day 2030-01-31\nkind " + f.sealKind + "\n"
	for _, m := range addresses(f.members) {
		text += fmt.Sprintf("member 0x%x\n", m[:])
	}
	return []byte(text)
}

func (fixture) ClusterID() string           { return "c" }
func (fixture) StudyAssets() []health.Asset { return nil }
func (f fixture) CopiesWanted([]string) int { return cmp.Or(f.copies, 2) }

func (f fixture) Assets() []health.Asset {
	if f.kind == "" {
		return nil
	}
	return []health.Asset{
		{Kind: f.kind, Name: "x", Blobs: []abi.Digest{{1}}, Record: f.record(), Final: f.final},
	}
}

func (f fixture) Holders(abi.Digest) ([]abi.Address, bool) { return addresses(f.holders), true }

func (f fixture) Placements() iter.Seq2[[]abi.Address, []string] {
	return func(yield func([]abi.Address, []string) bool) { yield(addresses(f.holders), f.regions) }
}

// findings returns the checks with findings at node 1, each as its severity, name and detail.
func (f fixture) findings() (text string) {
	cfg := health.Config{
		State: f, Self: abi.Address{1}, Now: time.Date(2030, 1, 1+f.day, 12, 0, 0, 0, time.UTC),
		Has: func(abi.Digest) bool { return strings.Contains(f.holders, "1") },
	}
	for i, letter := range f.nodes {
		address, digest := abi.Address{byte(i + 1)}, abi.Digest{}
		if letter == 'r' {
			digest = abi.SumDigest(f.record())
		}
		cfg.Nodes = append(cfg.Nodes, &cerberusv1.Node{
			Address: address[:], Alive: letter != 's', Health: &cerberusv1.NodeHealth{
				RefusedSeals: []*cerberusv1.RefusedSeal{{Digest: digest[:], Reason: "not_a_member"}},
			},
		})
		if n := cfg.Nodes[i]; letter == 'l' {
			n.Alive, n.Voter, n.Suffrage = false, true, cerberusv1.Suffrage_SUFFRAGE_NONE
		}
	}
	cfg.Nodes[0].Region = "eu"
	if gone := (abi.Address{f.remove}); f.remove != 0 {
		cfg.Removal = &cerberusv1.RemoveNodeRequest{Address: gone[:], Force: f.force}
	}
	h := &cerberusv1.ClusterHealth{}
	health.New(cfg).Survey(h)
	for _, c := range health.Checks(h, cfg.Nodes) {
		if c.Severity != 0 {
			text += fmt.Sprintf("%d %s: %s\n", c.Severity, c.Name, c.Detail)
		}
	}
	return text
}

func expect(t *testing.T, f fixture, pattern string) {
	t.Helper()
	if got := f.findings(); !regexp.MustCompile("^" + pattern).MatchString(got) {
		t.Errorf("%+v:\ngot  %s\nwant %s", f, got, pattern)
	}
}

func TestCopies(t *testing.T) {
	eu := []string{"eu"}
	expect(t, fixture{kind: "library", nodes: "a", holders: "1"}, "$")
	expect(t, fixture{kind: "library", nodes: "aaa", holders: "23"}, "$")
	expect(t, fixture{nodes: "aaa", holders: "1", regions: eu}, "$")
	expect(t, fixture{nodes: "aaa", holders: "1"}, "2 copies: the cluster has too few copies of 1 ")
	expect(t, fixture{nodes: "aaa"}, "1 blobs: the cluster has no copy of 1 .*\n$")
	expect(t, fixture{kind: "setup", nodes: "aaa", holders: "1"}, "2 copies: the setup .* 1 of 2")
	expect(t, fixture{kind: "study", nodes: "aas", holders: "13"}, "2 copies: study x .* 1 of 2")
	expect(t, fixture{kind: "brain", nodes: "aaa", holders: "1", copies: 1}, "1 copies: Brain x would")
	expect(t, fixture{kind: "brain", nodes: "aas", holders: "3"}, "3 blobs: Brain x .*Start 0x03")
	expect(t, fixture{kind: "brain", nodes: "all", holders: "23"}, "3 blobs: .*hold. After a recovery")
	expect(t, fixture{kind: "study", nodes: "a"}, "3 blobs: study x has lost.*study leave")
	expect(t, fixture{kind: "study", nodes: "a", final: true}, "1 blobs: study x has lost")

	f := fixture{kind: "library", nodes: "aaa", holders: "1", remove: 1}
	expect(t, f, "2 copies: library x .* 1 of 2")
	f.force = true
	expect(t, f, "3 blobs: library x has lost")
	expect(t, fixture{kind: "brain", nodes: "aas", holders: "3", remove: 3}, "3 blobs: .* has lost")
	expect(t, fixture{nodes: "aaa", holders: "1", regions: eu, remove: 1}, "1 blobs: .* no copy")
}

func TestSeals(t *testing.T) {
	for _, test := range []struct {
		kind, nodes, members string
		day                  int
		want                 string
	}{
		{"list", "a", "1", 0, "$"},
		{"brain", "a", "1", 0, "$"},
		{"list", "aaa", "12", 0, "$"},
		{"brain", "aaa", "123", 0, "$"},
		{"list", "aaa", "1", 0, "1 seals: seal x has no member to spare"},
		{"brain", "aaa", "12", 0, "1 seals: seal x has no member to spare"},
		{"list", "aas", "13", 0, "2 seals: seal x has 1 of 2 members.*0x03.* is silent"},
		{"brain", "aas", "13", 0, "3 seals: seal x cannot be asked"},
		{"list", "aaa", "4", 0, "3 seals: .*0x04.* is not in the cluster.*seal set x --member"},
		{"brain", "aas", "123", 0, "2 seals: .*`cerberus seal set x`.*repeating --member"},
		{"list", "aar", "3", 0, "3 seals: .*--seals-of"},
		{"list", "a", "1", 30, "1 seals: seal x expires after 2030-01-31"},
		{"list", "a", "1", 31, "3 seals: .*its last day was 2030-01-31"},
	} {
		expect(t, fixture{
			kind: "seal", holders: "12", sealKind: test.kind, nodes: test.nodes, members: test.members,
			day: test.day,
		}, test.want)
	}
}

// Without a survey, nothing may be claimed about copies or seals.
func TestChecksWithoutSurvey(t *testing.T) {
	checks := health.Checks(&cerberusv1.ClusterHealth{
		Unavailable: []*cerberusv1.Unavailable{{Kind: "library", Name: "x\x1b"}},
	}, nil)
	if len(checks) != 1 || !checks[0].Failed() || strings.Contains(checks[0].Detail, "\x1b") {
		t.Errorf("%+v", checks)
	}
}
