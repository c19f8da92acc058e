// Package screening reads the keys that a user asks a sealed list about, and describes the answers
// for people. They get the same words when they are asked and when their record is verified.
//
// It may use client, usage, display and table/input, and prints nothing.
package screening
