package importer

import "github.com/cerberus-host/cerberus/abi"

// Inputs returns the inputs of the Brain's manifest.
func (d *Draft) Inputs() []abi.Input { return d.draft.manifest.Inputs }
