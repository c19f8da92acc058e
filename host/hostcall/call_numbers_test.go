package hostcall_test

import (
	"bytes"
	"encoding/binary"
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// The addresses of the arguments of request_numbers.
const atField, atKeys, atNumbers = 0, 100, 1 << 15

// numbersOf lays out a call of request_numbers, and returns its parameters.
func (g *guest) numbersOf(field, keys string, count uint64) []uint64 {
	g.put(atField, field)
	g.put(atKeys, keys)
	return []uint64{atField, uint64(len(field)), atKeys, uint64(len(keys)), atNumbers, count}
}

func (g *guest) float(at int) float64 {
	return math.Float64frombits(binary.LittleEndian.Uint64(g.memory[at:]))
}

func TestRequestNumbers(t *testing.T) {
	g := newEncode(t)
	g.want(abi.ErrnoNone, "request_numbers", g.numbersOf("f", "b\x00a\x00", 2)...)
	if b, a := g.float(atNumbers), g.float(atNumbers+8); !math.IsNaN(b) || a != 1.5 {
		t.Errorf("f.b is %v and f.a is %v, want NaN and 1.5", b, a)
	}

	most := strings.Repeat("a\x00", abi.FieldKeysMax)
	for _, c := range []struct {
		field, keys string
		count       uint64
		want        abi.Errno
	}{
		{"f", "", 0, abi.ErrnoNone},
		{"n", "\x00", 1, abi.ErrnoNone},
		{"f", most, abi.FieldKeysMax, abi.ErrnoNone},
		{"f", most + "a\x00", abi.FieldKeysMax + 1, abi.ErrnoRange},
		{"f", "a\x00", 2, abi.ErrnoRange},
		{"f", "a\x00b\x00", 1, abi.ErrnoRange},
		{"f", "a", 1, abi.ErrnoRange},
		{"f", strings.Repeat("a", 300) + "\x00", 1, abi.ErrnoRange},
		{"f", "c\x00", 1, abi.ErrnoName},
		{"f", "\x00", 1, abi.ErrnoName},
		{"nothing", "a\x00", 1, abi.ErrnoName},
		{"note", "\x00", 1, abi.ErrnoType},
	} {
		g.want(c.want, "request_numbers", g.numbersOf(c.field, c.keys, c.count)...)
	}

	for param, at := range map[int]uint64{2: 1<<16 - 1, 4: 1<<16 - 7} {
		params := g.numbersOf("f", "a\x00", 1)
		params[param] = at
		g.want(abi.ErrnoFault, "request_numbers", params...)
	}

	// This request has no fields at all.
	g = newDecode(t, 1)
	g.want(abi.ErrnoNone, "request_numbers", g.numbersOf("f", "a\x00", 1)...)
	g.want(abi.ErrnoName, "request_numbers", g.numbersOf("f", "c\x00", 1)...)
}

func TestRequestNumbersChargesForEachKey(t *testing.T) {
	price := func(keys int) uint64 {
		g := newEncode(t)
		params := g.numbersOf("n", strings.Repeat("\x00", keys), uint64(keys))
		g.want(abi.ErrnoNone, "request_numbers", params...)
		return g.run.Charged()
	}

	if each := (price(1001) - price(1)) / 1000; each < 100 {
		t.Errorf("a key costs %d units", each)
	}
}

// FuzzRequestNumbers compares each number with that of request_number, and checks that nothing is
// written outside of the buffer.
func FuzzRequestNumbers(f *testing.F) {
	f.Add("f", "a\x00b\x00", uint32(2), uint32(atNumbers))
	f.Add("f", "a\x00a\x00", uint32(2), uint32(atKeys))
	f.Add("n", "\x00", uint32(1), uint32(1<<16-8))
	f.Add("f", "a\x00", uint32(1<<29+1), uint32(math.MaxUint32))
	f.Fuzz(func(t *testing.T, field, keys string, count, at uint32) {
		if len(field) > atKeys || len(keys) > 1<<14 {
			return
		}
		g := newEncode(t)
		params := g.numbersOf(field, keys, uint64(count))
		params[4] = uint64(at)
		before := bytes.Clone(g.memory)

		result := g.call("request_numbers", params...)
		if err := g.run.Err(); err != nil {
			t.Fatal(err)
		}

		from, to := min(int(at), len(before)), min(int(at)+8*int(count), len(before))
		if !bytes.Equal(g.memory[:from], before[:from]) || !bytes.Equal(g.memory[to:], before[to:]) {
			t.Fatal("the call wrote outside of its buffer")
		}
		if result != 0 || from < atKeys+len(keys) {
			return
		}

		single := newEncode(t)
		for i, key := range strings.Split(keys, "\x00")[:count] {
			absent := single.call("request_number", single.numbersOf(field, key, 0)[:5]...) != 0
			got := g.float(from + 8*i)
			if absent != math.IsNaN(got) || !absent && got != single.float(atNumbers) {
				t.Errorf("key %q has %v", key, got)
			}
		}
	})
}
