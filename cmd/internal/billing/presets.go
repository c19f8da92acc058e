package billing

import (
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// Presets returns the named terms. Nodes write the names of [ledger.Presets] into the replicated
// audit log, so a later preset is known only here, and nodes call it "own".
func Presets() []ledger.Preset {
	vendor := ledger.Terms{PaidOn: ledger.PaidOnResult, Miner: 10, Owner: 90}
	return append(ledger.Presets(), ledger.Preset{Name: PresetVendor, Terms: vendor})
}

// PresetTerms returns the rules that a preset stands for.
func PresetTerms(name string) (*cerberusv1.Terms, error) {
	var names []string
	for _, p := range Presets() {
		if p.Name == name {
			t := p.Terms
			return &cerberusv1.Terms{
				PaidOn: cerberusv1.PaidOn(t.PaidOn), MinerShare: t.Miner, ValidatorShare: t.Validators,
				OwnerShare: t.Owner, FundShare: t.Fund, BondPrices: t.BondPrices, Licences: t.Licences,
				Transfers: t.Transfers,
			}, nil
		}
		names = append(names, p.Name)
	}
	return nil, usage.Errorf("unknown preset %.20q: choose %s", name, strings.Join(names, ", "))
}

// PresetName returns the name of the preset that has some terms, or "own".
func PresetName(t *cerberusv1.Terms) string {
	terms := ledger.Terms{
		PaidOn:     ledger.PaidOn(t.GetPaidOn()),
		Miner:      t.GetMinerShare(),
		Validators: t.GetValidatorShare(),
		Owner:      t.GetOwnerShare(),
		Fund:       t.GetFundShare(),
		BondPrices: t.GetBondPrices(),
		Licences:   t.GetLicences(),
		Transfers:  t.GetTransfers(),
	}

	for _, p := range Presets() {
		if p.Terms == terms {
			return p.Name
		}
	}
	return "own"
}

// PresetVendor names the terms of a cluster that sells the answers of its own seals.
const PresetVendor = "vendor"
