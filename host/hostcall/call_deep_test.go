package hostcall_test

import (
	"encoding/binary"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

func TestBoundAndDiagonals(t *testing.T) {
	m := w.Manifest()
	m.Params, m.CheckedBy = "insecure-10b", abi.CheckRerun
	run, err := hostcall.NewInfer(abi.Digest{1}, m, args(t))
	if err != nil {
		t.Fatal(err)
	}
	g := newGuest(t, run)
	g.put(0, "x")
	const one, huge, minusOne = 1024, 1032, 1<<32 - 1
	binary.LittleEndian.PutUint64(g.memory[one:], 1)
	binary.LittleEndian.PutUint64(g.memory[huge:], 1<<32+1)
	x, table := uint64(g.call("input", 0, 1)), uint64(g.call("constant", one, 1, 0))
	try := func(code abi.Errno, name string, params ...uint64) {
		t.Helper()
		before := run.Recorded()
		if g.want(code, name, params...); (run.Recorded() > before) != (code == abi.ErrnoNone) {
			t.Errorf("%s%v costs %d", name, params, run.Recorded()-before)
		}
	}
	try(abi.ErrnoNone, "bound", x, 1)
	try(abi.ErrnoRange, "bound", x, minusOne)
	try(abi.ErrnoType, "bound", table, 1)
	try(abi.ErrnoNone, "diagonals", x, table, one, 1, 1, 0, 4)
	try(abi.ErrnoRange, "diagonals", x, table, huge, 1, 1, 0, 4)
	try(abi.ErrnoRange, "diagonals", x, table, one, minusOne, 1, 0, 4)
	try(abi.ErrnoRange, "diagonals", x, table, one, 1, 0, 0, 4)
	try(abi.ErrnoRange, "diagonals", x, table, one, 1, 1, 0, minusOne)
	try(abi.ErrnoFault, "diagonals", x, table, minusOne, 1, 1, 0, 4)
	try(abi.ErrnoHandle, "diagonals", x, 0, one, 1, 1, 0, 4)
}
