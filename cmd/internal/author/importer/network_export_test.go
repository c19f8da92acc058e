package importer

import "github.com/cerberus-host/cerberus/abi"

func (d *Draft) Manifest() *abi.Manifest { return d.draft.manifest }

// Source returns the draft's recipe and weights.
func (d *Draft) Source() string { return d.draft.recipe.Text() + string(d.draft.model) }
