package typed

import "github.com/cerberus-host/cerberus/abi"

// OpenStudy sets units aside for the pay of a study's contributors. Units that are not paid return
// when the study ends.
type OpenStudy struct {
	Name string
	// Pay is the pay of each contributor.
	Pay Amount
	// MaxCost is the most that may be set aside, including the fund's part.
	MaxCost Amount
	// Opening is the digest of the study and all its terms.
	Opening abi.Digest
}

func (m *OpenStudy) parts() (string, []field) {
	return "OpenStudy", []field{
		text("name", &m.Name), amount("pay", &m.Pay), amount("maxCost", &m.MaxCost),
		word("opening", (*[32]byte)(&m.Opening)),
	}
}
