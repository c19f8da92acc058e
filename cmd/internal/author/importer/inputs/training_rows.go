package inputs

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// ReadTraining reads all rows of the file [spec.Options.TrainingRows].
func (t *Table) ReadTraining(o spec.Options) error {
	if o.TrainingRows == "" {
		return nil
	}
	if o.Reasons == nil {
		return spec.Problem{What: "--training-rows applies only to reasons", Try: "omit it"}
	}
	raw, err := spec.ReadFile(o.TrainingRows, spec.TableBytesMax)
	if err != nil {
		return err
	}

	// A client records the unknown categories that it reads, so these rows get a copy.
	c := *t.Client
	c.Columns = slices.Clone(c.Columns)
	invalid := func(cause any) error {
		return spec.Problem{
			What: fmt.Sprintf("the training rows cannot be read: %v", cause),
			Try:  "give --training-rows the columns and the format of the held-out rows",
		}
	}

	options := t.readOptions()
	options.Sheet = ""
	options.Encoding = o.Encoding
	found, err := rows.Read(raw, &abi.Manifest{Request: c.Request()}, c.About("", ""), options)
	if err != nil {
		return invalid(err)
	}
	t.Omissions = append(t.Omissions, found.Warnings...)
	if len(found.Sheets) > 1 {
		t.Omissions = append(t.Omissions, fmt.Sprintf("of the sheets %s, only %.80q gave training rows; "+
			"save those in a file of their own", ingest.List(found.Sheets), found.Sheet))
	}
	for _, col := range c.Columns {
		if col.asked() && !col.operand && !ingest.HasColumn(col.Name, found.Columns) {
			return invalid(fmt.Sprintf("they have no column %q", col.Name))
		}
	}

	for _, r := range found.Rows {
		row, err := c.take(r)
		if err != nil {
			return invalid(err)
		}
		t.Training = append(t.Training, c.Numbers(row))
	}
	return nil
}
