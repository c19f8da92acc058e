package safetensors

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
)

const (
	// headerBytesMax bounds a header and an index. A tensor takes about 100 bytes in either.
	headerBytesMax = 8 << 20
	// lengthBytes is the size of the length that precedes the header.
	lengthBytes = 8
	// dimensionsMax bounds the dimensions of a tensor.
	dimensionsMax = 8
	// metadataKey names the member of a header that is no tensor.
	metadataKey = "__metadata__"
)

// entry is the description of a tensor in a header.
type entry struct {
	Type    string  `json:"dtype"`
	Shape   []int   `json:"shape"`
	Offsets []int64 `json:"data_offsets"`
}

// tensor is a validated entry.
type tensor struct {
	dtype string
	shape []int
	// data holds the bytes of the tensor.
	data *io.SectionReader
}

// readHeader returns the tensors of a file of the given size, and describes what else it has.
func readHeader(file io.ReaderAt, size int64) (_ map[string]tensor, warnings []string, _ error) {
	header, err := headerBytes(file, size)
	if err != nil {
		return nil, nil, err
	}
	entries, err := parseEntries(header)
	if err != nil {
		return nil, nil, err
	}
	if ignored := ignoredMember(header); ignored != "" {
		warnings = append(warnings, ignored)
	}
	names := slices.SortedFunc(maps.Keys(entries), func(a, b string) int {
		return cmp.Or(slices.Compare(entries[a].Offsets, entries[b].Offsets), cmp.Compare(a, b))
	})
	start := lengthBytes + int64(len(header))
	tensors := make(map[string]tensor, len(names))
	previous, used := "", int64(0)
	var unused, firstUnused int64
	skipTo := func(offset int64) {
		if unused == 0 {
			firstUnused = used
		}
		unused += offset - used
	}
	for _, name := range names {
		e := entries[name]
		begin, end := e.Offsets[0], e.Offsets[1]
		if begin < used {
			return nil, nil, fmt.Errorf("%w: tensors %.80q and %.80q overlap", ErrFormat, previous, name)
		}
		if end > size-start {
			return nil, nil, fmt.Errorf("%w: tensor %.80q ends at byte %d of the data, but the file has "+
				"only %d; download it again", ErrTruncated, name, end, size-start)
		}
		tensors[name] = tensor{e.Type, e.Shape, io.NewSectionReader(file, start+begin, end-begin)}
		skipTo(begin)
		previous, used = name, end
	}

	skipTo(size - start)
	if unused > 0 {
		warnings = append(warnings, fmt.Sprintf("%d bytes of data belong to no tensor, first at offset %d",
			unused, firstUnused))
	}
	return tensors, warnings, nil
}

// ignoredMember describes the first member of a valid header that [parseEntries] ignores, or
// returns "".
func ignoredMember(header []byte) string {
	tensors := make(map[string]bool)
	for name, value := range eachMember(header) {
		if tensors[name] {
			return fmt.Sprintf("the header has %.80q twice, and only the last is read", name)
		}
		tensors[name] = true

		expected := map[string]bool{"dtype": true, "shape": true, "data_offsets": true}
		for key := range eachMember(value) {
			if !expected[key] && name != metadataKey {
				return fmt.Sprintf("tensor %.80q has the unknown or repeated key %.40q", name, key)
			}
			delete(expected, key)
		}
	}
	return ""
}

// eachMember yields the members of a JSON object in their order, including repeated ones.
func eachMember(object []byte) iter.Seq2[string, json.RawMessage] {
	return func(yield func(string, json.RawMessage) bool) {
		decoder := json.NewDecoder(bytes.NewReader(object))
		if token, _ := decoder.Token(); token != json.Delim('{') {
			return
		}

		for decoder.More() {
			var value json.RawMessage
			name, err := decoder.Token()
			if err != nil || decoder.Decode(&value) != nil || !yield(fmt.Sprint(name), value) {
				return
			}
		}
	}
}

// headerBytes returns the JSON of a file's header.
func headerBytes(file io.ReaderAt, size int64) ([]byte, error) {
	if size <= lengthBytes {
		return nil, fmt.Errorf("%w: it has only %d bytes; download it again", ErrTruncated, size)
	}
	var prefix [lengthBytes]byte
	if _, err := file.ReadAt(prefix[:], 0); err != nil {
		return nil, err
	}
	length := binary.LittleEndian.Uint64(prefix[:])
	switch {
	case string(prefix[:]) == "version ":
		return nil, fmt.Errorf("%w: it is a Git LFS pointer; run `git lfs pull` to get the weights",
			ErrFormat)
	case length > headerBytesMax:
		return nil, fmt.Errorf("%w: it declares a header of %d bytes, more than %d", ErrFormat, length,
			headerBytesMax)
	case int64(length) > size-lengthBytes:
		return nil, fmt.Errorf("%w: it ends within its header; download it again", ErrTruncated)
	}
	header := make([]byte, length)
	if _, err := file.ReadAt(header, lengthBytes); err != nil {
		return nil, err
	}
	return header, nil
}

// parseEntries returns the entries of a header, each consistent in itself.
func parseEntries(header []byte) (map[string]entry, error) {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(header, &members); err != nil {
		return nil, fmt.Errorf("%w: header: %w", ErrFormat, err)
	}
	delete(members, metadataKey)
	entries := map[string]entry{}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		var e entry
		err := json.Unmarshal(members[name], &e)
		if err == nil {
			err = e.check()
		}
		if err != nil {
			return nil, fmt.Errorf("%w: tensor %.80q: %w", ErrFormat, name, err)
		}
		entries[name] = e
	}
	return entries, nil
}

func (e entry) check() error {
	if len(e.Offsets) != 2 || e.Offsets[0] < 0 || e.Offsets[1] < e.Offsets[0] {
		return errors.New("its offsets are not a range of bytes")
	}
	if len(e.Shape) > dimensionsMax {
		return fmt.Errorf("it has more than %d dimensions", dimensionsMax)
	}
	if slices.ContainsFunc(e.Shape, func(d int) bool { return d < 0 }) {
		return fmt.Errorf("its shape %v has a negative dimension", e.Shape)
	}
	// Models often include masks and indexes of other types, which are never read.
	size, length := int64(numberBytes(e.Type)), e.Offsets[1]-e.Offsets[0]
	if size != 0 && !hasLength(e.Shape, size, length) {
		return fmt.Errorf("its %d bytes do not match the shape %v of %s", length, e.Shape, e.Type)
	}
	return nil
}

// hasLength reports whether numbers of the given size and shape take length bytes. It divides
// because the product may overflow.
func hasLength(shape []int, size, length int64) bool {
	if slices.Contains(shape, 0) {
		return length == 0
	}
	for _, d := range shape {
		if length%int64(d) != 0 {
			return false
		}
		length /= int64(d)
	}
	return length == size
}
