//go:build !linux

package main

import (
	"fmt"
	"os"
)

func main() {
	fmt.Fprintln(os.Stderr, "cerberus-gpu: the GPU engine is supported only on Linux")
	os.Exit(1)
}
