package ledger

// PaidOn is the condition that a task must meet before its price is paid. The numbers are those of
// raftlog.v1.PaidOn.
type PaidOn uint8

// The moments. Do not renumber.
const (
	// PaidOnNothing: nothing has a price.
	PaidOnNothing PaidOn = 0
	PaidOnResult  PaidOn = 1
	PaidOnProof   PaidOn = 2
)

// Terms are the rules for units in a cluster. The zero value is a cluster without units.
type Terms struct {
	PaidOn PaidOn
	// Miner, Validators, Owner and Fund are the shares of a price, in hundredths.
	Miner, Validators, Owner, Fund uint32
	// BondPrices is the bond that a node needs, as a multiple of the total price of its open tasks.
	BondPrices uint32
	// Licences says that a slot takes a licence, which is burnt or staked for.
	Licences bool
	// Transfers says that accounts may send each other units.
	Transfers bool
}

// Free reports whether the cluster has no units.
func (t Terms) Free() bool { return t == Terms{} }

// Preset is a set of terms with a name.
type Preset struct {
	Name  string
	Terms Terms
}

// Presets are the terms that most clusters choose from.
func Presets() []Preset {
	market := Terms{
		PaidOn: PaidOnProof, Miner: 80, Validators: 8, Owner: 10, Fund: 2, BondPrices: 10,
		Transfers: true,
	}
	community := market
	community.Licences = true
	return []Preset{
		{"free", Terms{}},
		{"shared", Terms{PaidOn: PaidOnResult, Miner: 100}},
		{"market", market},
		{"community", community},
	}
}

// PresetName returns the name of the preset with these terms, or "own".
func (t Terms) PresetName() string {
	for _, p := range Presets() {
		if p.Terms == t {
			return p.Name
		}
	}
	return "own"
}

// Shares are those of a price, to be used with [Split]: of miner, validators, owner and fund.
func (t Terms) Shares() []uint32 { return []uint32{t.Miner, t.Validators, t.Owner, t.Fund} }
