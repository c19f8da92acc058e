package toolchain

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// honestDeviations is the ratio of the largest noise that a row must survive to the compiler's
// estimate of its deviation. Noise exceeds it less than once in a hundred million values.
const honestDeviations = 6

// honestErrors returns how far each decrypted output can be from the plain one if the nodes are
// honest. A proof allows much more, but a row that only a cheating node could spoil is sound.
func (c *checker) honestErrors(args abi.Args, noise fhe.Noise) map[string]float64 {
	m := c.report.manifest
	errs := c.statedErrors(args, noise)

	if m.IsSealed() {
		// The declared error of the model is the same with and without encryption.
		for name, own := range stated.Own(m.Outputs) {
			if total, ok := errs[name]; ok {
				errs[name] = max(0, total-own)
			}
		}
		return errs
	}

	for _, o := range noise.Outputs {
		rounding := errs[o.Name] / stated.RoundingGrowth / 2
		errs[o.Name] = min(errs[o.Name], math.Ldexp(honestDeviations, -o.HonestBits)+rounding)
	}
	return errs
}

// checkDecode returns an error if decode fails on outputs that encryption could give in place of
// those of an answered sample.
func (c *checker) checkDecode(
	ctx context.Context, args abi.Args, request *hostcall.Request, s *Sample,
) error {
	p := c.programs[args.String()]
	outputs := c.report.manifest.OutputsFor(args)
	largest := slices.Max(append(slices.Collect(maps.Values(p.honest)), 0))
	if largest == 0 || math.IsInf(largest, 0) {
		return nil
	}

	enclosed := c.report.manifest.Answer.Errors == abi.ErrorsBounded && s.Errors != nil
	for _, up := range failureCorners(outputs, enclosed) {
		moved := stated.Moved(outputs, s.Outputs, p.honest, up)
		_, err := p.module.WithRequest(request).RunDecode(ctx, args, moved)
		if errors.Is(err, hostcall.ErrGuest) || c.last.Err != nil && ctx.Err() == nil {
			// The row has no reliable answer, so it is neither open nor rightly refused.
			s.Log, s.LabelOpen, s.faulty = c.last.Log, false, true
			return fmt.Errorf("decode can fail within the error of encryption, which moves outputs by "+
				"up to %.2g; clamp them to their valid range, as in sqrt(max(x, 0)): %s", largest, cause(err))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// failureCorners returns the corners at which decode is tried. With many scores they are not all
// corners, but any two scores still meet at all four combinations of their ends, because their
// indices differ in some bit. Two corners suffice if an error run has already enclosed all of them.
func failureCorners(outputs []abi.Output, enclosed bool) []stated.Corner {
	if list, all := stated.PublicCorners(outputs, nil, nil, ""); all {
		return list
	}

	scores := 0
	for _, o := range outputs {
		scores += o.Length
	}

	list := []stated.Corner{func(int) bool { return false }, func(int) bool { return true }}
	if enclosed {
		return list
	}

	for bit := range bits.Len(uint(scores - 1)) {
		list = append(list,
			func(i int) bool { return i>>bit&1 == 0 },
			func(i int) bool { return i>>bit&1 == 1 })
	}
	return list
}
