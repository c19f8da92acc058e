package main

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func TestListHeavy(t *testing.T) {
	var events, out strings.Builder
	events.WriteString("go: warning\n")
	if err := listHeavy(strings.NewReader(events.String()), &out); !errors.Is(err, errNoHeavy) {
		t.Errorf("a run without heavy tests gives the error %v", err)
	}

	const skip = "    a_test.go:1: " + slowtest.HeavyMessage + "\n"
	for _, e := range []event{
		{Package: module + "b/c", Test: "TestA/one", Output: skip},
		{Package: module + "b/c", Test: "FuzzB", Output: skip},
		{Package: module + "b/c", Test: "TestA/two_(2)", Output: skip},
		{Package: module + "a", Test: "TestA", Output: "slow test\n"},
		{Package: module + "a", Test: "TestC", Output: skip},
		{Package: module + "d", Test: "TestC", Output: "no compiler\n"},
	} {
		if err := json.NewEncoder(&events).Encode(e); err != nil {
			t.Fatal(err)
		}
	}

	const want = "./a ^(TestC|Example.*)$\n./b/c ^(TestA|FuzzB|Example.*)$\n"
	err := listHeavy(strings.NewReader(events.String()), &out)
	if err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", out.String(), err, want)
	}
}
