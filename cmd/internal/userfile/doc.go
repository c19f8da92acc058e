// Package userfile reads, compares and creates the files that a command line names. It bounds what
// it reads, never overwrites a file, and reports a wrong name as a usage error.
//
// It uses only usage and atomicfile, and any package below cmd may use it.
package userfile
