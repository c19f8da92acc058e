package toolchain_test

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
)

func TestCheckFailsRootOfZero(t *testing.T) {
	dir := createFrom(t, toolchain.Go, map[string]string{
		toolchain.ManifestFile: "nearest/manifest.json",
		"main.go":              "nearest/main.go",
	})

	// Each row lies exactly on a centre.
	var centres []byte
	rows := "x,y,z,label\n"
	for i := range 10 {
		for _, value := range []float64{float64(i)/8 - 0.5, 0.25, float64(i%3) / 4} {
			centres = binary.LittleEndian.AppendUint64(centres, math.Float64bits(value))
			rows += fmt.Sprint(value, ",")
		}
		rows += "near\n"
	}
	write(t, filepath.Join(dir, "model.bin"), string(centres))
	b := build(t, dir)

	r := checkRows(t, b, rows)
	wantText(t, r.Text(), "0 of 10 rows pass\n", "decode can fail within the error of encryption", "clamp")
	if r.Table.Open > 0 {
		t.Errorf("%d failed rows are also called open", r.Table.Open)
	}

	// The squared distance of 0.0001 is within what a proof allows, but far above the real noise.
	r = checkRows(t, b, "x,y,z,label\n-0.49,0.25,0,near\n")
	wantText(t, r.Text(), "1 of 1 rows pass")
}

func TestCheckFailsOnlyRowsNearTheEdge(t *testing.T) {
	for _, plain := range []bool{true, false} {
		brain := small{weights: []float64{1, -1}, in: 4, out: 8, plain: plain, value: "sqrt(y)"}
		b := brain.build(t)
		edge := numberAfter(t, checkRows(t, b, "a,b,value\n1,1,0\n").Text(), "by up to")

		// The message has two digits, so no row lies within a tenth of the edge.
		random := rand.New(rand.NewPCG(3, 4))
		table, want := "a,b,value\n", []int{}
		for line := 2; line < 40; line++ {
			low, y := 3*random.Float64(), edge*math.Pow(10, 0.05+2*random.Float64())
			if random.IntN(3) == 0 {
				y, want = edge*(0.1+0.8*random.Float64()), append(want, line)
			}
			table += fmt.Sprintf("%.17f,%.17f,%.3f\n", low+y, low, math.Sqrt(y))
		}

		var got []int
		for _, f := range checkRows(t, b, table).Table.Failures {
			if got = append(got, f.Line); !strings.Contains(f.Problem, "error of encryption") {
				t.Errorf("line %d: %s", f.Line, f.Problem)
			}
		}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("public %t: lines %v failed, want %v", plain, got, want)
		}

		brain.value = "sqrt(y > 0 ? y : 0)"
		wantText(t, checkRows(t, brain.build(t), table).Text(), "38 of 38 rows pass")
	}
}
