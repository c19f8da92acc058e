package party

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/addressbook"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// ReadNames reads a table with the address and name of each site that the user knows. It returns
// nil if path is empty.
func ReadNames(path string) (known Names, err error) {
	if path == "" {
		return known, nil
	}

	book, err := addressbook.Read(path)
	if err != nil {
		return nil, err
	}

	known = make(Names, len(book))
	for text, name := range book {
		address, err := abi.ParseAddress(text)
		if err != nil {
			return nil, usage.Errorf("%s: %w", path, err)
		}
		known[address] = name
	}
	return known, nil
}
