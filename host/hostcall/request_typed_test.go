package hostcall_test

import (
	"encoding/binary"
	"errors"
	"math"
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
		{`"f":[1]`, "f", "no array of that name"},
	} {
		_, err := parseTyped(c.members)
		e, ok := errors.AsType[*hostcall.RequestError](err)
		if !ok || e.Field != c.field || !strings.Contains(e.Problem, c.problem) {
			t.Errorf("%s: got %v, want %q of %q", c.members, err, c.problem, c.field)
		}
	}
}

func TestGuestReadsArraysAndBooleans(t *testing.T) {
	for _, c := range []struct {
		members, field, key string
		want                float64
		errno               abi.Errno
	}{
		{`"x":[0.5,-2]`, "x", "0", 0.5, abi.ErrnoNone},
		{`"x":[0.5,-2]`, "x", "1", -2, abi.ErrnoNone},
		{`"x":[0.5,-2]`, "x", "2", 0, abi.ErrnoName},
		{`"x":[0.5,-2]`, "x", "01", 0, abi.ErrnoName},
		{`"x":[0.5,-2]`, "x", "+1", 0, abi.ErrnoName},
		{`"x":[0.5,-2]`, "x", "", 0, abi.ErrnoName},
		{`"x":[0.5,-2]`, "on", "", 0, abi.ErrnoAbsent},
		{`"on":true`, "x", "1", 0, abi.ErrnoAbsent},
		{`"on":true`, "on", "", 1, abi.ErrnoNone},
		{`"on":false`, "on", "", 0, abi.ErrnoNone},
		{`"on":true`, "on", "0", 0, abi.ErrnoName},
	} {
		req, err := parseTyped(c.members)
		if err != nil {
			t.Fatal(err)
		}
		args := abi.Args{{Name: "mode", Value: "plain"}}
		run, err := hostcall.NewEncode(abi.Digest{}, typedManifest(), args, req)
		if err != nil {
			t.Fatal(err)
		}

		g := newGuest(t, run)
		g.put(0, c.field)
		g.put(10, c.key)
		g.want(c.errno, "request_number", 0, uint64(len(c.field)), 10, uint64(len(c.key)), 200)
		if got := math.Float64frombits(binary.LittleEndian.Uint64(g.memory[200:])); got != c.want {
			t.Errorf("%s: %s[%s] = %v, want %v", c.members, c.field, c.key, got, c.want)
		}
	}
}
