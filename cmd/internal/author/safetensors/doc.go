// Package safetensors reads the weights of a model from files in the safetensors format.
//
// A file consists of the length of its header as a little-endian uint64, the header, and the data.
// The header is a JSON object with the type, shape and byte range of each tensor. A large model has
// several files, called shards, and an index that names them.
//
// The files are not trusted. [Open] validates every header, and [Set.Read] rejects numbers that are
// not finite.
package safetensors
