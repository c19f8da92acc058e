// Package display formats values for people: sizes, counts, foreign text, rows, and the terms of a
// seal. Its functions return strings and print nothing.
//
// It uses only abi, client and the generated messages, and any package below cmd may use it.
package display
