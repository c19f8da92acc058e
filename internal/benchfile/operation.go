package benchfile

import (
	"fmt"
	"time"
)

// Operation is an operation on ciphertexts or on polynomials, as an engine and a reference took
// it in the same run.
type Operation struct {
	// Op is the kind of operation, or "Brain:" and a name for a Brain's whole Plan.
	Op string `json:"op"`
	// LogN is log2 of the ring degree; Limbs are the primes of the operands and Special those that
	// a key switch adds to them.
	LogN    int `json:"log_n"`
	Limbs   int `json:"limbs"`
	Special int `json:"special"`
	// Engine names the engine with the way in which it computes; Cores is how many it had. The
	// reference always has one.
	Engine string `json:"engine"`
	Cores  int    `json:"cores"`
	// NS and ReferenceNS are the least times in nanoseconds, Ratio is the second over the first.
	NS          float64 `json:"ns"`
	ReferenceNS float64 `json:"reference_ns"`
	Ratio       float64 `json:"ratio"`
	// Asked is for people: the bound that the project sets itself, with what it is about.
	Asked string `json:"-"`
}

// String is the operation with its ratio.
func (o Operation) String() string { return fmt.Sprintf("%s: %.3g x", o.name(), o.Ratio) }

func (o Operation) name() string {
	return fmt.Sprintf("%s, 2^%d, %d+%d limbs, %s, %d cores", o.Op, o.LogN, o.Limbs, o.Special,
		o.Engine, o.Cores)
}

func (o Operation) cells() []string {
	return []string{
		o.Op, fmt.Sprintf("2^%d", o.LogN), fmt.Sprintf("%d+%d limbs", o.Limbs, o.Special), o.Engine,
		fmt.Sprintf("%d cores", o.Cores), short(o.NS), "reference " + short(o.ReferenceNS),
		fmt.Sprintf("%.2f x", o.Ratio), o.Asked,
	}
}

// short shows nanoseconds with three digits or so.
func short(ns float64) string {
	d := time.Duration(ns)
	for _, unit := range []time.Duration{time.Millisecond, time.Microsecond} {
		if d >= 100*unit {
			return d.Round(unit / 10).String()
		}
	}
	return d.Round(10 * time.Nanosecond).String()
}
