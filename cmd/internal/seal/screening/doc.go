// Package screening reads the keys that a user asks a sealed list about, verifies a record of the
// answers, and describes them for people, in the same words in both cases.
//
// It may use client, usage, display and table/input, and prints nothing.
package screening
