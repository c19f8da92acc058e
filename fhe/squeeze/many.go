package squeeze

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// A slot vector of a Program repeats until the ring has no slot left: one of 32 elements is there
// 128 times in 4096 slots. A Plan for many questions has another question in each of these places,
// and costs as much. With P places, element j of question p is in slot j*P + p, so that
//
//   - a rotation by d elements is one by d*P slots, and does not mix questions;
//   - a constant has every element P times;
//   - a matrix meets P interleaved vectors, as in a matmul, and adds up within each.
//
// Nothing else of a compilation changes: levels, scales and passes are those of one question.

// manySuffix ends the names of versions for many questions.
const manySuffix = "-many"

// Many returns the version with the same rules whose Plans answer many questions at once: as many
// as [Places] says. It refuses Programs that have room for one only, with errors that wrap
// [fhe.ErrLimit], and those with coefficient packing, with [fhe.ErrType].
func (v Version) Many() Version {
	if v == "" {
		v = newest
	}
	one, _ := v.one()
	return one + manySuffix
}

// IsMany reports whether the version makes Plans for many questions.
func (v Version) IsMany() bool {
	_, many := v.one()
	return many
}

// WithMany returns versions for one question, and behind them those with the same rules for many.
func WithMany(versions []Version) []Version {
	out := slices.Clone(versions)
	for _, v := range versions {
		if !v.IsMany() {
			out = append(out, v.Many())
		}
	}
	return out
}

// levelMany is the cluster's level from which on a Brain is registered with Plans for many
// questions, too.
const levelMany = 3

// ManyAt returns the version with which Plans for many questions are registered in a cluster of
// that level, if they are.
func ManyAt(level int) []Version {
	if level < levelMany {
		return nil
	}
	return []Version{VersionsAt(level)[0].Many()}
}

// one returns the version that makes Plans for one question, and whether v is for many.
func (v Version) one() (one Version, many bool) {
	name, many := strings.CutSuffix(string(v), manySuffix)
	return Version(name), many
}

// forMany returns the rules for many questions. They lack [PassScale], which runs Plans on examples
// of one question.
func (r *rules) forMany() *rules {
	own := *r
	own.version, own.many = r.version.Many(), true
	own.lossy = less(r.lossy, []Pass{PassScale})
	return &own
}

// places returns how many questions the slot vectors of a Plan hold.
func (p passes) places(prog *fhe.Program) (int, error) {
	if p.block && p.layout.Stride == 0 {
		return p.layout.Rows, nil
	}
	if !p.many {
		return 1, nil
	}
	if prog.Params.Bootstraps() {
		return 0, fmt.Errorf("%w: a Plan of %s answers one question", fhe.ErrLimit, prog.Params)
	}
	longest := 1
	for id, n := range prog.Nodes {
		if !n.Type.Encrypted {
			continue
		}
		if n.Type.Packing != abi.PackSlots {
			return 0, fmt.Errorf("%w: node %d has coefficient packing, which leaves no room for multiple "+
				"questions", fhe.ErrType, id)
		}
		longest = max(longest, n.Type.Period())
	}
	places := prog.Params.Slots() / longest
	if places < 2 {
		return 0, fmt.Errorf("%w: a vector of period %d leaves no room for a second question in %d "+
			"slots", fhe.ErrLimit, longest, prog.Params.Slots())
	}
	return places, nil
}

// Places returns how many questions a Plan answers that was made of a Program: 1 unless a version
// of [Version.Many] made it.
func Places(prog *fhe.Program, plan *fhe.Plan) int {
	for _, n := range prog.Nodes {
		for _, in := range plan.Inputs {
			if n.Op == fhe.NodeInput && n.Name == in.Name {
				return max(in.Length/n.Type.Length, 1)
			}
		}
	}
	return 1
}

// Interleave puts the vectors of several questions, all of one length, into one for a Plan with
// that many places. Those that are left over are zero.
func Interleave(questions [][]float64, places int) []float64 {
	out := make([]float64, len(questions[0])*places)
	for p, vector := range questions {
		for i, x := range vector {
			out[i*places+p] = x
		}
	}
	return out
}

// Separate returns the vector of the question at a place.
func Separate(values []float64, place, places int) []float64 {
	out := make([]float64, len(values)/places)
	for i := range out {
		out[i] = values[i*places+place]
	}
	return out
}

// repeated returns every value so many times in a row.
func repeated(values []int64, times int) []int64 {
	if times == 1 {
		return values
	}
	out := make([]int64, 0, len(values)*times)
	for _, v := range values {
		for range times {
			out = append(out, v)
		}
	}
	return out
}

// sideBySideMax bounds the rows of [SideBySide].
const sideBySideMax = 512

// SideBySide returns the arrangement in which a Plan for one question answers many without a
// change, or false if there is none. The Plan must have coefficient packing, and must not round:
// only then does its proof fix every coefficient, and its error bound hold for each. Constants that
// it adds reach only the first row.
func SideBySide(plan *fhe.Plan) (Block, bool) {
	stride := 1
	for _, in := range plan.Inputs {
		if in.Packing != abi.PackCoeffs {
			return Block{}, false
		}
		stride = max(stride, in.Length)
	}
	rounds := slices.ContainsFunc(plan.Steps, func(s fhe.Step) bool { return s.Op == fhe.StepRescale })
	rows := min(plan.Params.N()/stride, sideBySideMax)
	return Block{Rows: rows, Stride: stride}, rows > 1 && !rounds
}
