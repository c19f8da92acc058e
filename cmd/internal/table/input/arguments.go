package input

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// IsFile reports whether an argument has the form @FILE.
func IsFile(arg string) bool { return strings.HasPrefix(arg, "@") }

// AreFiles reports whether there are arguments, and all have the form @FILE.
func AreFiles(args []string) bool { return every(args, IsFile) }

// AreValues reports whether there are arguments, and all have the form NAME=VALUE.
func AreValues(args []string) bool { return every(args, isValue) }

func every(args []string, is func(string) bool) bool {
	return len(args) > 0 && !slices.ContainsFunc(args, func(arg string) bool { return !is(arg) })
}

func isValue(arg string) bool {
	name, _, ok := strings.Cut(arg, "=")
	return ok && name != "" && !IsFile(arg) && !strings.ContainsAny(name, "{[\"\n")
}

// AreFieldsOf is like [AreValues], but is false for a single argument that the Brain takes as text.
func AreFieldsOf(brain *client.Brain, args []string) bool {
	if !AreValues(args) {
		return false
	}
	return len(args) > 1 || !takesText(brain) || namesCategory(brain, args[0])
}

// takesText reports whether a Brain takes plain text, in which an equals sign is just a character.
func takesText(brain *client.Brain) bool {
	_, err := brain.PublicArguments([]byte("a=b"))
	return err == nil
}

// namesCategory reports whether an argument NAME=VALUE names a field of categories. A Brain whose
// only input is such a field would otherwise take the whole argument for an unknown category.
func namesCategory(brain *client.Brain, arg string) bool {
	name, _, _ := strings.Cut(arg, "=")
	return slices.ContainsFunc(brain.Manifest().Request, func(f abi.Field) bool {
		return ingest.SameColumn(name, f.Name) && brain.About("").Inputs[f.Name].Categories != nil
	})
}
