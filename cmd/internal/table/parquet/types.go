package parquet

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	pq "github.com/parquet-go/parquet-go"
	meta "github.com/parquet-go/parquet-go/format"
)

// A Type is the exact type of a column. It is zero if the column's [Kind] describes it.
type Type struct {
	Name string `json:"name"`
	// Size is the bits of an integer, or the digits of a decimal.
	Size int `json:"size,omitempty"`
	// Scale is the digits after the point of a decimal, or of the seconds of a time.
	Scale int  `json:"scale,omitempty"`
	UTC   bool `json:"utc,omitempty"`
}

// The names of types.
const (
	typeInt, typeUint, typeFloat32, typeDecimal  = "int", "uint", "float32", "decimal"
	typeDate, typeTime, typeTimestamp, typeInt96 = "date", "time", "timestamp", "int96"
	typeUUID                                     = "uuid"
)

// typeOf returns the type of a flat column.
func typeOf(c *pq.Column) Type {
	switch t := logicalType(c).(type) {
	case *meta.IntType:
		if !t.IsSigned && slices.Contains([]int8{8, 16, 32, 64}, t.BitWidth) {
			return Type{Name: typeUint, Size: int(t.BitWidth)}
		} else if slices.Contains([]int8{8, 16, 32}, t.BitWidth) {
			return Type{Name: typeInt, Size: int(t.BitWidth)}
		}
	case *meta.DecimalType:
		return Type{Name: typeDecimal, Size: int(t.Precision), Scale: int(t.Scale)}
	case *meta.DateType:
		return Type{Name: typeDate}
	case *meta.TimeType:
		return Type{Name: typeTime, Scale: scaleOf(t.Unit), UTC: t.IsAdjustedToUTC}
	case *meta.TimestampType:
		return Type{Name: typeTimestamp, Scale: scaleOf(t.Unit), UTC: t.IsAdjustedToUTC}
	case *meta.UUIDType:
		return Type{Name: typeUUID}
	case nil:
		return map[pq.Kind]Type{
			pq.Int32: {Name: typeInt, Size: 32}, pq.Float: {Name: typeFloat32}, pq.Int96: {Name: typeInt96},
		}[c.Type().Kind()]
	}
	return Type{}
}

func scaleOf(unit meta.TimeUnit) int {
	switch unit.Value.(type) {
	case *meta.MilliSeconds:
		return 3
	case *meta.MicroSeconds:
		return 6
	}
	return 9
}

func (t Type) unit() pq.TimeUnit {
	return map[int]pq.TimeUnit{3: pq.Millisecond, 6: pq.Microsecond, 9: pq.Nanosecond}[t.Scale]
}

// node returns the schema of a written column.
func (c *Column) node() pq.Node {
	switch t := c.Type; t.Name {
	case typeInt:
		return pq.Int(t.Size)
	case typeUint:
		return pq.Uint(t.Size)
	case typeDecimal:
		length := 16
		if t.Size > 38 {
			length = 32
		}
		return pq.Decimal(t.Scale, t.Size, pq.FixedLenByteArrayType(length))
	case typeTime:
		return pq.TimeAdjusted(t.unit(), t.UTC)
	case typeTimestamp:
		return pq.TimestampAdjusted(t.unit(), t.UTC)
	}
	return map[Kind]pq.Node{
		Text: pq.String(), Integer: pq.Int(64), Float: pq.Leaf(pq.DoubleType),
		Boolean: pq.Leaf(pq.BooleanType), typeFloat32: pq.Leaf(pq.FloatType), typeDate: pq.Date(),
		typeInt96: pq.Leaf(pq.Int96Type), typeUUID: pq.UUID(),
	}[cmp.Or(Kind(c.Type.Name), c.Kind)]
}

// parse inverts the [format] of a column that is written as stored.
func (t Type) parse(text string, stored pq.Type) (pq.Value, error) {
	switch stored.Kind() {
	case pq.Boolean:
		return pq.BooleanValue(text == "true"), nil
	case pq.Int32:
		n, err := t.parseInteger(text)
		return pq.Int32Value(int32(n)), err
	case pq.Int64:
		n, err := t.parseInteger(text)
		return pq.Int64Value(n), err
	case pq.Int96:
		v, err := parseTime(text)
		day := v.Truncate(24 * time.Hour)
		n, julian := v.Sub(day), day.Unix()/daySeconds+unixJulianDay
		return pq.Int96Value([3]uint32{uint32(n), uint32(n >> 32), uint32(julian)}), err
	case pq.Float:
		v, err := strconv.ParseFloat(text, 32)
		return pq.FloatValue(float32(v)), err
	case pq.Double:
		v, err := strconv.ParseFloat(text, 64)
		return pq.DoubleValue(v), err
	case pq.FixedLenByteArray:
		if t.Name == typeDecimal {
			return parseDecimal(text, stored.Length())
		}
		uuid, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
		return pq.FixedLenByteArrayValue(uuid), err
	default:
		return pq.ByteArrayValue([]byte(text)), nil
	}
}

func (t Type) parseInteger(text string) (int64, error) {
	switch t.Name {
	case typeUint:
		n, err := strconv.ParseUint(text, 10, 64)
		return int64(n), err
	case typeDate:
		v, err := parseTime(text + " 00:00:00")
		return v.Unix() / daySeconds, err
	case typeTime, typeTimestamp:
		if t.Name == typeTime {
			text = "1970-01-01 " + text
		}
		v, err := parseTime(text)
		unit := t.unit().Duration()
		return v.Unix()*int64(time.Second/unit) + int64(v.Nanosecond())/int64(unit), err
	}
	return strconv.ParseInt(text, 10, 64)
}

// parseTime reads a date and a time in UTC. Unlike [time.Parse] it takes any year, because
// databases store infinity as the largest one.
func parseTime(text string) (time.Time, error) {
	const leapYear = "2000"
	end := max(0, strings.IndexByte(text, ' ')-len("-01-02"))
	year, errYear := strconv.Atoi(text[:end])
	v, err := time.Parse(time.DateTime, leapYear+strings.TrimSuffix(text[end:], "+00:00"))
	return v.AddDate(year-v.Year(), 0, 0), errors.Join(errYear, err)
}

// parseDecimal returns the digits of a decimal as a two's complement of length bytes.
func parseDecimal(text string, length int) (pq.Value, error) {
	n, ok := new(big.Int).SetString(strings.Replace(text, ".", "", 1), 10)
	if !ok || n.BitLen() >= 8*length {
		return pq.Value{}, fmt.Errorf("the decimal %.80q has more digits than its type", text)
	}
	n.Mod(n, new(big.Int).Lsh(big.NewInt(1), uint(8*length)))
	return pq.FixedLenByteArrayValue(n.FillBytes(make([]byte, length))), nil
}
