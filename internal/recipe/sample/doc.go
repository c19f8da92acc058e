// Package sample provides small recipe Brains as test fixtures. [Write] creates their directories.
//
// The weights are untrained round numbers, so that a test can compute the expected answers.
package sample
