package modules

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	digestScheme = "sha256:"
	// prefixDigitsMin keeps a mistyped version, such as 2, from selecting a module by its digest.
	prefixDigitsMin = 4
)

// NumberOf returns the number of the Brain that has exactly this name.
func NumberOf(ctx context.Context, c *client.Client, name string) (abi.BrainID, error) {
	brains, err := c.Brains(ctx)
	if err != nil {
		return 0, err
	}

	// The cluster gives a name to only one Brain.
	for _, b := range brains {
		if name != "" && b.GetName() == name {
			return abi.BrainID(b.GetNumber()), nil
		}
	}

	seals, _ := c.Seals(ctx) // They only improve the message.
	if slices.ContainsFunc(seals, func(s *client.Seal) bool { return s.Name == name }) {
		return 0, usage.Errorf("%.80q is a seal: change it with `cerberus seal`, or give its number "+
			"from `cerberus brain list`", name)
	}
	return 0, usage.Errorf("no Brain is named %.80q; `cerberus brain list` shows the names and "+
		"numbers", name)
}

// A Version is a module in the slot of a Brain.
type Version struct {
	Brain  abi.BrainID
	Module abi.Digest

	// name and version are those in the module's manifest.
	name, version string
	removed       bool
}

// CheckVersionText refuses a malformed digest, which [FindVersion] could never find.
func CheckVersionText(text string) error {
	digits, isDigest := strings.CutPrefix(text, digestScheme)
	if !isDigest {
		return nil
	}

	isHex := strings.Trim(digits, "0123456789abcdef") == ""
	if !isHex || len(digits) < prefixDigitsMin || len(digits) > 2*abi.DigestBytes {
		return usage.Errorf("invalid digest %.80q: give %d to %d lowercase hexadecimal digits", text,
			prefixDigitsMin, 2*abi.DigestBytes)
	}
	return nil
}

// FindVersion returns the only registered module of a Brain that a text selects. The text is the
// version in the module's manifest, or the start of its digest. If id is 0, the Brain can be any,
// and only digests count.
func FindVersion(
	ctx context.Context, c *client.Client, id abi.BrainID, text string,
) (Version, error) {
	if digest, err := abi.ParseDigest(text); err == nil && id != 0 {
		return Version{Brain: id, Module: digest}, nil // The cluster refuses one that it lacks.
	}

	brains, err := c.Brains(ctx)
	if err != nil {
		return Version{}, err
	}
	return chooseVersion(versionsOf(brains, id), id, text)
}

// VersionWarnings reports whether a registered module shares its version with another of its Brain.
// The registration has succeeded, so a failed check is a warning too.
func VersionWarnings(
	ctx context.Context, c *client.Client, id abi.BrainID, module abi.Digest,
) []string {
	brains, err := c.Brains(ctx)
	if err != nil {
		return []string{"the version was not compared with the Brain's others: " + err.Error()}
	}

	all := versionsOf(brains, id)
	own := slices.IndexFunc(all, func(v Version) bool { return v.Module.Equal(module) })
	if own < 0 {
		return nil
	}

	var warnings []string
	for i, v := range all {
		if i != own && !v.removed && v.version == all[own].version {
			warnings = append(warnings, fmt.Sprintf("module %s has the version %s too, so activate or "+
				"retire them by their digests; raise the version after each change", v.Module.Short(),
				display.Plain(v.version)))
		}
	}
	return warnings
}

func versionsOf(brains []*cerberusv1.Brain, id abi.BrainID) (list []Version) {
	for _, b := range brains {
		number := abi.BrainID(b.GetNumber())
		if id != 0 && id != number {
			continue
		}

		for _, v := range b.GetVersions() {
			if len(v.GetModuleDigest()) != abi.DigestBytes {
				continue
			}
			list = append(list, Version{
				Brain: number, Module: abi.Digest(v.GetModuleDigest()),
				name: b.GetName(), version: v.GetVersion(),
				removed: v.GetState() == cerberusv1.ModuleState_MODULE_STATE_REMOVED,
			})
		}
	}
	return list
}

func chooseVersion(all []Version, id abi.BrainID, text string) (Version, error) {
	var registered, selected, removed, named []Version
	for _, v := range all {
		matches := v.hasPrefix(text) || id != 0 && v.version == text
		if v.removed {
			if matches {
				removed = append(removed, v)
			}
			continue
		}

		registered = append(registered, v)
		if matches {
			selected = append(selected, v)
		}
		if v.name == text {
			named = append(named, v)
		}
	}

	switch {
	case id == 0 && len(named) > 0:
		// A name such as "face" must not be mistaken for the start of another Brain's digest.
		return Version{}, usage.Errorf("add a version to the name:%s", candidates(named))
	case len(selected) == 1:
		return selected[0], nil
	case len(selected) > 1:
		return Version{}, usage.Errorf("%.80q is ambiguous; choose one of these:%s", text,
			candidates(selected))
	case len(removed) > 0:
		return Version{}, usage.Errorf("%.80q was replaced or retired, and the cluster no longer has "+
			"it; register it again", text)
	case id != 0 && len(registered) > 0:
		return Version{}, usage.Errorf("%.80q is neither a version of Brain %d nor the first %d or "+
			"more digits of a digest, and a replaced version must be registered again; it has:%s", text, id,
			prefixDigitsMin, candidates(registered))
	}
	return Version{}, usage.Errorf("%.80q selects no registered module; write NAME@VERSION, or the "+
		"start of a digest in lower case, as `cerberus brain list` shows them", text)
}

func (v Version) hasPrefix(text string) bool {
	digits := strings.TrimPrefix(text, digestScheme)
	return len(digits) >= prefixDigitsMin && strings.HasPrefix(hex.EncodeToString(v.Module[:]), digits)
}

// candidates returns a line for each version, with an argument that selects it alone.
func candidates(list []Version) string {
	var b strings.Builder
	for _, v := range list {
		fmt.Fprintf(&b, "\n  %d@%s  %s %s", v.Brain, v.Module, display.Plain(v.name),
			display.Plain(v.version))
	}
	return b.String()
}
