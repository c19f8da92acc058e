// Package bytesize parses sizes in bytes that may have a unit, such as 2GB or 512MiB.
package bytesize

import (
	"fmt"
	"math/big"
	"strconv"
	"strings"
)

// textBytesMax bounds the text of a size.
const textBytesMax = 40

// Parse returns the number of bytes that s denotes. A size is a whole number, or a decimal number
// followed by a unit in any case: B; kB, MB, GB, TB or PB for powers of 1000; KiB, MiB, GiB, TiB or
// PiB for powers of 1024. Ki, Mi, Gi, Ti and Pi are accepted as in Kubernetes. A bare G or M is
// not, because programs disagree about its base. A fraction of a byte is dropped.
//
// A whole number without a unit may be negative; the caller checks the range.
func Parse(s string) (int64, error) {
	if n, err := strconv.ParseInt(s, 10, 64); err == nil {
		return n, nil
	}
	unit := strings.TrimLeft(s, "0123456789.")
	number := strings.TrimSuffix(s, unit)
	factor := unitBytes(strings.ToLower(strings.TrimPrefix(unit, " ")))
	size, ok := new(big.Rat), false
	if len(s) <= textBytesMax && factor > 0 {
		_, ok = size.SetString(number)
	}
	if !ok {
		return 0, fmt.Errorf("%.40q is not a size such as 2GB, 512MiB or a whole number of bytes", s)
	}
	n := new(big.Int).Mul(size.Num(), big.NewInt(factor))
	switch n.Quo(n, size.Denom()); {
	case !n.IsInt64():
		return 0, fmt.Errorf("%q is too large: a size must be below 8192PiB", s)
	case n.Sign() == 0 && size.Sign() != 0:
		// For most settings 0 means "no limit", the opposite of a tiny one.
		return 0, fmt.Errorf("%q is less than one byte", s)
	}
	return n.Int64(), nil
}

// unitBytes returns the size of a lower-case unit, or 0 if the unit is unknown.
func unitBytes(unit string) int64 {
	if unit == "b" {
		return 1
	}
	decimal, binary := int64(1), int64(1)
	for _, prefix := range []string{"k", "m", "g", "t", "p"} {
		decimal, binary = decimal*1000, binary*1024
		switch unit {
		case prefix + "b":
			return decimal
		case prefix + "ib", prefix + "i":
			return binary
		}
	}
	return 0
}

// Value is a non-negative size that can be the value of a flag, for package flag and for pflag.
type Value int64

// Set parses s as [Parse] does. It also accepts Go's integer literals, as integer flags do.
func (v *Value) Set(s string) error {
	n, err := strconv.ParseInt(s, 0, 64)
	if err != nil {
		if n, err = Parse(s); err != nil {
			return err
		}
	}
	if n < 0 {
		return fmt.Errorf("%q is negative", s)
	}
	*v = Value(n)
	return nil
}

// String returns the number of bytes.
func (v *Value) String() string { return strconv.FormatInt(int64(*v), 10) }

// Type returns the name of the value in a command's help.
func (*Value) Type() string { return "size" }
