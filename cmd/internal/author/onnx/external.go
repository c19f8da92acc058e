package onnx

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// external reads the tensors that a model stores in other files of its directory.
type external struct {
	dir  string // "" if the model was not read from a file
	left int    // bytes that may still be read
	// files has the data files that were read, by their locations.
	files map[string]*dataFile
}

// A dataFile records which bytes of a file were read.
type dataFile struct {
	size int64
	// read has the start and the end of each tensor. Tensors may share bytes.
	read [][2]int64
}

// unused returns the number of bytes that belong to no tensor.
func (f *dataFile) unused() int64 {
	slices.SortFunc(f.read, func(a, b [2]int64) int { return cmp.Compare(a[0], b[0]) })

	var unused, end int64
	for _, r := range f.read {
		unused += max(0, r[0]-end)
		end = max(end, r[1])
	}
	return unused + f.size - end
}

// dataFileError reports a data file that cannot be used. It concerns every tensor in that file.
type dataFileError struct{ location, reason string }

func (e dataFileError) Error() string {
	return fmt.Sprintf("its weights are stored in the file %.200q, %s", e.location, e.reason)
}

const singleFile = "export a single file (torch: external_data=False; onnx: " +
	"save_as_external_data=False)"

func isExternal(p *format.TensorProto) bool {
	return p.GetDataLocation() == format.TensorProto_EXTERNAL || len(p.GetExternalData()) > 0
}

// read returns the raw data of a tensor, which must be size bytes long.
func (e *external) read(p *format.TensorProto, size int) ([]byte, error) {
	entries := map[string]string{"offset": "0", "length": strconv.Itoa(size)}
	for _, entry := range p.GetExternalData() {
		entries[entry.GetKey()] = entry.GetValue()
	}
	offset, err := strconv.ParseInt(entries["offset"], 10, 64)
	if err != nil || offset < 0 {
		return nil, fmt.Errorf("invalid offset %.40q in the data file", entries["offset"])
	}
	// A length of 0 means that none was recorded.
	if length, err := strconv.Atoi(entries["length"]); err != nil || length != size && length != 0 {
		return nil, fmt.Errorf("its shape needs %d bytes, but its length in the data file is %.40q",
			size, entries["length"])
	}
	location := entries["location"]
	if size > e.left {
		return nil, dataFileError{
			location, fmt.Sprintf("and the model exceeds the limit of %d MB with them", fileMax>>20),
		}
	}
	e.left -= size
	file, err := e.open(location)
	if err != nil {
		return nil, dataFileError{location, err.Error()}
	}
	defer file.Close() //nolint:errcheck // The file is only read.
	data := make([]byte, size)
	if _, err := file.ReadAt(data, offset); errors.Is(err, io.EOF) {
		return nil, dataFileError{location, "which is too short: copy it again, or export the model again"}
	} else if err != nil {
		return nil, dataFileError{location, "which cannot be read: " + err.Error()}
	}

	f := e.files[location]
	f.read = append(f.read, [2]int64{offset, offset + int64(size)})
	return data, nil
}

// open opens a regular file in or below the model's directory. Its errors continue the sentence of
// a [dataFileError].
func (e *external) open(location string) (*os.File, error) {
	if e.dir == "" {
		return nil, errors.New("but only the model itself is available: " + singleFile)
	}
	if !filepath.IsLocal(location) {
		return nil, errors.New("which is outside the model's directory: " + singleFile)
	}
	root, err := os.OpenRoot(e.dir)
	if err != nil {
		return nil, fmt.Errorf("which cannot be read: %w", err)
	}
	defer root.Close()               //nolint:errcheck // The directory is only read.
	info, err := root.Stat(location) // opening a named pipe would block
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, errors.New("which is missing: put it beside the model under that name, or " +
			singleFile)
	case err != nil:
		return nil, fmt.Errorf("which cannot be read (%w): put a copy of it beside the model", err)
	case !info.Mode().IsRegular():
		return nil, errors.New("which is not a regular file: put a copy of it beside the model")
	}
	file, err := root.Open(location)
	if err != nil {
		return nil, fmt.Errorf("which cannot be read: %w", err)
	}

	if e.files == nil {
		e.files = make(map[string]*dataFile)
	}
	if e.files[location] == nil {
		e.files[location] = &dataFile{size: info.Size()}
	}
	return file, nil
}
