package spec

import (
	"cmp"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// Check refuses options that are invalid for every model, or that contradict each other.
func (o Options) Check() error {
	return cmp.Or(o.CheckBootstrap(), o.checkSealed(), o.checkCuts(), o.checkGarbled())
}

// BootstrapParams is the default parameter set of [Options.Bootstrap].
const BootstrapParams = "ckks-16b"

// CheckBootstrap refuses options that do not go with bootstrapping.
func (o Options) CheckBootstrap() error {
	params, err := fhe.ParamsByName(cmp.Or(o.Params, BootstrapParams))
	switch {
	case !o.Bootstrap:
	case o.Sealed:
		return Problem{
			"an ONNX model that bootstraps cannot be sealed, because clients need its weights to check " +
				"that a request stays in range", "omit --sealed",
		}

	case err != nil || !params.Bootstraps():
		return Problem{fmt.Sprintf("%.40q is not a set for bootstrapping", o.Params), "omit --params"}
	case o.Pool != "":
		return Problem{"with bootstrapping, max pooling needs no replacement", "omit --pool"}
	case o.Degree > abi.PolyDegreeMax:
		return Problem{fmt.Sprintf("--degree is at most %d", abi.PolyDegreeMax), "omit --degree"}
	}
	return nil
}

// GridMax bounds the comparisons of a request, and so [Options.Grid].
const GridMax = 4096

// checkSealed refuses the options that would make a part of a sealed model public.
func (o Options) checkSealed() error {
	switch {
	case o.Grid != 0 && (!o.Sealed || o.Grid < 0 || o.Grid > GridMax):
		return Problem{
			fmt.Sprintf("--grid needs --sealed and a number from 1 to %d", GridMax), "omit --grid",
		}

	case o.ShortAnswers && !o.Sealed:
		return Problem{"--short-answers applies only to sealed linear models", "add --sealed"}
	case !o.Sealed:
	case o.AnswerBits < abi.AnswerBitsMin || o.AnswerBits > abi.AnswerBitsMax:
		return Problem{
			fmt.Sprintf("--answer-bits is %d, outside %d to %d", o.AnswerBits, abi.AnswerBitsMin,
				abi.AnswerBitsMax), "omit --answer-bits",
		}

	case o.Edges == EdgesModel || o.Edges == EdgesWalk:
		return Problem{
			"--edges " + o.Edges + " puts the trees' thresholds into the module, which is public",
			"omit --edges" + OrPublic,
		}
	}
	return nil
}

// The range of [Options.RoundCuts].
const roundCutsMin, roundCutsMax = 4, 4096

// checkCuts refuses options for lists of cuts that are invalid or would have no effect.
func (o Options) checkCuts() error {
	switch {
	case len(o.BinWidths) > 0 && !o.Sealed:
		return Problem{"--bin-width applies only to sealed trees", "add --sealed"}
	case !o.PublicCuts && o.RoundCuts == 0:
	case o.PublicCuts && o.RoundCuts != 0:
		return Problem{"--public-cuts publishes the thresholds, but --round-cuts moves them", "omit one"}
	case !o.Sealed:
		return Problem{"--public-cuts and --round-cuts apply only to sealed trees", "add --sealed"}
	case o.WantsGrid():
		return Problem{
			"--public-cuts and --round-cuts do not apply to a grid", "omit --grid, --edges and --params",
		}

	case !o.PublicCuts && (o.RoundCuts < roundCutsMin || o.RoundCuts > roundCutsMax):
		return Problem{
			fmt.Sprintf("--round-cuts is %d, outside %d to %d", o.RoundCuts, roundCutsMin, roundCutsMax),
			"use --round-cuts 256",
		}
	}
	return nil
}

// checkGarbled refuses the options that rule out garbled rows.
func (o Options) checkGarbled() error {
	switch {
	case !o.Garbled:
	case !o.Sealed:
		return Problem{"--garbled applies only to sealed trees", "add --sealed, or omit --garbled"}
	case o.WantsGrid():
		return Problem{
			"--garbled needs exact trees, but --grid, --edges or --params selects a grid",
			"omit those flags, or omit --garbled",
		}
	}
	return nil
}

// CheckReasons refuses reasons for a Brain that cannot have them.
func (o Options) CheckReasons(trees bool) error {
	switch {
	case o.Reasons == nil && o.Adverse != "":
		return Problem{"--adverse applies only to reasons", "omit it"}
	case o.Reasons == nil:
	case !o.Sealed:
		return Problem{
			"a public Brain needs no --reason, because clients explain it themselves",
			"add --sealed",
		}

	case !trees:
		return Problem{
			"only trees and scorecards give reasons",
			"omit --reason, or import a linear model as PMML, or with additive=True in Python's export",
		}

	case o.WantsGrid():
		return Problem{"only exact trees give reasons", "omit --grid, --edges and --params"}
	}
	return nil
}
