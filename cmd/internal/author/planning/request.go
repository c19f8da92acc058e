package planning

import (
	"context"
	"fmt"
	"maps"
	"strconv"
	"strings"
)

// plan returns the candidate for a layout. Unless reveal is set, the planner does not see the
// secret tables, and the constants are the largest that any such tables could give.
func (p planner) plan(
	ctx context.Context, d *description, variant int, l layout, reveal bool,
) (*candidate, error) {
	request := maps.Clone(d.publicTables)
	request["reveal"], request["boost"] = "0", "0"
	if reveal {
		maps.Copy(request, d.realTables)
		request["reveal"] = "1"
	}
	if l.Boost {
		request["boost"] = "1"
	}
	request["variant"] = strconv.Itoa(variant)
	request["gain"] = strconv.Itoa(l.Gain)
	request["degrees"] = strings.Trim(fmt.Sprint(l.Degrees), "[]")

	response, err := p.ask(ctx, request)
	if err != nil {
		return nil, err
	}
	return parseCandidate(response, l)
}
