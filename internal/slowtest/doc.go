// Package slowtest selects how much a test does.
//
// [Only] skips a test unless it was built with the tag slow, as in `make test-slow`, and [Or]
// chooses a size by that tag. [Late] checks a latency only with that tag. [Heavy] skips a test in
// `make test` and `make quick`.
//
// The tag is read at run time. With build constraints, the linters and the tests would each compile
// their own variant of every package that has slow tests.
package slowtest
