package hostcall_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

func typedManifest() *abi.Manifest {
	m := w.Manifest()
	m.Request = append(m.Request,
		abi.Field{Name: "x", Type: abi.FieldArray, Length: 2, Optional: true},
		abi.Field{Name: "on", Type: abi.FieldBoolean, Optional: true})
	return m
}

func parseTyped(members string) (*hostcall.Request, error) {
	return hostcall.ParseRequest(typedManifest(), []byte(`{`+members+`,"mode":"plain","note":""}`))
}

func TestArraysAndBooleansAreRefusedByName(t *testing.T) {
	for _, c := range []struct{ members, field, problem string }{
		{`"x":[]`, "x", "has length 0; the schema requires 2"},
		{`"x":[1,2,3]`, "x", "has length 3"},
		{`"x":[[1,2]]`, "x[0]", "is an array"},
		{`"x":[1,{"a":[2]}]`, "x[1]", "not a number"},
		{`"x":[1,null]`, "x[1]", "is null"},
		{`"x":[1,"2"]`, "x[1]", "not a number"},
		{`"x":[true,2]`, "x[0]", "not a number"},
		{`"x":[1,2,1e999]`, "x[2]", "finite"},
		{`"x":{"0":1,"1":2}`, "x", "requires an array"},
		{`"x":1`, "x", "requires an array"},
		{`"on":1`, "on", "requires true or false"},
		{`"on":"true"`, "on", "requires true or false"},
		{`"n":true`, "n", "requires a number"},
		{`"f":[1]`, "f", "requires an object"},
	} {
		_, err := parseTyped(c.members)
		e, ok := errors.AsType[*hostcall.RequestError](err)
		if !ok || e.Field != c.field || !strings.Contains(e.Problem, c.problem) {
			t.Errorf("%s: got %v, want %q of %q", c.members, err, c.problem, c.field)
		}
	}
}
