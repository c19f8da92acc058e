package billing

import (
	"strings"
	"testing"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestUncovered: who pays, and who looks after the cluster, is told when no bond covers a price.
func TestUncovered(t *testing.T) {
	for name, c := range map[string]struct {
		times       uint32
		bonds       string
		price, want string
	}{
		"too small":  {10, "0.499999", "0.05", "all bonds together are 0.499999"},
		"none":       {10, "", "0.000001", "all bonds together are 0"},
		"enough":     {10, "0.5", "0.05", ""},
		"not needed": {0, "", "5", ""},
	} {
		n := &cerberusv1.GetNetworkResponse{
			Terms: &cerberusv1.Terms{BondPrices: c.times}, Books: &cerberusv1.Books{Bonded: c.bonds},
		}
		why, err := Uncovered(n, c.price)
		if err != nil || (why == "") != (c.want == "") || !strings.Contains(why, c.want) {
			t.Errorf("%s: %q, %v", name, why, err)
		}
		free, priced := &cerberusv1.Brain{Name: "free"}, &cerberusv1.Brain{Name: "dear", Price: c.price}
		err = CheckBonds(n, []*cerberusv1.Brain{free, priced})
		if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), "dear")) {
			t.Errorf("%s: doctor says %v", name, err)
		}
	}
}
