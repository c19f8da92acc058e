// Package remedy words the advice for a Brain, library, seal or setup whose blobs are lost, so that
// a node's refusals and the command line give the same steps.
package remedy

import (
	"fmt"
	"strings"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// The kinds of a [cerberusv1.Unavailable].
const (
	Brain   = "brain"
	Library = "library"
	Seal    = "seal"
	Setup   = "setup"
)

// Subject names the Brain, library, seal or setup.
func Subject(u *cerberusv1.Unavailable) string {
	switch u.GetKind() {
	case Brain:
		return "Brain " + u.GetName()
	case Setup:
		return "the setup"
	default:
		return u.GetKind() + " " + u.GetName()
	}
}

// Lost says who has to run which command to bring the lost blobs back.
func Lost(u *cerberusv1.Unavailable) string {
	switch u.GetKind() {
	case Brain:
		if strings.Contains(u.GetName(), "@") {
			return fmt.Sprintf("Its owner 0x%x or an admin must register this kept version's module "+
				"again, with `cerberus brain register FILE --brain %d`, or withdraw it with "+
				"`cerberus brain retire %s`", u.GetAuthor(), u.GetNumber(), u.GetName())
		}
		return fmt.Sprintf("Its owner 0x%x or an admin must register the same module again: "+
			"`cerberus brain register %s.wasm --brain %d`", u.GetAuthor(), u.GetName(), u.GetNumber())
	case Library, Seal:
		return fmt.Sprintf("Its author 0x%x must publish it again: `cerberus %s publish FILE`",
			u.GetAuthor(), u.GetKind())
	default:
		return "An operator must restart a node that has it: `cerberus node --setup-dir DIR`"
	}
}
