// Package pooltest turns an honest worker into a dishonest one, for tests and for examples/mine.sh.
package pooltest
