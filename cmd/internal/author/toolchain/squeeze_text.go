package toolchain

import (
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// Text renders the report for a terminal, with Programs and Plans if they are asked for.
func (r *SqueezeReport) Text(full bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s  %s, %s\n", r.Module, r.File, r.Params)
	t := &columns{out: &b}
	for _, p := range r.Plans {
		if p.Plan.Params.Bootstraps() {
			p.writeDeep(t, full)
			continue
		}
		t.head(argumentsText(p.Args), "FHE steps", "of baseline", "relin", "rotate", "hoisted",
			"products", "rescale", "levels", "keys", "key set", "wires", "committed", "of baseline")
		for _, row := range p.Rows {
			c := row.Counters
			wires, committed, share := row.Commitment.cells(p.Rows[0].Commitment)
			name := row.Name
			if row.Params != r.Params {
				name += ", needs " + row.Params
			}
			t.row(name, fmt.Sprintf("%.1f", row.FHE), fmt.Sprintf("%.3f", row.Ratio),
				c.Relinearisations, c.Rotations, c.HoistedRotations,
				c.CiphertextProducts+c.PlaintextProducts, c.Rescales, c.Depth, c.Keys,
				quantity(c.KeyBytes), wires, committed, share)
		}
		p.writeLossy(t)
		t.head("", "sent", "received", "registers", "constants", "error", "proven error",
			"predicted run", "measured", "predicted proof")
		for _, x := range []struct {
			name string
			c    squeeze.Counters
			PlanQuality
		}{
			{"baseline", p.Rows[0].Counters, p.Baseline},
			{"squeezed", squeeze.Count(p.Plan), p.Squeezed},
		} {
			c, measured, proof := x.c, "-", "-"
			if x.MeasuredUS > 0 {
				measured = micros(x.MeasuredUS)
			}
			if x.Commitment != nil {
				proof = fmt.Sprintf("%.1f s of a core", float64(x.Commitment.ProveUS)/1e6)
			}
			t.row(x.name, quantity(c.InputBytes), quantity(c.OutputBytes), quantity(c.RegisterBytes),
				quantity(c.ConstantBytes), fmt.Sprintf("2^%d", -x.HonestBits),
				fmt.Sprintf("2^%d", -x.ProvenBits), micros(x.RunUS), measured, proof)
		}
		t.flush()
		if p.Squeezed.Intervals {
			b.WriteString(intervalsNote)
		}
		if full {
			fmt.Fprintf(&b, "\n%s\n%s", p.Program.Text(), p.Plan.Text())
		}
	}
	return b.String()
}

// intervalsNote is printed below errors that depend on the intervals of Chebyshev series.
const intervalsNote = "Errors are for inputs on which every Chebyshev series keeps its interval: " +
	"clients refuse others.\n"

// factorsNote is printed below errors that depend on a bound of factors.
const factorsNote = "%s: errors are for inputs on which the values that the Brain multiplies with " +
	"each other are at most %d: clients refuse others.\n"

// cells formats the size of a commitment, and its ratio to that of another Plan. Either may be nil.
func (c *Commitment) cells(baseline *Commitment) (wires, committed, share string) {
	if c == nil {
		return "-", "-", "-"
	}
	share = "-"
	if baseline != nil {
		share = fmt.Sprintf("%.3f", float64(c.Bits)/float64(baseline.Bits))
	}
	return fmt.Sprint(c.Wires), quantity(c.Bits / 8), share
}

// writeLossy shows the lossy passes, with a line for each output, and their changes.
func (p *SqueezedPlan) writeLossy(t *columns) {
	if len(p.Lossy) == 0 {
		return
	}
	t.head("lossy passes", "FHE steps", "of baseline", "levels", "output", "loss", "allowed")
	for _, row := range p.Lossy {
		for _, x := range row.Losses {
			t.row(row.Name, fmt.Sprintf("%.1f", row.FHE), fmt.Sprintf("%.3f", row.Ratio),
				row.Counters.Depth, x.Output, fmt.Sprintf("%.3g", x.Measured),
				fmt.Sprintf("%.3g", x.Allowed))
		}
	}
	all := p.Lossy[len(p.Lossy)-1]
	if len(all.Changes) == 0 {
		return
	}
	t.head("changed", "node", "was", "is")
	for _, c := range all.Changes {
		switch c.Pass {
		case squeeze.PassPrune:
			t.row("diagonals", c.Node, c.Before, c.After)
		case squeeze.PassScale:
			t.row("bits of scales", "all", c.Before, c.After)
		default:
			t.row("degree", c.Node, c.Before, c.After)
		}
	}
}
