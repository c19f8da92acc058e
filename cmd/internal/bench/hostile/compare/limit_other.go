//go:build !linux

package main

import "errors"

func limitAddressSpace(uint64) error { return errors.New("only supported on Linux") }
