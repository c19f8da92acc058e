package client

import (
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// parse reads a request in any form that people bring, and copies the public arguments out of it.
func (b *Brain) parse(request []byte) (*hostcall.Request, abi.Args, error) {
	request, err := rows.Pictures(request, b.manifest, b.texts)
	if err != nil {
		return nil, nil, invalidInput(err)
	}
	req, err := hostcall.ParseRequest(b.manifest, request)
	if err != nil {
		if loose, failed := rows.Loosen(request, b.manifest, b.texts); failed == nil {
			req, err = hostcall.ParseRequest(b.manifest, loose)
		}
	}
	if err != nil {
		return nil, nil, requestProblem(fmt.Errorf("%w: %w", ErrUsage, err))
	}
	if err := b.checkRanges(req); err != nil {
		return nil, nil, err
	}
	args, err := hostcall.PublicArgs(b.manifest, req)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	return req, args, nil
}

// ParseValues makes a request of pairs such as "age=67". Names and values are read as the header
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

// PublicArguments tells what of a request would leave this machine in clear, before
// anything does.
func (b *Brain) PublicArguments(request []byte) (abi.Args, error) {
	_, args, err := b.parse(request)
	return args, err
}

// encodeError says whether the request or the Brain is to blame that there is nothing to encrypt.
func (b *Brain) encodeError(err error) error {
	if declined, ok := errors.AsType[*hostcall.DeclinedError](err); ok {
		return requestProblem(fmt.Errorf("%w: %w; its intended use: %s", ErrUsage, declined,
			clean(b.manifest.IntendedUse)))
	}
	return fmt.Errorf("%w: encode: %w", ErrRefused, err)
}
