package state

import (
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// The golden entries are of every type as it was first written, in hexadecimal, with the
// word of the answer. They stay, and what they lead to stays the same.
const (
	goldenEntries1 = "testdata/formats/v1/entries.txt"
	goldenEntries2 = "testdata/formats/v2/entries.txt"
	goldenEntries3 = "testdata/formats/v3/entries.txt"
	goldenEntries4 = "testdata/formats/v4/entries.txt"
	goldenEntries5 = "testdata/formats/v5/entries.txt"
	goldenEntries6 = "testdata/formats/v6/entries.txt"
	goldenEntries7 = "testdata/formats/v7/entries.txt"
	goldenEntries8 = "testdata/formats/v8/entries.txt"
)

func TestGoldenEntries(t *testing.T) {
	const cleanup = "expire-leases by=n1\nexpire-blobs by=n1\nprune by=n1 before=99999\n" +
		"forget by=n1 name=out\n"
	types := map[raftlogv1.CommandType]bool{}
	for _, g := range []struct {
		file, lines string
		version     uint16
		want        string
	}{
		{
			goldenEntries1, goldenScript + cleanup, 1,
			"sha256:2aae80fc6955416a2a40361468dbe925102b6ba8f6c07cf06a738c140826ecc8",
		},
		{
			goldenEntries2, goldenScript + attestedScript + cleanup, 2,
			"sha256:dfa03693d56e46c4b40beb12023af3f73066ab4d59a2b86182f6f010c5d11e7b",
		},
		{
			goldenEntries3, clusterScript + "prune by=n1 before=99999 forget=yes\n", 3,
			"sha256:8d39cf9aec8745dcd67e690c208f455cacf858d5d302f47f02759a048cc7f11b",
		},
		{
			goldenEntries4, clusterScript + levelScript, 4,
			"sha256:abc1f8bbab42a68af2a807c081fd89ffce26cd9788480f9f5061c96d11806988",
		},
		{
			goldenEntries5, clusterScript + levelScript + libraryScript, 5,
			"sha256:f043bbf033c3e9349bcb7a7e953747d488753d6676d8673e87ffac66b2bcd679",
		},
		{
			goldenEntries6, clusterScript + levelScript + libraryScript + networkScript, 6,
			"sha256:08927ae8c8f5696dd2ed20c3b0655f1ed3aba90b23fe52a7b179670b8ab1dd27",
		},
		{
			goldenEntries7,
			clusterScript + levelScript + libraryScript + networkScript + promiseScript, 7,
			"sha256:e96e8eb2427bcced513353cd69661d02ea0fb7ad0531fac49b7d0e72d3242318",
		},
		{
			goldenEntries8, languageScript, 8,
			"sha256:f634e0990e2f153de1a5cf5270a072e41a7c5766b5ca99a14f8f815cbb2ec483",
		},
		{
			"testdata/formats/v8/rewound.txt", timeScript, 8,
			"sha256:794eaf6afd40bd9164f1f757c99d6522fec52e63493913b2c3a0998912f366c9",
		},
		{
			"testdata/formats/v8/seals.txt", sealScript, 8,
			"sha256:024e74685a224c7a8c5d909b40b91b2daff064c835b00dc04833f4bf157ad85d",
		},
		{
			"testdata/formats/v8/studies.txt", studyScript(), 8,
			"sha256:d949391089a3b5413149859b73ff05caa5856efeb0be05ea6b4cc977497ce2af",
		},
		{
			"testdata/formats/v9/pools.txt", poolScript(), 9,
			"sha256:3eed38df1175639344936a39b0cafa5a0ae813fe094160e194638bdeb0da2654",
		},
		{
			"testdata/formats/v9/standing.txt", standingScript, 9,
			"sha256:7850810fe4ba04769c0407ffe699b12b5e92d98b9e26f87dc6a6d5ae565cd9fb",
		},
		{
			"testdata/formats/v11/kept.txt", keptScript, 11,
			"sha256:8ec57eafe91d55eb0219a3164124d2ae316d6e516f62529a9816d6d9d81f18c3",
		},
	} {
		if goldentest.Missing(g.file) {
			writeGoldenEntries(t, g.file, g.lines)
		}
		s := applyGolden(t, g.file, types)
		if got := abi.SumDigest(encodeAs(t, s, g.version)).String(); got != g.want {
			t.Errorf("the entries of %s lead to state %s, want %s", g.file, got, g.want)
		}
	}
	if len(types) != len(raftlogv1.CommandType_name)-1 {
		t.Errorf("%d of %d types are there", len(types), len(raftlogv1.CommandType_name)-1)
	}
}

// applyGolden applies the entries of a file to an empty state.
func applyGolden(t *testing.T, file string, types map[raftlogv1.CommandType]bool) *State {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	s := New()
	for line := range strings.Lines(string(b)) {
		text, want, _ := strings.Cut(strings.TrimSpace(line), " ")
		entry, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		cmd, bad := decodeCommand(entry, s.level)
		if bad != nil {
			t.Fatal(bad)
		}
		types[cmd.kind] = true
		if resp, _ := s.Apply(s.Index()+1, entry); resp.Code.String() != want {
			t.Errorf("entry %d, %s: %v, want %s", s.Index(), cmd.kind, resp.Err(), want)
		}
	}
	return s
}

func writeGoldenEntries(t *testing.T, file, lines string) {
	t.Helper()
	x := newScript(t)
	var out strings.Builder
	for line := range strings.Lines(lines) {
		if strings.HasPrefix(line, "at ") {
			x.command(line)
			continue
		}
		entry := x.entry(line)
		x.index++
		resp, _ := x.s.Apply(x.index, entry)
		if resp.Fence != 0 {
			x.fences[x.names[resp.Task.String()]] = resp.Fence
		}
		fmt.Fprintf(&out, "%x %s\n", entry, resp.Code)
	}
	if err := os.WriteFile(file, []byte(out.String()), 0o600); err != nil {
		t.Fatal(err)
	}
}
