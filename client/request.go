package client

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
	"github.com/cerberus-host/cerberus/internal/stated"
	"github.com/cerberus-host/cerberus/internal/wording"
)

// A requestForm has what all requests of a Brain share.
type requestForm struct {
	schema  *hostcall.Schema
	noticer *about.Noticer
	// missingCodes has the numbers, such as -1, with which the model's training data marked an input
	// as missing. They are float32s, because models compare those.
	missingCodes map[string][]float32
}

// requestForm returns the form of the Brain's requests. It makes one unless loading has kept it.
func (b *Brain) requestForm() *requestForm {
	if b.form != nil {
		return b.form
	}
	return &requestForm{
		schema: hostcall.NewSchema(b.manifest), noticer: b.texts.Noticer(b.manifest),
		missingCodes: missingCodesOf(b.texts),
	}
}

// parse parses a request in any supported format, and extracts its public arguments.
func (b *Brain) parse(request []byte) (*hostcall.Request, abi.Args, error) {
	request, err := rows.Pictures(request, b.manifest, b.texts)
	if err != nil {
		return nil, nil, invalidInput(err)
	}
	schema := b.requestForm().schema
	req, err := schema.Parse(request)
	if err != nil || rows.HasUnknownCategory(req, b.manifest, b.texts) {
		loose, failed := rows.Loosen(request, b.manifest, b.texts)
		e, invalid := errors.AsType[*ingest.InputError](failed)
		switch {
		case failed == nil:
			req, err = schema.Parse(loose)
		case errors.Is(failed, abi.ErrRequest):
			err = failed
		case err != nil && invalid && e.Code == rows.CodeDuplicateColumn:
			problem := fmt.Sprintf("is given twice, as %.80q and %.80q; remove one", e.Values["other"],
				e.Values["name"])
			err = &hostcall.RequestError{Field: e.Values["field"], Problem: problem}
		}
	}
	if e, ok := errors.AsType[*hostcall.RequestError](err); ok {
		e.Problem += rows.RequestAdvice(request, b.manifest, b.texts)
	}
	if err != nil {
		return nil, nil, requestProblem(fmt.Errorf("%w: %w", ErrUsage, err))
	}
	return b.checkParsed(req)
}

// checkParsed checks the ranges of a request, and returns it with its public arguments.
func (b *Brain) checkParsed(req *hostcall.Request) (*hostcall.Request, abi.Args, error) {
	if err := b.checkRanges(req); err != nil {
		return nil, nil, err
	}
	args, err := hostcall.PublicArgs(b.manifest, req)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	return req, args, nil
}

// ParseValues builds a request from pairs such as "age=67". Names and values are read as the header
// and the cells of a table are. Of the options, only Decimal applies.
func (b *Brain) ParseValues(pairs []string, o RowOptions) ([]byte, error) {
	options, err := o.internal()
	if err != nil {
		return nil, err
	}
	request, err := rows.Values(pairs, b.manifest, b.texts, options)
	if err != nil {
		return nil, invalidInput(err)
	}
	return request, nil
}

// PublicArguments returns the fields of a request that would be sent as plaintext. It sends
// nothing.
func (b *Brain) PublicArguments(request []byte) (abi.Args, error) {
	_, args, err := b.parse(request)
	return args, err
}

// encodeError attributes a failure of encode to either the request or the Brain.
func (b *Brain) encodeError(err error, notices ...string) error {
	const noticesMax = 3
	if declined, ok := errors.AsType[*hostcall.DeclinedError](err); ok {
		notices = slices.Clone(notices[:min(len(notices), noticesMax+1)])
		notices = slices.DeleteFunc(notices, wording.IsMissingNotice)
		projected := b.manifest.StatesErrors() && !stated.AgainstFormula(b.manifest)
		if projected && len(notices) > 0 { // They name the columns of a distant row.
			return requestProblem(fmt.Errorf("%w: %w; %s", ErrUsage, declined,
				strings.Join(notices[:min(len(notices), noticesMax)], "; ")))
		}
		return requestProblem(fmt.Errorf("%w: %w; its intended use: %s", ErrUsage, declined,
			base.Clean(b.manifest.IntendedUse)))
	}
	return fmt.Errorf("%w: encode: %w", ErrRefused, err)
}
