package safetensors

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
)

// The files that [Open] looks for in a directory.
const (
	ModelFile = "model.safetensors"
	IndexFile = "model.safetensors.index.json"
)

const (
	// shardsMax bounds the files of a set, all of which stay open.
	shardsMax = 200
	// tensorsMax bounds the tensors of a set.
	tensorsMax = 1 << 16
	// chunkNumbers is how many numbers Read converts at a time.
	chunkNumbers = 1 << 16
)

var (
	// ErrFormat is returned for a file that is not valid safetensors, and for an invalid index.
	ErrFormat = errors.New("invalid safetensors file")
	// ErrTruncated is returned for a file that is shorter than its header declares.
	ErrTruncated = errors.New("truncated safetensors file")
	// ErrTensor is returned for a tensor that is missing, has an unsupported type, or holds a number
	// that is not finite.
	ErrTensor = errors.New("unusable tensor")
)

// Set holds the tensors of one model. It is safe for concurrent use.
type Set struct {
	files    []*os.File
	tensors  map[string]tensor
	warnings []string
}

// Open opens a safetensors file, or a directory that has a [ModelFile] or an [IndexFile].
func Open(path string) (*Set, error) {
	paths, err := findShards(path)
	if err != nil {
		return nil, err
	}
	s := &Set{tensors: map[string]tensor{}}
	for _, shard := range paths {
		if err := s.add(shard); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return s, nil
}

// findShards returns the paths of the files of the model at path.
func findShards(path string) ([]string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return []string{path}, nil
	}
	single := filepath.Join(path, ModelFile)
	if _, err := os.Stat(single); !errors.Is(err, fs.ErrNotExist) {
		return []string{single}, nil
	}
	index := filepath.Join(path, IndexFile)
	file, _, err := openRegular(index)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s has neither %s nor %s: %w", path, ModelFile, IndexFile, fs.ErrNotExist)
	}
	if err != nil {
		return nil, err
	}
	names, err := readIndex(file)
	if err = errors.Join(err, file.Close()); err != nil {
		return nil, fmt.Errorf("%s: %w", index, err)
	}
	for i, name := range names {
		names[i] = filepath.Join(path, name)
	}
	return names, nil
}

// readIndex returns the sorted names of the shards in an index.
func readIndex(r io.Reader) ([]string, error) {
	var index struct {
		Shards map[string]string `json:"weight_map"`
	}
	if err := json.NewDecoder(io.LimitReader(r, headerBytesMax)).Decode(&index); err != nil {
		return nil, fmt.Errorf("%w: the index is not JSON of at most %d bytes: %w", ErrFormat,
			headerBytesMax, err)
	}
	names := slices.Compact(slices.Sorted(maps.Values(index.Shards)))
	if len(names) == 0 || len(names) > shardsMax {
		return nil, fmt.Errorf("%w: the index names %d shards, outside 1 to %d", ErrFormat, len(names),
			shardsMax)
	}
	for _, name := range names {
		if !filepath.IsLocal(name) {
			return nil, fmt.Errorf("%w: the shard %.80q is outside the model's directory", ErrFormat, name)
		}
	}
	return names, nil
}

// openRegular opens a file and returns its size. It rejects a pipe, on which Open would block.
func openRegular(path string) (*os.File, int64, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, 0, err
	}
	if !info.Mode().IsRegular() {
		return nil, 0, fmt.Errorf("%w: %s is not a regular file", ErrFormat, path)
	}
	file, err := os.Open(path)
	return file, info.Size(), err
}

// add adds the tensors of one file.
func (s *Set) add(path string) error {
	file, size, err := openRegular(path)
	if err != nil {
		return err
	}
	s.files = append(s.files, file)
	tensors, warnings, err := readHeader(file, size)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	for _, text := range warnings {
		s.warnings = append(s.warnings, fmt.Sprintf("%s: %s; download or save the file again", path, text))
	}
	if len(s.tensors)+len(tensors) > tensorsMax {
		return fmt.Errorf("%s: %w: the model has more than %d tensors", path, ErrFormat, tensorsMax)
	}
	for _, name := range slices.Sorted(maps.Keys(tensors)) {
		if _, ok := s.tensors[name]; ok {
			return fmt.Errorf("%s: %w: another shard also has tensor %.80q", path, ErrFormat, name)
		}
		s.tensors[name] = tensors[name]
	}
	return nil
}

// Warnings describes the bytes and keys of the files that belong to no tensor.
func (s *Set) Warnings() []string { return slices.Clone(s.warnings) }

// Names returns the names of all tensors in ascending order.
func (s *Set) Names() []string { return slices.Sorted(maps.Keys(s.tensors)) }

// Shape returns the dimensions of a tensor, or false if the set has none of that name.
func (s *Set) Shape(name string) ([]int, bool) {
	t, ok := s.tensors[name]
	return slices.Clone(t.shape), ok
}

// Read returns the numbers of a tensor of the type F32, F16 or BF16, in row-major order.
func (s *Set) Read(name string) ([]float32, error) {
	t, ok := s.tensors[name]
	if !ok {
		return nil, fmt.Errorf("%w: the model has no tensor %.80q", ErrTensor, name)
	}
	return t.read(name)
}

func (t tensor) read(name string) ([]float32, error) {
	size := numberBytes(t.dtype)
	if size == 0 {
		return nil, fmt.Errorf("%w: %.80q has the type %.20q; save the model as F32, F16 or BF16",
			ErrTensor, name, t.dtype)
	}
	count := t.data.Size() / int64(size)
	if count > math.MaxInt32 {
		return nil, fmt.Errorf("%w: %.80q has more than %d numbers", ErrTensor, name, math.MaxInt32)
	}
	numbers := make([]float32, count)
	buf := make([]byte, min(len(numbers), chunkNumbers)*size)
	for at := 0; at < len(numbers); at += chunkNumbers {
		chunk := numbers[at:min(len(numbers), at+chunkNumbers)]
		if _, err := t.data.ReadAt(buf[:len(chunk)*size], int64(at)*int64(size)); err != nil {
			return nil, fmt.Errorf("read tensor %.80q: %w", name, err)
		}
		decode(chunk, buf, t.dtype)
		if i := slices.IndexFunc(chunk, notFinite); i >= 0 {
			return nil, fmt.Errorf("%w: number %d of %.80q is %v, but weights must be finite", ErrTensor,
				at+i, name, chunk[i])
		}
	}
	return numbers, nil
}

// Close closes the files of the set.
func (s *Set) Close() error {
	var errs []error
	for _, file := range s.files {
		errs = append(errs, file.Close())
	}
	return errors.Join(errs...)
}
