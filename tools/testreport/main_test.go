package main

import (
	"strings"
	"testing"
)

func TestReport(t *testing.T) {
	const passing = `{"Action":"output","Package":"a","Test":"TestA","Output":"hidden\n"}
{"Action":"pass","Package":"a","Test":"TestA/serial","Elapsed":1}
{"Action":"pass","Package":"a","Test":"TestA/parallel","Elapsed":9}
{"Action":"pass","Package":"a","Test":"TestA","Elapsed":2}
{"Action":"pass","Package":"a","Test":"TestB","Elapsed":0.5}
{"Action":"output","Package":"a","Output":"PASS\n"}
{"Action":"output","Package":"a","Output":"ok  \ta\t9s\n"}
{"Action":"pass","Package":"a","Elapsed":9.5}
`
	const slowest = "\nSlowest packages:\n     9.5 s  a\n" +
		"\nSlowest tests:\n     9.0 s  a TestA/parallel\n     2.0 s  a TestA\n"
	for _, c := range []struct{ name, events, output, failed string }{
		{name: "passed"},
		{"failed", `{"Action":"output","Package":"b","Test":"TestC","Output":"=== RUN TestC\n"}
{"Action":"output","Package":"b","Test":"TestC","Output":"wrong\n"}
{"Action":"fail","Package":"b","Test":"TestC"}
{"Action":"output","Package":"b","Test":"TestD","Output":"hidden\n"}
{"Action":"skip","Package":"b","Test":"TestD"}
{"Action":"fail","Package":"b"}`, "wrong\n", "  b TestC\n  b\n"},
		{
			"messages", `{"Action":"output","Package":"b","Test":"TestC","Output":" c.go:1: one\n"}
{"Action":"output","Package":"b","Test":"TestC","Output":" c.go:2: two\n"}
{"Action":"output","Package":"b","Test":"TestC","Output":" c.go:3: three\n"}
{"Action":"output","Package":"b","Test":"TestC","Output":" c.go:4: four\n"}
{"Action":"output","Package":"b","Test":"TestC","Output":" level=INFO\n"}
{"Action":"fail","Package":"b","Test":"TestC"}
{"Action":"fail","Package":"b"}`,
			" c.go:1: one\n c.go:2: two\n c.go:3: three\n c.go:4: four\n level=INFO\n",
			"  b TestC\n    c.go:2: two\n    c.go:3: three\n    c.go:4: four\n  b\n",
		},
		{"does not compile", `go: warning
{"Action":"build-output","Output":"undefined: x\n"}
{"Action":"fail","Package":"b"}`, "go: warning\nundefined: x\n", "  b\n"},
		{
			"interrupted", `{"Action":"output","Package":"b","Test":"TestC","Output":"stack\n"}`,
			"stack\n", "  b\n",
		},
	} {
		want := "ok  \ta\t9s\n" + c.output + slowest
		if c.failed != "" {
			want += "\nFailed:\n" + c.failed
		}
		var out strings.Builder
		if ok := run(strings.NewReader(passing+c.events), &out, 2); ok != (c.failed == "") ||
			out.String() != want {
			t.Errorf("%s: got %t and\n%s\nwant\n%s", c.name, ok, out.String(), want)
		}
	}
}
