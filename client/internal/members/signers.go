package members

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// Signers are the members of which the user requires one to sign every answer. The author chooses a
// seal's members, so only such a signature restrains the author. An empty list requires none.
type Signers []abi.Address

// Accepts reports whether the signature of one of some members meets the requirement.
func (s Signers) Accepts(list ...abi.Address) bool {
	required := func(member abi.Address) bool { return slices.Contains(s, member) }
	return len(s) == 0 || slices.ContainsFunc(list, required)
}

// Check returns an error unless the members of a record can meet the requirement.
func (s Signers) Check(record *seal.Signed) error {
	if s.Accepts(record.Members...) {
		return nil
	}
	return s.missingError(record)
}

func (s Signers) missingError(record *seal.Signed) error {
	err := fmt.Errorf("%w: no required signer (%s) is a member of %s, whose members are %s; ask the "+
		"author to add one, or name a member that you trust with --signer", base.ErrRefused, Join(s),
		record.Name, Join(record.Members))
	return base.Explain(err, base.ProblemSigner, "seal", record.Name)
}

// filter returns the candidates whose signature meets the requirement.
func (s Signers) filter(candidates []*Member) []*Member {
	return slices.DeleteFunc(slices.Clone(candidates), func(m *Member) bool {
		return !s.Accepts(m.Address)
	})
}

// Join lists addresses in a message.
func Join(list []abi.Address) string {
	texts := make([]string, len(list))
	for i, address := range list {
		texts[i] = address.String()
	}
	return strings.Join(texts, ", ")
}
