package main

import (
	"bytes"
	"os"
	"testing"
)

func TestEveryTargetHasAWheelTag(t *testing.T) {
	platforms, err := parsePlatforms("")
	if err != nil {
		t.Fatal(err)
	}
	hooks, err := os.ReadFile("../../python/hatch_build.py")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range platforms {
		if !bytes.Contains(hooks, []byte(`"`+p.String()+`": `)) {
			t.Errorf("hatch_build.py has no tag for %s", p)
		}
	}
}

func TestWheelVersion(t *testing.T) {
	for version, want := range map[string]string{
		"v0.1.0":                                 "0.1.0",
		"v0.1.0-7-gabc123-dirty":                 "0.1.0+7.gabc123.dirty",
		"v0.1.0-dirty":                           "0.1.0+dirty",
		"v0.2.0-rc.1":                            "0.2.0rc1",
		"v0.2.0-RC10-7-gabc":                     "0.2.0rc10+7.gabc",
		"v0.2.0-alpha-7-gabc":                    "0.2.0a0+7.gabc",
		"v0.2.0-beta.2-dirty":                    "0.2.0b2+dirty",
		"v0.2.0-nightly.3":                       "0.2.0.dev0+nightly.3",
		versionAt("0.5.0-dev", "812", "0123456"): "0.5.0.dev0+812.g0123456",
		versionAt("0.5.0", "813", "abcdef0"):     "0.5.0",
		"b123456":                                "0+b123456",
		"73d09b4":                                "0+73d09b4",
	} {
		if got := wheelVersion(version); got != want {
			t.Errorf("%s is %s, want %s", version, got, want)
		}
	}
}
