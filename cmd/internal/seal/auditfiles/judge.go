package auditfiles

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/audit"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// A Comparison names the records that a certificate must agree with, and the parties that it must
// be from.
type Comparison struct {
	// Rows and Scores are the files, as for [Open]. Without Scores, Rows names recorded quotes.
	Rows, Scores string
	Reading      client.RowOptions
	// Requester is zero for the client itself. Only then may Author be zero.
	Requester, Author abi.Address
	// OnRead is called before the table is read, and the function that it returns afterwards.
	OnRead func() (done func())
}

// Judge verifies a certificate, and compares its scores with the recorded ones.
func (m *Comparison) Judge(
	ctx context.Context, c *client.Client, certificate []byte,
) (*audit.Verdict, error) {
	judge := m.judgeQuotes
	if m.Scores != "" {
		files, err := Open(ctx, m.Rows, m.Scores)
		if err != nil {
			return nil, err
		}
		defer files.Close()

		judge = func(ctx context.Context, c *client.Certificate) (*audit.Verdict, error) {
			return m.judgeTable(ctx, c, files)
		}
	}

	verified, err := c.VerifyCertificate(ctx, certificate, m.Requester)
	if err != nil {
		return nil, err
	}
	if err := m.checkAuthor(verified, c.Address()); err != nil {
		return nil, err
	}

	v, err := judge(ctx, verified)
	if err != nil {
		return nil, err
	}

	v.Unanswered, err = verified.Model.Unanswered()
	return v, err
}

func (m *Comparison) judgeQuotes(
	ctx context.Context, c *client.Certificate,
) (*audit.Verdict, error) {
	done := m.OnRead()
	defer done()
	return audit.JudgeQuotes(ctx, c, m.Rows)
}

func (m *Comparison) judgeTable(
	ctx context.Context, c *client.Certificate, files *Files,
) (*audit.Verdict, error) {
	done := m.OnRead()
	table, err := files.Table(ctx, c.Model, m.Reading)
	done()
	if err != nil {
		return nil, err
	}
	return table.Judge(ctx, c)
}

// checkAuthor requires the expected author. A user who made the request may omit it.
func (m *Comparison) checkAuthor(verified *client.Certificate, user abi.Address) error {
	if !m.Author.IsZero() {
		return audit.CheckAuthor(verified, m.Author)
	}
	if verified.Requester != user {
		return usage.Errorf("the requester could pose as the vendor: get the vendor's address from " +
			"the vendor itself, and pass it with --author")
	}
	return nil
}
