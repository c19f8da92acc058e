//go:build !linux

package main

import (
	"errors"
	"os"
)

func limitAddressSpace(uint64) error { return errors.New("only supported on Linux") }

func peakBytes(*os.ProcessState) int64 { return 0 }
