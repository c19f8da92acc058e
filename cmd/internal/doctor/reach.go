package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// electionWait is how long an election may take before a missing leader is a fault.
const electionWait = 3 * time.Second

// A Contact is a node that answered at one of the client's addresses.
type Contact struct {
	URL    string
	Status *cerberusv1.GetStatusResponse
	// Offset is how far its clock is ahead of this machine's.
	Offset time.Duration
}

func (c Contact) ready() bool { return c.Status.GetReady() }

// reachAfterElection is [examination.reach], which it repeats once if a node is not ready: the
// leader may have failed a moment ago.
func (e *examination) reachAfterElection(ctx context.Context) []Contact {
	before := len(e.Findings)
	reached := e.reach(ctx)
	if !slices.ContainsFunc(reached, func(c Contact) bool { return !c.ready() }) {
		return reached
	}

	select {
	case <-time.After(electionWait):
	case <-ctx.Done():
		return reached
	}

	e.Findings = e.Findings[:before]
	return e.reach(ctx)
}

// reach asks each of the client's addresses for its status, and returns those that answer.
func (e *examination) reach(ctx context.Context) []Contact {
	var reached []Contact
	var first error
	for _, address := range e.config.Addresses {
		contact, err := e.config.Contact(ctx, address)
		if err == nil {
			reached = append(reached, contact)
		}
		first = cmp.Or(first, err)

		if len(e.config.Addresses) > 1 {
			err = withAdvice(err, "start or restart the node there with `cerberus node`, "+
				"or take the address out of --node")
			e.add("address", err, address+" answers")
		}
	}

	if len(reached) == 0 {
		e.fail("node", withAdvice(first, "start or restart it with `cerberus node`; if it exits, "+
			"its log says why"))
	}
	return reached
}

// withAdvice adds advice to the error of an unreachable node.
func withAdvice(err error, advice string) error {
	if errors.Is(err, client.ErrUnreachable) {
		return fmt.Errorf("%w; %s", err, advice)
	}
	return err
}
