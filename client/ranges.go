package client

import (
	"fmt"

	"github.com/cerberus-host/cerberus/host/hostcall"
)

// Notices returns the reasons to distrust the answer to a request: missing inputs, unknown
// categories, and numbers outside their usual range. They are found on this machine and sent
// nowhere. An invalid request has none.
func (b *Brain) Notices(request []byte) []string {
	req, _, err := b.parse(request)
	if err != nil {
		return nil
	}
	return b.requestForm().noticer.Notices(req)
}

// checkRanges refuses a request with a number outside the Brain's ranges, such as one in the wrong
// unit, whose answer would be silently wrong. It runs before anything is encrypted.
func (b *Brain) checkRanges(req *hostcall.Request) error {
	if err := b.texts.CheckNumbers(b.manifest, req.Number); err != nil {
		return requestProblem(fmt.Errorf("%w: %w", ErrUsage, err))
	}
	return nil
}
