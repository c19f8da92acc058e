package languagetest

import (
	"crypto/sha3"
	"encoding/binary"
	"math"

	"github.com/cerberus-host/cerberus/abi"
)

// The sizes that the guest expects.
const (
	width   = 32
	kvWidth = 16
	hidden  = 64
	wide    = 4096
)

// weights is a model that is being written.
type weights struct {
	random  *sha3.SHAKE
	tensors []abi.Tensor
	data    []byte
}

func newWeights(o Options) *weights {
	w := &weights{random: sha3.NewSHAKE128()}
	_, _ = w.random.Write(binary.LittleEndian.AppendUint64(nil, o.Seed))
	w.matrix("tokens.table", Vocabulary, width)
	for i, layer := range []string{"layer0", "layer1"} {
		w.gains(layer + ".norm1")
		w.matrix(layer+".qkv", width+2*kvWidth, width)
		if i == 0 || !o.SharedMatrix {
			w.matrix(layer+".out", width, width)
		}
		w.gains(layer + ".norm2")
		w.matrix(layer+".up", 2*hidden, width)
		w.matrix(layer+".down", width, hidden)
	}
	if o.Wide || o.LongRow {
		w.matrix("wide.up", wide, width)
		if rows, _ := w.matrix("wide.down", width, wide); o.LongRow {
			for i := range wide {
				rows[(width-1)*wide+i] = math.MaxInt8
			}
		}
	}
	w.gains("norm")
	switch o.Task {
	case abi.TaskChat:
		_, scales := w.matrix("head", Vocabulary, width)
		scale := math.Float32frombits(binary.LittleEndian.Uint32(scales[4*End:]))
		binary.LittleEndian.PutUint32(scales[4*End:], math.Float32bits(scale*o.EndScale))
		w.texts()
		if o.Silent || o.Reply != "" {
			w.script(o.Reply)
		}
	case abi.TaskClassify:
		w.matrix("classifier", 2, width)
	}
	return w
}

// add appends a tensor of zeros and returns its bytes, which are valid until the next call.
func (w *weights) add(name string, kind abi.NumberType, frac int, shape ...int) []byte {
	t := abi.Tensor{Name: name, Type: kind, Offset: int64(len(w.data)), Shape: shape, Frac: frac}
	w.tensors = append(w.tensors, t)
	w.data = append(w.data, make([]byte, t.Bytes())...)
	return w.data[t.Offset:]
}

// matrix appends a random matrix that roughly preserves the magnitude of its input.
func (w *weights) matrix(name string, rows, cols int) (numbers, scales []byte) {
	data := w.add(name, abi.Rows8, 0, rows, cols)
	numbers, scales = data[:rows*cols], data[rows*cols:]
	_, _ = w.random.Read(numbers)
	shift := 1
	if cols > hidden {
		shift = 3 // keeps a long row within the bound for every tile height
	}
	for i, b := range numbers {
		numbers[i] = byte(int8(b)>>shift | 1)
	}
	scale := math.Sqrt(3/float64(cols)) / float64(int(128)>>shift)
	for row := range rows {
		binary.LittleEndian.PutUint32(scales[4*row:], math.Float32bits(float32(scale)))
	}
	return numbers, scales
}

// gains appends the weights of a norm, between 0.75 and 1.25.
func (w *weights) gains(name string) {
	data := w.add(name, abi.Int32, 9, width)
	var noise [width]byte
	_, _ = w.random.Read(noise[:])
	for i, b := range noise {
		binary.LittleEndian.PutUint32(data[4*i:], 384+uint32(b))
	}
}

func (w *weights) texts() {
	var table []byte
	for token := range Vocabulary {
		text := Text(token)
		table = append(append(table, byte(len(text))), text...)
	}
	copy(w.add("texts", abi.Int8, 0, len(table)), table)
}

// script appends a table that the guest adds to the logits. The row of each token of the reply
// overwhelmingly favours the next one.
func (w *weights) script(reply string) {
	data := w.add("script.table", abi.Rows8, 0, Vocabulary, Vocabulary)
	last := Assistant
	for _, b := range []byte(reply) {
		data[last*Vocabulary+int(b)] = math.MaxInt8
		last = int(b)
	}
	data[last*Vocabulary+End] = math.MaxInt8
	for row := range Vocabulary {
		binary.LittleEndian.PutUint32(data[Vocabulary*Vocabulary+4*row:], math.Float32bits(1))
	}
}

// Text returns the text of a token: the byte itself if it is printable ASCII, a newline or ESC, a
// lower-case letter for any other byte, and nothing from [End] on.
func Text(token int) string {
	switch {
	case token >= End:
		return ""
	case token >= ' ' && token <= '~', token == '\n', token == '\x1b':
		return string(rune(token))
	default:
		return string(rune('a' + token%26))
	}
}
