// Package languagetest builds tiny language Brains with random weights for tests.
//
// A Brain has two Llama-like layers of width 32. Its tokens 0 to 255 are bytes, 256 is [End], and
// 257 to 259 mark the roles. Its encode maps each pair of bytes to their sum modulo 256, and a last
// single byte to itself. A message is the token of its role, its text and End; the first message
// also starts with End. The role open is [Assistant] alone, and the role close is End alone.
//
// Three words in a text make encode misbehave:
//
//   - "inflate" repeats each token of the text four times and ignores the limit on slots.
//   - "refuse" makes it fail.
//   - "burn" makes it loop until it runs out of gas.
package languagetest
