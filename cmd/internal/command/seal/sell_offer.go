package seal

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// offerFlags are the flags with which "seal sell" writes an offer.
type offerFlags struct{ file, valid string }

func (f *offerFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.file, "offer", "", "write a signed offer for the client to this `file`")
	c.Flags().StringVar(&f.valid, "offer-valid", "365d", "`days` until the offer expires")
}

// request checks the flags. It returns nil if they ask for no offer.
func (f *offerFlags) request(env *cli.Env, c *cobra.Command) (_ *seller.OfferRequest, err error) {
	if f.file == "" {
		if c.Flags().Changed("offer") || c.Flags().Changed("offer-valid") {
			err = usage.Errorf("name the offer's file, as in --offer risk.offer")
		}
		return nil, err
	}

	valid, err := parseDays("--offer-valid", f.valid)
	if err != nil {
		return nil, err
	}

	own, err := useOwnNodes(env, c)
	if err != nil {
		return nil, err
	}

	return &seller.OfferRequest{
		File: f.file, Expires: time.Now().Add(valid), Own: own, Named: env.Node,
	}, nil
}
