package toolchain

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// generalParams returns the sets from which [Build] chooses, smallest first. A new set may only be
// appended, because the choice is part of a module's digest.
func generalParams() []string { return []string{"ckks-13", "ckks-14", "ckks-15", "ckks-16"} }

// A paramsSearch is the state that the attempts of one build share.
type paramsSearch struct {
	// params is the set that is being tried.
	params string
	// module is the compiled code, which does not depend on the set.
	module []byte
	// backward allows Plans of [squeeze.VersionBackward], which fewer clusters and clients can use.
	backward bool
}

// backwardNote describes a Plan of [squeeze.VersionBackward].
const backwardNote = "only the compiler " + string(squeeze.VersionBackward) + " proves its " +
	"tolerance_bits, so it needs cluster level 9 and clients that have this compiler"

var errBackward = fmt.Errorf("%w: %s", fhe.ErrNoise, backwardNote)

// firstMember matches the start of a JSON object that is not empty.
var firstMember = regexp.MustCompile(`^\s*\{\s*"`)

// lacksParams reports whether a manifest leaves the parameter set to the build. It is false for a
// manifest that cannot be read, so that the build reports the reason.
func lacksParams(path string) bool {
	text, err := readText(path, abi.ManifestBytesMax)
	if err != nil || !firstMember.Match(text) {
		return false
	}

	var members map[string]json.RawMessage
	if json.Unmarshal(text, &members) != nil {
		return false
	}
	return members["params"] == nil && members["rules"] == nil
}

// withParams adds a parameter set to the source of a manifest, without moving any of its lines.
func withParams(manifest []byte, params string) []byte {
	return bytes.Replace(manifest, []byte("{"), fmt.Appendf(nil, `{"params": %q, `, params), 1)
}

// buildSmallest builds a Brain with the smallest parameter set that passes. Each attempt reads the
// sources again, because the rounding of the weights depends on the set.
func buildSmallest(ctx context.Context, o BuildOptions, path string) (*Built, error) {
	o.search = new(paramsSearch)

	var failures []paramsFailure
	for _, params := range generalParams() {
		o.Progress("trying " + params)
		o.search.params = params
		built, err := buildChosen(ctx, o, path, failures)
		if err == nil {
			return built, nil
		}

		failure := paramsFailure{params, err}
		if failure.stage() == stageUnrelated || failure.repeats(failures) {
			return nil, err
		}
		failures = append(failures, failure)
	}

	for i, f := range failures {
		if errors.Is(f.err, errBackward) {
			o.search.params, o.search.backward = f.params, true
			return buildChosen(ctx, o, path, failures[:i])
		}
	}

	best := mostPromising(failures)
	return nil, fmt.Errorf("%s has no params, and no parameter set passes; with %s: %w",
		filepath.Base(path), best.params, best.err)
}

// buildChosen builds with the set that is being tried, after the smaller ones have failed.
func buildChosen(
	ctx context.Context, o BuildOptions, path string, failures []paramsFailure,
) (*Built, error) {
	built, err := build(ctx, o, path)
	if err != nil {
		return nil, err
	}

	built.Notes = slices.Insert(built.Notes, 0, choiceNote(o.search.params, failures))
	return built, nil
}

// choiceNote names the chosen set, and says what a smaller and cheaper one would take.
func choiceNote(params string, failures []paramsFailure) string {
	note := "chose " + params + ", the smallest parameter set that passes"
	if len(failures) == 0 {
		return note
	}

	best := mostPromising(failures)
	if best.stage() == stageRecording {
		return note + "; the Program is too deep or too large for " + best.params
	}
	return fmt.Sprintf("%s; %s is faster, but fails: %v", note, best.params, best.err)
}

// A paramsFailure is the reason why a Brain does not build with one set.
type paramsFailure struct {
	params string
	err    error
}

// A buildStage says how far a failed attempt got.
type buildStage int

const (
	// stageUnrelated is a failure that no other set would cure.
	stageUnrelated buildStage = iota
	stageRecording
	stageRanges
	stagePrecision
)

func (f paramsFailure) stage() buildStage {
	switch {
	case errors.Is(f.err, fhe.ErrNoise):
		return stagePrecision
	case errors.Is(f.err, fhe.ErrRange):
		return stageRanges
	case errors.Is(f.err, hostcall.ErrGuest), errors.Is(f.err, fhe.ErrDepth),
		errors.Is(f.err, fhe.ErrLimit):
		return stageRecording
	default:
		return stageUnrelated
	}
}

// repeats reports whether infer failed with the same words as under the previous set. The host's
// refusals state the set's limits, so such a failure is a mistake in the code.
func (f paramsFailure) repeats(earlier []paramsFailure) bool {
	return errors.Is(f.err, hostcall.ErrGuest) && len(earlier) > 0 &&
		cause(earlier[len(earlier)-1].err) == cause(f.err)
}

// mostPromising returns the failure that got furthest. Among equals, the smallest set is the
// cheapest to repair, but the largest one shows best why a Program cannot be recorded.
func mostPromising(failures []paramsFailure) paramsFailure {
	best := failures[0]
	for _, f := range failures[1:] {
		if f.stage() > best.stage() || best.stage() == stageRecording {
			best = f
		}
	}
	return best
}

// checkGuarantee checks the bound that a verified proof states together with the one that
// registration checks. The loss that a manifest allows comes on top of its tolerance.
func checkGuarantee(c *fhe.Compiled, m *abi.Manifest, args abi.Args) error {
	if m.NeedsRerun() || m.IsSealed() || c.Relaxed != nil {
		return nil
	}

	noise, err := c.Tolerance()
	if err != nil {
		return err
	}
	return noise.Check(m.OutputsFor(args), m.ToleranceBits)
}
