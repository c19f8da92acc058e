package ledger

// Unit is how many micro-units a unit has. Every amount here is in micro-units.
const Unit uint64 = 1_000_000

// StakePrice is the amount that must be locked for a licence.
const StakePrice = 100_000 * Unit

// BurnPrice returns the cost of the next licence, given the number acquired by burning: 1,000
// units, plus 200 for each of those.
func BurnPrice(burnt uint32) uint64 { return (1_000 + 200*uint64(burnt)) * Unit }
