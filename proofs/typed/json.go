package typed

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
)

// jsonBytesMax bounds typed data as JSON; a note is the only long text in it.
const jsonBytesMax = 1 << 14

// payload is typed data as the method eth_signTypedData_v4 of wallets takes it.
type payload struct {
	Types       map[string][]member `json:"types"`
	PrimaryType string              `json:"primaryType"`
	Domain      map[string]string   `json:"domain"`
	Message     map[string]string   `json:"message"`
}

// member is a field in the description of a type.
type member struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// JSON returns the typed data as the method eth_signTypedData_v4 of wallets takes it. [ParseJSON]
// reads it.
func (d *Data) JSON() ([]byte, error) {
	b, err := json.MarshalIndent(d.payload(), "", "  ")
	if err != nil {
		return nil, fmt.Errorf("write typed data: %w", err)
	}
	return append(b, '\n'), nil
}

func (d *Data) payload() payload {
	name, fields := d.describe()
	domain := d.Cluster.fields()
	return payload{
		Types:       map[string][]member{domainType: members(domain), name: members(fields)},
		PrimaryType: name, Domain: texts(domain), Message: texts(fields),
	}
}

func members(fields []field) []member {
	list := make([]member, len(fields))
	for i, f := range fields {
		list[i] = member{f.name, f.kind}
	}
	return list
}

func texts(fields []field) map[string]string {
	m := make(map[string]string, len(fields))
	for _, f := range fields {
		m[f.name] = f.text()
	}
	return m
}

// ParseJSON parses the output of [Data.JSON], with any white space and order of names. For
// everything else it returns [ErrData].
func ParseJSON(b []byte) (*Data, error) {
	if len(b) > jsonBytesMax {
		return nil, fmt.Errorf("%w: it has %d bytes, the limit is %d", ErrData, len(b), jsonBytesMax)
	}
	var p payload
	decoder := json.NewDecoder(bytes.NewReader(b))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&p); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrData, err)
	}
	if decoder.More() {
		return nil, fmt.Errorf("%w: trailing data", ErrData)
	}
	d := &Data{}
	for _, what := range messages() {
		if name, _ := what.parts(); name == p.PrimaryType {
			d.What = what
		}
	}
	if d.What == nil {
		return nil, fmt.Errorf("%w: unknown primary type %.40q", ErrData, p.PrimaryType)
	}
	_, fields := d.describe()
	for _, part := range []struct {
		fields []field
		values map[string]string
	}{{d.Cluster.fields()[2:], p.Domain}, {fields, p.Message}} {
		for _, f := range part.fields {
			if err := f.parse(part.values[f.name]); err != nil {
				return nil, fmt.Errorf("%w: %s: %w", ErrData, f.name, err)
			}
		}
	}
	if !reflect.DeepEqual(d.payload(), p) {
		return nil, fmt.Errorf("%w: its types, its domain or the form of its values are not the "+
			"expected ones",
			ErrData)
	}
	return d, nil
}

// messages returns one of each type.
func messages() []What {
	return []What{
		&Send{}, &SetBond{}, &Allow{}, &MintBrain{}, &TransferBrain{}, &ReleaseBrain{}, &SetPrice{},
		&Ask{}, &Administer{}, &Voucher{}, &OpenStudy{},
	}
}

// text returns the value as JSON has it. Numbers are texts there: not every reader of JSON keeps
// all digits.
func (f *field) text() string {
	switch v := f.value.(type) {
	case *abi.Address:
		return v.String()
	case *uint64:
		return strconv.FormatUint(*v, 10)
	case *[32]byte:
		return "0x" + hex.EncodeToString(v[:])
	case *Amount:
		return v.String()
	case *string:
		return *v
	}
	return ""
}

// parse reads a value. Another spelling of it may pass; the caller compares.
func (f *field) parse(s string) (err error) {
	switch v := f.value.(type) {
	case *abi.Address:
		*v, err = abi.ParseAddress(s)
	case *uint64:
		*v, err = strconv.ParseUint(s, 10, 64)
	case *[32]byte:
		if len(s) != 2+hex.EncodedLen(len(v)) {
			return fmt.Errorf("it has %d digits", len(s))
		}
		_, err = hex.Decode(v[:], []byte(s[2:]))
	case *Amount:
		*v, err = ParseAmount(s)
	case *string:
		*v = s
	}
	return err
}
