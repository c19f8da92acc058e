package toolchain

import "errors"

var (
	// ErrSource is returned when a directory does not hold the sources of a Brain.
	ErrSource = errors.New("not a Brain directory")
	// ErrLanguage is returned for an unsupported programming language.
	ErrLanguage = errors.New("there is no SDK")
	// ErrNoPlan is returned by [Squeeze] for a language Brain.
	ErrNoPlan = errors.New("squeezing does not apply to a language Brain, which has no Plan; " +
		"`cerberus brain check` shows its cost")
	// ErrToolchain is returned when there is no usable toolchain, or when it refused the
	// sources; its output is part of the message.
	ErrToolchain = errors.New("compile")
)
