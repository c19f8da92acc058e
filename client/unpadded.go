package client

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/host/hostcall"
)

// PlainUnpadded is [Brain.Plain] without the padding of its time, and many times faster. The module
// controls that time, so a call to a node that follows it can reveal a few bits about the request.
func (b *Brain) PlainUnpadded(ctx context.Context, request []byte) (Answer, error) {
	if b.language != nil || b.Sealed() {
		return b.Plain(ctx, request)
	}
	parsed, args, err := b.parse(request)
	if err != nil {
		return Answer{}, err
	}
	d, err := b.derive(ctx, args)
	if err != nil {
		return Answer{}, err
	}
	answer, _, err := b.answerUnpadded(ctx, &encoded{derived: d, args: args}, parsed)
	return answer, err
}

// answerUnpadded runs encode, the clear twin and decode.
func (b *Brain) answerUnpadded(
	ctx context.Context, enc *encoded, r *hostcall.Request,
) (answer Answer, outputs scores, err error) {
	if enc.inputs, err = b.sandbox.RunEncode(ctx, enc.args, r); err != nil {
		return answer, nil, b.encodeError(err)
	}
	if outputs, err = b.twin(ctx, enc); err != nil {
		return answer, nil, err
	}
	enc.parsed = r
	if answer, err = b.sandbox.WithRequest(r).RunDecode(ctx, enc.args, outputs); err != nil {
		return answer, nil, fmt.Errorf("%w: decode: %w", ErrRefused, err)
	}
	return answer, outputs, nil
}
