package order_test

import (
	"math/big"
	"testing"

	"github.com/cerberus-host/cerberus/internal/order"
)

func FuzzArithmetic(f *testing.F) {
	f.Add(uint64(4000), uint64(3<<31), uint64(3))
	f.Add(uint64(1<<64-1), uint64(1<<63), uint64(order.CountMax-1))
	f.Add(uint64(1<<62), uint64(1), uint64(1))
	f.Add(uint64(1<<63-1), uint64(1<<32), uint64(0))
	f.Fuzz(func(t *testing.T, total, used, count uint64) {
		count = 1 + count%order.CountMax
		used = min(used, count*order.Unit)
		wide := func(n uint64) *big.Int { return new(big.Int).SetUint64(n) }
		part := new(big.Int).Mul(wide(total), wide(used))
		part.Div(part, wide(count)).Rsh(part, 32)
		if got := order.Prorate(total, used, count); got != part.Uint64() {
			t.Errorf("Prorate(%d, %d, %d) = %d, want %d", total, used, count, got, part)
		}
		product := new(big.Int).Mul(wide(count), wide(total))
		got, ok := order.Times(count, total)
		if ok != product.IsInt64() || ok && got != product.Uint64() {
			t.Errorf("Times(%d, %d) = %d, %t, want %d", count, total, got, ok, product)
		}
	})
}
