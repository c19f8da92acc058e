package output

import "github.com/cerberus-host/cerberus/cmd/internal/safeguard"

// storedSafeguards returns those of a checkpoint's rows, for a client that requires some.
func (c *checkpoint) storedSafeguards(required safeguard.Set) safeguard.Set {
	stored := required.Stored(c.Safeguards)
	if c.Rows == c.Refused+c.Garbled { // No key has decrypted an answer.
		stored.OnlyGarbled = true
		stored.LimitKeyUse = true
		stored.Assumed = false
	}
	return stored
}

// checkSafeguards refuses to continue an output that lacks a required signer. Any other weakness
// causes only a warning, because scripts may rely on continuing an output with stricter flags.
func (f *File) checkSafeguards(required safeguard.Set) error {
	stored := f.state.storedSafeguards(required)
	if lack := stored.LacksProtection(safeguard.Set{Signers: required.Signers}); lack != "" {
		return usagef("%s has answers that were accepted %s; use the same flags, or %s", f.path, lack,
			f.restart())
	}

	if lack := stored.LacksProtection(required); lack != "" {
		f.warnings = append(f.warnings, f.path+" has answers that were accepted "+lack+
			"; before you show them, "+f.restart())
	}
	if doubt := stored.Doubt(required); doubt != "" {
		f.warnings = append(f.warnings, doubt+"; if in doubt, "+f.restart())
	}
	if lack := stored.LacksCheck(required); lack != "" {
		f.warnings = append(f.warnings, f.path+" has answers that were accepted "+lack+
			"; see their column attestation")
	}

	f.safeguards = required.Stored(f.state.Safeguards).Merge(required)
	return nil
}

// Warnings returns the doubts about the rows of earlier runs.
func (f *File) Warnings() []string { return f.warnings }

// Begun reports whether a run has begun the output at a path, and whether a client that requires
// some safeguards may continue it.
func Begun(path string, required safeguard.Set) (begun, suitable bool) {
	c, err := (&File{path: path}).readCheckpoint()
	if err != nil {
		return true, true // Open reports the error.
	}

	begun = c.ID != ""
	return begun, begun && c.storedSafeguards(required).LacksProtection(required) == ""
}
