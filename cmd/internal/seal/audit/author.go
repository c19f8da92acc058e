package audit

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

// CheckAuthor refuses another author's certificate, which the requester could have forged alone.
func CheckAuthor(c *client.Certificate, author abi.Address) error {
	if c.Model.Author == author {
		return nil
	}
	return fmt.Errorf("%w: the certificate is signed by %s, not by the author %s",
		client.ErrVerification,
		c.Model.Author, author)
}
