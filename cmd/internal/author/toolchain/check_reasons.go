package toolchain

import (
	"errors"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/admit"
	"github.com/cerberus-host/cerberus/host/admit/validate"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// A Reason is one cause for which a node would reject the module.
type Reason struct {
	// Reason is the node's error code; see docs/ERRORS.md.
	Reason api.Reason `json:"reason"`
	// Args are the affected public arguments; empty if all are affected.
	Args string `json:"public_arguments,omitempty"`
	// Section and Offset locate the problem in the file. Offset is -1 if it has no location.
	Section string `json:"section,omitempty"`
	Offset  int    `json:"offset"`
	// Value is the quantity that exceeded Limit, if a limit applies.
	Value uint64 `json:"value,omitempty"`
	Limit uint64 `json:"limit,omitempty"`
	// Problem describes the fault, and Fix suggests a remedy.
	Problem string `json:"problem"`
	Fix     string `json:"fix"`
	// Log is the guest's log up to its failure.
	Log string `json:"log,omitempty"`
}

// nowhere is the Offset of a problem without a location in the file.
const nowhere = -1

// reasonWord returns a node's code for a registration error, or false if the error is not the
// module's fault.
func reasonWord(err error) (api.Reason, bool) {
	for _, row := range []struct {
		err    error
		reason api.Reason
	}{
		{registry.ErrParams, api.ParamsUnknown},
		{registry.ErrInsecure, api.ParamsInsecure},
		{registry.ErrEngine, api.EngineUnsupported},
		{registry.ErrModel, api.ModelMismatch},
		{registry.ErrInfer, api.InferFailed},
		{registry.ErrUnstable, api.InferUnstable},
		{registry.ErrProgram, api.ProgramMismatch},
		{registry.ErrPlan, api.PlanFailed},
		{registry.ErrNoise, api.PlanImprecise},
		{abi.ErrManifest, api.ManifestInvalid},
		{abi.ErrModule, api.ModuleRefused},
	} {
		if errors.Is(err, row.err) {
			return row.reason, true
		}
	}
	return "", false
}

// newReason converts a registration error to a [Reason].
func newReason(args string, err error) (Reason, bool) {
	word, ok := reasonWord(err)
	r := Reason{Reason: word, Args: args, Offset: nowhere, Problem: err.Error(), Fix: fixOf(word, err)}
	var admitted *admit.Error
	var invalid *validate.Error
	var run *runtime.RunError
	switch {
	case errors.As(err, &admitted):
		r.Section, r.Offset, r.Problem = admitted.Section, admitted.Offset, admitted.Problem
		r.Value, r.Limit = admitted.Value, admitted.Limit
		if admitted.Fix != "" {
			r.Fix = admitted.Fix
		}
	case errors.As(err, &invalid):
		r.Section, r.Offset, r.Problem = invalid.Section, invalid.Offset, invalid.Problem
	case errors.As(err, &run):
		r.Log = run.Log
	case word == api.ManifestInvalid, word == api.ModuleRefused:
		// The sentinel's words are those of the reason.
		_, r.Problem, _ = strings.Cut(r.Problem, ": ")
	}
	if problem, fix, found := strings.Cut(r.Problem, ": build it with "); found {
		r.Problem, r.Fix = problem, "build it with "+fix
	}
	return r, ok
}

// longRowFix is the fix for a matrix with a row beyond the bound of the masking scheme.
const longRowFix = `give the tensor a "from", and a name that does not end in .table or _table`

// fixOf returns a phrase that suggests a fix for an error that includes none.
func fixOf(word api.Reason, err error) string {
	switch {
	case errors.Is(err, mask.ErrLongRow):
		return longRowFix
	case word == api.ModuleRefused:
		return "correct it and build again; docs/LIMITS.md lists the limits"
	case word == api.ModelMismatch:
		return "put the model that the module was built with next to it, or name it with --model"
	case word == api.PlanFailed && errors.Is(err, fhe.ErrRange):
		return "declare smaller bounds, or scale values down by a constant"
	}
	fix := strings.TrimSuffix(word.Fix(), ".")
	return strings.ToLower(fix[:min(1, len(fix))]) + fix[min(1, len(fix)):]
}

// refuse adds the reason for an error, or returns the error if it is not the module's fault.
func (c *checker) refuse(args string, err error) error {
	for _, always := range []error{
		registry.ErrParams, registry.ErrInsecure, registry.ErrEngine, registry.ErrModel,
	} {
		if errors.Is(err, always) {
			args = "" // it is so for all arguments
		}
	}
	r, ok := newReason(args, err)
	if !ok {
		return err
	}
	c.add(r)
	return nil
}

// add adds a reason unless it is a duplicate.
func (c *checker) add(r Reason) {
	if !slices.ContainsFunc(c.report.Reasons, func(have Reason) bool {
		return have.Section == r.Section && have.Problem == r.Problem && have.Args == r.Args
	}) {
		c.report.Reasons = append(c.report.Reasons, r)
	}
}
