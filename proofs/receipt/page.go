package receipt

import (
	"encoding/binary"
	"fmt"
)

const (
	// Each blob of a page begins with eight letters and the number of the page.
	pageMagic  = "CERBRCPT"
	namesMagic = "CERBNAME"

	pageHeaderBytes = 8 + 8
	// PageBytes is the size of the blob with the receipts of a page.
	PageBytes = pageHeaderBytes + PageLength*Bytes
	// PageNamesBytesMax bounds the blob with their names.
	PageNamesBytesMax = pageHeaderBytes + PageLength*NamesBytesMax
)

// Entry is a receipt with its names.
type Entry struct {
	Receipt
	People Names
}

func header(magic string, number uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte(magic), number)
}

// AppendPage appends the blob with the receipts of a page, without their names.
func AppendPage(b []byte, number uint64, entries []*Entry) []byte {
	b = append(b, header(pageMagic, number)...)
	for _, e := range entries {
		b = e.Append(b)
	}
	return b
}

// AppendPageNames appends the blob with the names of a page.
func AppendPageNames(b []byte, number uint64, entries []*Entry) []byte {
	b = append(b, header(namesMagic, number)...)
	for _, e := range entries {
		b = e.People.Append(b)
	}
	return b
}

// ParsePage reads the blobs of a page.
func ParsePage(number uint64, receipts, names []byte) ([]*Entry, error) {
	if len(receipts) != PageBytes || string(receipts[:pageHeaderBytes]) !=
		string(header(pageMagic, number)) {
		return nil, fmt.Errorf("%w: it is not page %d", ErrFormat, number)
	}
	if len(names) < pageHeaderBytes || len(names) > PageNamesBytesMax ||
		string(names[:pageHeaderBytes]) != string(header(namesMagic, number)) {
		return nil, fmt.Errorf("%w: it does not hold the names of page %d", ErrFormat, number)
	}
	receipts, names = receipts[pageHeaderBytes:], names[pageHeaderBytes:]
	all := make([]Entry, PageLength)
	list := make([]*Entry, PageLength)
	for i := range all {
		e := &all[i]
		var err error
		if e.Receipt, err = Parse(receipts[i*Bytes : (i+1)*Bytes]); err != nil {
			return nil, err
		}
		if e.People, names, err = takeNames(names); err != nil {
			return nil, err
		}
		list[i] = e
	}
	if len(names) > 0 {
		return nil, fmt.Errorf("%w: %d trailing bytes after the names of page %d", ErrFormat, len(names),
			number)
	}
	return list, nil
}
