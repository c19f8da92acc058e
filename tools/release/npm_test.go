package main

import "testing"

func TestNPMVersion(t *testing.T) {
	for version, want := range map[string]string{
		"v0.1.0":                  "0.1.0",
		"v0.1.0-rc.1":             "0.1.0-rc.1",
		"v0.1.0-dirty":            "0.1.0-dirty",
		"v0.1.0-7-g0123456-dirty": "0.1.0-7-g0123456-dirty",
		"0123456":                 "0.0.0-" + stampTime().UTC().Format("20060102150405") + "-0123456",
	} {
		if got := npmVersion(packageVersion(version, stampTime())); got != want {
			t.Errorf("%s is %s, want %s", version, got, want)
		}
	}
}

func TestNPMNames(t *testing.T) {
	platforms, err := parsePlatforms("")
	if err != nil {
		t.Fatal(err)
	}
	var names string
	for _, p := range platforms {
		system, cpu := p.npmNames()
		names += " " + system + "-" + cpu
	}
	// js/src/program.ts has the same list.
	if want := " linux-x64 linux-arm64 darwin-arm64 win32-x64"; names != want {
		t.Errorf("got%s, want%s", names, want)
	}
}
