package exam

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/audit"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
)

// gradeCertificate returns the module of an exam that a certificate is for, and its grade.
func (f *grader) gradeCertificate(
	ctx context.Context, conn *cli.Conn, e *client.Exam, name string,
) (module abi.Digest, _ *gateway.Grade, _ error) {
	data, err := userfile.Read(name, certificate.BytesMax)
	if err != nil {
		return module, nil, err
	}

	cert, err := conn.VerifyCertificate(ctx, data, e.Examiner)
	if err != nil {
		return module, nil, err
	}

	module = cert.Model.Module()
	i := slices.IndexFunc(e.Scores, func(s client.ExamScore) bool { return s.Module == module })
	if i < 0 {
		return module, nil, usage.Errorf("no score to verify is that of its module %s", module)
	}

	seal, err := conn.Seal(ctx, e.Scores[i].Brain, client.SealOptions{})
	if err != nil {
		return module, nil, fmt.Errorf("find its author: %w", err)
	}

	table, err := cert.Model.ReadRows(bytes.NewReader(f.data.bytes), f.rows.RowOptions)
	if err = cmp.Or(audit.CheckAuthor(cert, seal.Author), err); err != nil {
		return module, nil, err
	}

	grade, err := audit.Grade(ctx, cert, table)
	return module, grade, err
}
