package parquet

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"

	pq "github.com/parquet-go/parquet-go"
	meta "github.com/parquet-go/parquet-go/format"
)

// decimalDigitsMax bounds the scale and the length of a decimal. Arrow's widest has 76 digits.
const decimalDigitsMax = 76

// unixJulianDay is the Julian day of 1970-01-01.
const unixJulianDay, daySeconds = 2_440_588, 24 * 60 * 60

// A format appends a value that is not null as JSON. Dates and times are written as Python prints
// them, which is how a model has recorded them as categories.
type format func(b []byte, v pq.Value) []byte

func logicalType(c *pq.Column) any {
	if t := c.Type().LogicalType(); t != nil {
		return t.Value
	}
	return nil
}

// formatOf returns the kind of a column, and its format unless the kind is [Unsupported].
func formatOf(c *pq.Column) (Kind, format) {
	if !c.Leaf() || c.Repeated() {
		return Unsupported, nil
	}
	return leafFormat(c)
}

// leafFormat is like [formatOf] for a column that stores values, which may be those of lists.
func leafFormat(c *pq.Column) (Kind, format) {
	switch t := logicalType(c).(type) {
	case *meta.NullType:
		return null, func(b []byte, _ pq.Value) []byte { return append(b, "null"...) }
	case *meta.DecimalType:
		if t.Scale < 0 || t.Scale > decimalDigitsMax {
			return Unsupported, nil
		}
		return Text, func(b []byte, v pq.Value) []byte { return appendDecimal(b, v, int(t.Scale)) }
	case *meta.DateType:
		return Text, func(b []byte, v pq.Value) []byte {
			return appendText(b, time.Unix(integer(v)*daySeconds, 0).UTC().Format(time.DateOnly))
		}
	case *meta.TimeType:
		return Text, timeFormat(t.Unit, time.TimeOnly, false)
	case *meta.TimestampType:
		return Text, timeFormat(t.Unit, time.DateTime, t.IsAdjustedToUTC)
	case *meta.UUIDType:
		return Text, func(b []byte, v pq.Value) []byte {
			u := v.ByteArray()
			return fmt.Appendf(b, `"%x-%x-%x-%x-%x"`, u[:4], u[4:6], u[6:8], u[8:10], u[10:])
		}
	case *meta.Float16Type:
		return Float, func(b []byte, v pq.Value) []byte { return appendFloat(b, half(v.ByteArray())) }
	case *meta.IntType:
		if !t.IsSigned && t.BitWidth == 64 { // It may not fit an Integer.
			return Text, func(b []byte, v pq.Value) []byte { return strconv.AppendUint(b, v.Uint64(), 10) }
		} else if !t.IsSigned {
			return Integer, func(b []byte, v pq.Value) []byte {
				return strconv.AppendUint(b, uint64(v.Uint32()), 10)
			}
		}
	case nil, *meta.StringType, *meta.EnumType, *meta.JsonType:
	default:
		return Unsupported, nil
	}
	return physicalFormat(c.Type().Kind())
}

func physicalFormat(kind pq.Kind) (Kind, format) {
	switch kind {
	case pq.Boolean:
		return Boolean, func(b []byte, v pq.Value) []byte { return strconv.AppendBool(b, v.Boolean()) }
	case pq.Int32, pq.Int64:
		return Integer, func(b []byte, v pq.Value) []byte { return strconv.AppendInt(b, integer(v), 10) }
	case pq.Float:
		return Float, func(b []byte, v pq.Value) []byte { return appendFloat(b, float64(v.Float())) }
	case pq.Double:
		return Float, func(b []byte, v pq.Value) []byte { return appendFloat(b, v.Double()) }
	case pq.ByteArray:
		return Text, func(b []byte, v pq.Value) []byte { return appendText(b, string(v.ByteArray())) }
	case pq.Int96: // Spark's timestamp: the nanoseconds of a Julian day
		return Text, func(b []byte, v pq.Value) []byte {
			n := v.Int96()
			t := time.Unix((int64(n[2])-unixJulianDay)*daySeconds, int64(n[1])<<32|int64(n[0]))
			return appendTime(b, t, time.DateTime, false)
		}
	default:
		return Unsupported, nil
	}
}

func integer(v pq.Value) int64 {
	if v.Kind() == pq.Int32 {
		return int64(v.Int32())
	}
	return v.Int64()
}

// half returns the value of a little-endian IEEE 754 number of 16 bits.
func half(b []byte) float64 {
	sign, exponent := 1-2*float64(b[1]>>7), int(b[1]>>2&31)
	fraction := float64(int(b[1]&3)<<8 | int(b[0]))
	switch {
	case exponent == 0:
		return sign * math.Ldexp(fraction, -24)
	case exponent < 31:
		return sign * math.Ldexp(1024+fraction, exponent-25)
	case fraction == 0:
		return math.Inf(int(sign))
	}
	return math.NaN()
}

func appendText(b []byte, text string) []byte {
	quoted, _ := json.Marshal(text) //nolint:errchkjson // It is a string.
	return append(b, quoted...)
}

// appendFloat writes NaN as a missing value, as pandas means it.
func appendFloat(b []byte, v float64) []byte {
	switch {
	case math.IsNaN(v):
		return append(b, "null"...)
	case math.IsInf(v, 1):
		return append(b, `"inf"`...)
	case math.IsInf(v, -1):
		return append(b, `"-inf"`...)
	case v == math.Trunc(v) && math.Abs(v) < 1e16: // An identifier must not get an exponent.
		return strconv.AppendFloat(b, v, 'f', 1, 64)
	}
	return strconv.AppendFloat(b, v, 'g', -1, 64)
}

// appendDecimal writes all digits of a decimal, whose bytes are a big-endian two's complement.
func appendDecimal(b []byte, v pq.Value, scale int) []byte {
	n := new(big.Int)
	if v.Kind() == pq.Int32 || v.Kind() == pq.Int64 {
		n.SetInt64(integer(v))
	} else if raw := v.ByteArray(); len(raw) > decimalDigitsMax {
		return appendText(b, "a decimal that is too long")
	} else if n.SetBytes(raw); len(raw) > 0 && raw[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(raw))))
	}
	if n.Sign() < 0 {
		b = append(b, '-')
	}
	digits := n.Abs(n).String()
	digits = strings.Repeat("0", max(0, scale+1-len(digits))) + digits
	if b = append(b, digits[:len(digits)-scale]...); scale > 0 {
		b = append(append(b, '.'), digits[len(digits)-scale:]...)
	}
	return b
}

func timeFormat(unit meta.TimeUnit, layout string, utc bool) format {
	from := func(n int64) time.Time { return time.Unix(0, n) }
	switch unit.Value.(type) {
	case *meta.MilliSeconds:
		from = time.UnixMilli
	case *meta.MicroSeconds:
		from = time.UnixMicro
	}
	return func(b []byte, v pq.Value) []byte { return appendTime(b, from(integer(v)), layout, utc) }
}

func appendTime(b []byte, t time.Time, layout string, utc bool) []byte {
	if t.Nanosecond()%1000 != 0 {
		layout += ".000000000"
	} else if t.Nanosecond() != 0 {
		layout += ".000000"
	}
	if utc {
		layout += "-07:00"
	}
	return appendText(b, t.UTC().Format(layout))
}
