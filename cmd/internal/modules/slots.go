package modules

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

// takenSlots returns the slot of the Brain with a name, or 0, and those of all Brains and seals.
func takenSlots(
	ctx context.Context, c *client.Client, name string,
) (own abi.BrainID, taken map[abi.BrainID]bool, err error) {
	brains, err := c.Brains(ctx)
	if err != nil {
		return 0, nil, err
	}

	taken = make(map[abi.BrainID]bool)
	for _, b := range brains {
		taken[abi.BrainID(b.GetNumber())] = b.GetName() != ""
		if b.GetName() == name {
			own = abi.BrainID(b.GetNumber())
		}
	}

	seals, _ := c.Seals(ctx) // If they cannot be listed, the cluster still refuses their slots.
	for _, s := range seals {
		taken[s.Brain] = true
	}

	return own, taken, nil
}

// slotAdvice returns a line to append to an error, which names a free slot, if the given one holds
// a seal or a Brain with another name than the module's. Otherwise it returns "".
func slotAdvice(ctx context.Context, c *client.Client, id abi.BrainID, module []byte) string {
	m, err := abi.ModuleManifest(module)
	if err != nil {
		return ""
	}

	own, taken, err := takenSlots(ctx, c, m.Name)
	if err != nil || own != 0 {
		return ""
	}

	free := id
	for taken[free] {
		free++
	}

	if free == id || free > abi.BrainsMax {
		return ""
	}
	return fmt.Sprintf("\nA new Brain needs a free slot: pass --brain %d.", free)
}

// Registration is what `brain register --json` prints.
type Registration struct {
	// Brain is the slot, and Module the digest of the module in it.
	Brain  abi.BrainID `json:"brain"`
	Module abi.Digest  `json:"module"`
	// Plans is the number of the module's plans.
	Plans int `json:"plans"`
	// Active reports that questions to the Brain go to this module.
	Active bool `json:"active"`
}
