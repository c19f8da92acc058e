package gateway

import (
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestCheckPurse(t *testing.T) {
	key := abi.Address{1}
	payer := abi.Address{2}
	allowing := func(free, used string, until uint64) *cerberusv1.Purse {
		return &cerberusv1.Purse{Address: payer[:], Free: free, Allowances: []*cerberusv1.Allowance{
			{Payer: payer[:], Spender: key[:], Monthly: "10", Used: used, Until: until},
		}}
	}
	cost, _ := parsePrice("2")

	for _, test := range []struct {
		purse       *cerberusv1.Purse
		funds, code string
	}{
		{&cerberusv1.Purse{Address: key[:], Free: "2"}, "2", ""},
		{&cerberusv1.Purse{Address: key[:], Free: "1.9"}, "1.9", "too_few_units"},
		{&cerberusv1.Purse{Address: key[:], Free: "2", WorkUsed: 5, WorkMonthly: 5}, "", "budget_spent"},
		{allowing("50", "3", math.MaxInt64), "7", ""},
		{allowing("1", "3", math.MaxInt64), "1", "too_few_units"},
		{allowing("50", "9", math.MaxInt64), "1", CodeAllowance},
		{allowing("50", "11", math.MaxInt64), "0", CodeAllowance},
		{allowing("50", "3", 1), "0", CodeAllowance},
	} {
		funds, err := checkPurse(test.purse, key, cost)
		code := ""
		if err != nil {
			code = Explain(err).Code
		}
		if funds != test.funds || code != test.code {
			t.Errorf("%v: got %q and %v, want %q and %q", test.purse, funds, err, test.funds, test.code)
		}
	}
}
