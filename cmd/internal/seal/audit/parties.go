package audit

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
)

// CheckAuthor refuses another author's certificate, which the requester could have forged alone.
func CheckAuthor(c *client.Certificate, author abi.Address) error {
	if c.Model.Author == author {
		return nil
	}
	return fmt.Errorf("%w: the certificate is signed by %s, not by the author %s",
		client.ErrVerification, c.Model.Author, author)
}

// CheckRequester decides whether an author may answer a request for a certificate, since a
// dishonest one can test a guess about the model. The request must come from expected or, if that
// is zero, from a customer or from the author.
func CheckRequester(job publish.ProofJob, author, expected abi.Address) error {
	switch {
	case !expected.IsZero() && job.Requester != expected:
		return fmt.Errorf("%w: the request is from %s, not %s",
			client.ErrRefused, job.Requester, expected)
	case expected.IsZero() && !job.Customer && job.Requester != author:
		return fmt.Errorf("%w: the request is from %s, which has no known quota for this version; if "+
			"you know that party, pass its address with --requester", client.ErrRefused, job.Requester)
	}
	return nil
}
