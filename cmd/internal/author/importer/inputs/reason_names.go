package inputs

import (
	"cmp"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// ReasonNames returns the reason of each column that has one. An engineered column without one
// inherits that of its operands.
func (c *Client) ReasonNames(reasons []spec.Reason) (map[string]string, error) {
	names := make(map[string]string)
	for _, reason := range reasons {
		for _, name := range reason.Columns {
			switch {
			case !abi.ValidLabel(reason.Name):
				return nil, spec.Problem{
					What: fmt.Sprintf("the reason %.80q cannot be displayed safely", reason.Name),
					Try:  "give it a name of at most 256 bytes without invisible characters",
				}
			case c.ColumnNamed(name) < 0:
				return nil, spec.Problem{
					What: fmt.Sprintf("%.80q in the reason %q is no column of the model", name, reason.Name),
					Try:  "spell it as the rows do",
				}
			case names[name] != "":
				return nil, spec.Problem{
					What: fmt.Sprintf("%q is repeated in the reasons", name),
					Try:  "give it one reason",
				}
			}
			names[name] = reason.Name
		}
	}

	for _, e := range c.engineered {
		name := c.Columns[e.column].Name
		if names[name] != "" {
			continue
		}
		for _, operand := range c.ReadBy(e.root) {
			names[name] = cmp.Or(names[name], names[operand])
			if cmp.Or(names[operand], names[name]) != names[name] {
				return nil, spec.Problem{
					What: fmt.Sprintf("the formula of %q reads columns of several reasons", name),
					Try:  "add it to one reason",
				}
			}
		}
	}

	return names, nil
}
