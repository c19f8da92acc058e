// Package screening describes the answers of a sealed list for people, in the same words when they
// are asked and when their record is verified.
//
// It uses only client and display, and prints nothing.
package screening
