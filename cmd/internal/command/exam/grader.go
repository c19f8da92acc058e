package exam

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

const examBytesMax = 256 << 20

// examData is the file that --data names.
type examData struct{ bytes []byte }

func (d *examData) add(c *cobra.Command) {
	name := c.Flags().String("data", "", "file of rows, as CSV, xlsx or JSON (required)")
	c.PreRunE = func(*cobra.Command, []string) (err error) {
		if *name == "" {
			return usage.Errorf("--data FILE is required")
		}
		d.bytes, err = userfile.Read(*name, examBytesMax)
		return err
	}
}

// grader has the flags of the commands that ask Brains about an exam's rows.
type grader struct {
	*cli.Env

	data examData
	rows cli.RowFlags
	pay  cli.PaymentFlags

	open client.OpenOptions
}

func (f *grader) add(c *cobra.Command) {
	f.AddWait(c)
	f.data.add(c)
	c.Flags().StringVar(&f.rows.Label, "label", "", "column of expected answers (default: label)")
	f.rows.AddReading(c)
	f.pay.Add(c)
	cli.AddNoLongBlocks(c, &f.open.NoLongBlocks)
	cli.AddLimitKeyUse(c, &f.open.LimitKeyUse)
	cli.AddSigner(c, &f.open.Signers)
	cli.AddGarbled(c, &f.open.Garbled)
}

func (f *grader) openClassifier(
	ctx context.Context, conn *cli.Conn, ref string,
) (*client.Brain, error) {
	payment, err := f.pay.Payment()
	if err != nil {
		return nil, err
	}

	options := f.open
	options.Payment = payment
	b, err := f.OpenBrain(ctx, conn, ref, options)
	if err == nil && len(b.Manifest().Answer.Labels) == 0 {
		return nil, usage.Errorf("an exam counts right labels, but %s answers none", display.Plain(ref))
	}
	return b, err
}

func (f *grader) grade(
	ctx context.Context, conn *cli.Conn, ref string, b *client.Brain,
) (*gateway.Grade, error) {
	f.rows.Together = b.HasBlocks()
	table, err := b.ReadRows(bytes.NewReader(f.data.bytes), f.rows.RowOptions)
	if err != nil {
		return nil, err
	}

	conn.Progress.Done()
	if b.Sealed() {
		err = f.ShowPublicFields(conn, b)
	}
	if err := errors.Join(err, f.NoticeTable(table)); err != nil {
		return nil, err
	}

	if len(table.Unassigned) > 0 {
		const warning = "warning: %s is scored without %s, for which the file has no column"
		notice := fmt.Sprintf(warning, b.Name(), ingest.List(table.Unassigned))
		if err := f.NoticeLine(notice); err != nil {
			return nil, err
		}
	}

	conn.Progress.Rows(0, len(table.List))
	grade, err := conn.Gateway.Grade(ctx, b, gateway.Table{
		Name: ref, Module: b.Module().String(), Read: table,
		OnAsked: conn.Progress.Rows, OnBlocks: conn.Progress.Blocks,
	})
	conn.Progress.Rows(0, 0)
	conn.Progress.Done()

	switch {
	case err != nil:
		return nil, err
	case grade.Rows == 0:
		return nil, usage.Errorf("the file has no rows")
	case len(grade.Refused) == grade.Rows:
		return nil, usage.Errorf("all %d rows were refused; %s", grade.Rows, grade.Refused[0].Error())
	case len(grade.Refused) > 0:
		err = f.NoticeLine(fmt.Sprintf("%s refused %d of the rows, which count as wrong; the first is %s",
			b.Name(), len(grade.Refused), grade.Refused[0]))
	}

	return grade, err
}
