// Package exams keeps and verifies the scores of Brains on rows with known answers. An examiner
// enters scores on a [Board], and anyone with the exam's file repeats them in a [Verification].
//
// The gateway does the grading. This package may use it, client and seal/audit, and prints nothing.
package exams
