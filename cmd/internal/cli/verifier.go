package cli

// Evidence is a file that was passed to "cerberus verify", with the flags that say what to expect.
type Evidence struct {
	// Name is the file's path, and Data its content.
	Name string
	Data []byte
	// Voters and Checkpoints are the values of --voters and --checkpoint.
	Voters, Checkpoints []string
}

// A Verifier checks one kind of [Evidence] offline. The package whose command writes that kind of
// file provides it, so that "cerberus verify" need not import that package.
type Verifier struct {
	// Accepts reports whether the evidence is of this kind.
	Accepts func(Evidence) bool
	// Verify checks the evidence, and prints the result.
	Verify func(*Env, Evidence) error
}
