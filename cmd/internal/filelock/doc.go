// Package filelock provides advisory file locks, which the system releases when a process ends.
package filelock
