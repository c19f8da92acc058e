package webui

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

// places lists the data that each node declares, and the nodes that made no statement.
type places struct {
	Rows []placeRow
	// Kept are parts that no node was asked about, because something else needs them.
	Kept []string
}

// placeRow groups the parts of a task or key that have the same state on one node.
type placeRow struct {
	Node, Region string
	// State is present, deleted or unknown.
	State string
	// Parts are keys of texts.
	Parts []string
}

// newPlaces sums a report up by node. A nil one has no places.
func newPlaces(p *client.Placement) *places {
	if p == nil {
		return nil
	}
	out := new(places)
	type group struct {
		node  abi.Address
		state string
	}
	at := make(map[group]int)
	for _, b := range p.Blobs {
		name := partKey(b.Name)
		if len(b.Holdings) == 0 {
			out.Kept = appendNew(out.Kept, name)
		}
		for _, h := range b.Holdings {
			if h.State == "absent" {
				continue
			}
			g := group{h.Node, h.State}
			i, seen := at[g]
			if !seen {
				i = len(out.Rows)
				at[g] = i
				out.Rows = append(out.Rows, placeRow{
					Node: nodeText(h.Node[:]), State: h.State,
					Region: abi.Printable(h.Region, abi.NameBytesMax),
				})
			}
			out.Rows[i].Parts = appendNew(out.Rows[i].Parts, name)
		}
	}
	return out
}

// partKey is the text for a part by its name in a report.
func partKey(name string) string {
	kind, _, _ := strings.Cut(name, " ")
	switch kind {
	case "input":
		return "places.question"
	case "output":
		return "places.answer"
	case "key":
		return "places.keys"
	case "proof":
		return "places.proof"
	default:
		return "places.other"
	}
}

func appendNew(list []string, text string) []string {
	if slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}
