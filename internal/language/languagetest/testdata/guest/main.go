// Command guest is the language Brain of package languagetest. It calls the host directly, so that it
// can misbehave, and chooses its variant by the tensors that the model has.
package main

import (
	"math"
	"strings"
	"unsafe"
)

const (
	vocabulary = 260
	end        = 256
	width      = 32
	headSize   = 8
	kvWidth    = 16
	hidden     = 64
	wide       = 4096

	poolLast, poolMean = 1, 2
	silu               = 0
)

//go:wasmimport cerberus1 fail
func fail(text string) int32

//go:wasmimport cerberus1 request_text
func requestText(name string, buf unsafe.Pointer, size int32) int32

//go:wasmimport cerberus1 request_number
func requestNumber(name, key string, out *float64) int32

//go:wasmimport cerberus1 encode_put
func encodePut(name string, offset int32, values *float64, count int32) int32

//go:wasmimport cerberus1 input
func input(name string) int64

//go:wasmimport cerberus1 constant
func constant(values *int64, count, frac int32) int64

//go:wasmimport cerberus1 model
func model(name string, offset, count int32) int64

//go:wasmimport cerberus1 add
func add(a, b int64) int64

//go:wasmimport cerberus1 mul
func mul(a, b int64) int64

//go:wasmimport cerberus1 matvec
func matvec(m, a int64, rows, cols int32) int64

//go:wasmimport cerberus1 embed
func embed(table, ids int64) int64

//go:wasmimport cerberus1 norm
func norm(a int64, group, centred int32, epsilon float64) int64

//go:wasmimport cerberus1 rotary
func rotary(a, positions, frequencies int64) int64

//go:wasmimport cerberus1 attention
func attention(q, k, v int64, headSize, causal int32) int64

//go:wasmimport cerberus1 activation
func activation(a int64, kind int32) int64

//go:wasmimport cerberus1 slice
func slice(a int64, from, count int32) int64

//go:wasmimport cerberus1 pool
func pool(a int64, kind int32) int64

//go:wasmimport cerberus1 output
func output(name string, a int64) int32

//go:wasmimport cerberus1 result
func result(name string, buf *float64, count int32) int32

//go:wasmimport cerberus1 answer_label
func answerLabel(label string) int32

//go:wasmimport cerberus1 answer_number
func answerNumber(name string, value float64) int32

//go:wasmexport cerberus_abi_v1
func marker() {}

func text(name string) string {
	buf := make([]byte, 1)
	if n := requestText(name, unsafe.Pointer(&buf[0]), 0); n > 0 {
		buf = make([]byte, n)
		requestText(name, unsafe.Pointer(&buf[0]), n)
		return string(buf)
	}
	return ""
}

func number(name string) int {
	var v float64
	requestNumber(name, "", &v)
	return int(v)
}

// template returns the tokens around the text of a message.
func template(role string, first bool) (before, after []int) {
	if first {
		before = []int{end}
	}
	switch role {
	case "system":
		return append(before, 257), []int{end}
	case "user":
		return append(before, 258), []int{end}
	case "assistant":
		return append(before, 259), []int{end}
	case "open":
		return append(before, 259), nil
	default:
		return before, []int{end}
	}
}

// variant has a letter for each option of encode. Build replaces the dashes in the module.
var variant = "variant:---"

//go:wasmexport encode
func encode() {
	message, slots := text("text"), number("slots")
	if strings.Contains(message, "refuse") {
		fail("the text was refused")
		return
	}
	for burn := strings.Contains(message, "burn"); burn; {
		slots++
	}
	_, answer, reasoned := strings.Cut(message, "</think>")
	if reasoned && variant[9] == 'R' && text("role") == "assistant" {
		message = answer
	}
	if variant[10] == 'O' && text("role") == "open" {
		message = ""
	}
	inflate := strings.Contains(message, "inflate")
	var body []int
	for i := 0; i < len(message); i += 2 {
		token := message[i]
		if variant[8] == 'D' && (token < 'a' || token > 'z') {
			i--
		} else if i+1 < len(message) {
			token += message[i+1]
		}
		body = append(body, int(token))
		if inflate {
			body = append(body, int(token), int(token), int(token))
		}
	}
	before, after := template(text("role"), number("first") == 1)
	if room := max(0, slots-len(before)-len(after)); len(body) > room && !inflate {
		body, after = body[:room], append(after, end)
	}
	for i, token := range append(append(before, body...), after...) {
		value := float64(token + 1)
		if encodePut("tokens", int32(i), &value, 1) < 0 {
			break // the context is full
		}
	}
}

func has(name string, count int32) bool { return model(name, 0, count) >= 0 }

func product(name string, x int64, rows, cols int32) int64 {
	return matvec(model(name, 0, rows*cols), x, rows, cols)
}

func normalise(name string, x int64) int64 {
	return mul(norm(x, width, 0, 1e-5), model(name, 0, width))
}

func layer(name string, x int64, causal int32) int64 {
	mantissas := [headSize / 2]int64{1 << 12, 1 << 9, 1 << 6, 1 << 3}
	positions, frequencies := input("positions"), constant(&mantissas[0], headSize/2, 12)
	qkv := product(name+".qkv", normalise(name+".norm1", x), width+2*kvWidth, width)
	q := rotary(slice(qkv, 0, width), positions, frequencies)
	k := rotary(slice(qkv, width, kvWidth), positions, frequencies)
	attended := attention(q, k, slice(qkv, width+kvWidth, kvWidth), headSize, causal)
	out := name + ".out"
	if !has(out, width*width) {
		out = "layer0.out"
	}
	x = add(x, product(out, attended, width, width))
	up := product(name+".up", normalise(name+".norm2", x), 2*hidden, width)
	gated := mul(activation(slice(up, 0, hidden), silu), slice(up, hidden, hidden))
	return add(x, product(name+".down", gated, width, hidden))
}

//go:wasmexport infer
func infer() {
	causal, pooling := int32(0), int32(poolMean)
	chat := has("head", vocabulary*width)
	if chat {
		causal, pooling = 1, poolLast
	}
	tokens := input("tokens")
	x := embed(model("tokens.table", 0, vocabulary*width), tokens)
	x = layer("layer1", layer("layer0", x, causal), causal)
	if has("wide.up", wide*width) {
		x = add(x, product("wide.down", product("wide.up", x, wide, width), width, wide))
	}
	x = normalise("norm", pool(x, pooling))
	switch {
	case chat:
		x = product("head", x, vocabulary, width)
	case has("classifier", 2*width):
		x = product("classifier", x, 2, width)
	}
	if script := model("script.table", 0, vocabulary*vocabulary); script >= 0 {
		x = add(x, pool(embed(script, tokens), poolLast))
	}
	output("output", x)
}

//go:wasmexport decode
func decode() {
	var logits [2]float64
	result("output", &logits[0], 2)
	label := "negative"
	if logits[1] > logits[0] {
		label = "positive"
	}
	answerLabel(label)
	answerNumber("confidence", 1/(1+math.Exp(-math.Abs(logits[1]-logits[0]))))
}

func main() {}
