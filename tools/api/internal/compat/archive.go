package compat

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"go/token"
	"go/types"
	"maps"
	"slices"

	"golang.org/x/tools/go/gcexportdata"
)

// Marshal returns a zip archive with the export data of each build. It omits source positions,
// which contain the directory of the sources.
func (a API) Marshal() ([]byte, error) {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for _, build := range slices.Sorted(maps.Keys(a)) {
		entry, err := w.Create(build)
		if err == nil {
			err = gcexportdata.WriteBundle(entry, nil, a[build])
		}
		if err != nil {
			return nil, fmt.Errorf("compat: write %s: %w", build, err)
		}
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("compat: %w", err)
	}
	return archive.Bytes(), nil
}

// Unmarshal parses the result of [API.Marshal].
func Unmarshal(archive []byte) (API, error) {
	r, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, fmt.Errorf("compat: %w", err)
	}
	a := make(API)
	for _, f := range r.File {
		entry, err := f.Open()
		if err == nil {
			a[f.Name], err = gcexportdata.ReadBundle(entry, token.NewFileSet(),
				make(map[string]*types.Package))
			err = errors.Join(err, entry.Close())
		}
		if err != nil {
			return nil, fmt.Errorf("compat: read %s: %w", f.Name, err)
		}
	}
	return a, nil
}
