package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda"
	"github.com/cerberus-host/cerberus/fhe/cuda/driver"
)

// libraryVariable is the environment variable that names another library of the driver.
const libraryVariable = "CERBERUS_CUDA_LIBRARY"

// socket is the descriptor that the node leaves.
const socket = 3

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "cerberus-gpu:", err)
		os.Exit(1)
	}
}

// engine is that of the driver, as [cuda.Committer] wants it.
type engine struct{ *driver.Engine }

// LoadBasis implements [cuda.Committer].
func (e engine) LoadBasis(ctx context.Context, multiples []uint64) (cuda.LoadedBasis, error) {
	b, err := e.Engine.LoadBasis(ctx, multiples)
	if err != nil {
		return nil, err
	}
	return b, nil
}

func run(args []string) error {
	flags := flag.NewFlagSet("cerberus-gpu", flag.ContinueOnError)
	library := flags.String("library", cmp.Or(os.Getenv(libraryVariable), driver.LibraryDefault),
		"CUDA driver library (env: "+libraryVariable+")")
	device := flags.Int("device", 0, "index of the GPU")
	if err := flags.Parse(args); err != nil {
		return err
	}
	file := os.NewFile(socket, "socket")
	if info, err := file.Stat(); err != nil || info.Mode()&os.ModeSocket == 0 {
		return fmt.Errorf("%w: do not run this command directly; a node starts it when given `--engine "+
			"cuda`", os.ErrInvalid)
	}
	return cuda.Serve(context.Background(), file, func() (fhe.Engine, cuda.ServeOptions, error) {
		e, err := driver.Open(driver.Options{Library: *library, Device: *device})
		if err != nil {
			return nil, cuda.ServeOptions{}, err
		}
		d := e.Device()
		return engine{e}, cuda.ServeOptions{
			Device: fmt.Sprintf("GPU %d: %s", *device, d), Devices: d.Devices,
			// The other half is left for batches.
			MemoryBytes: d.MemoryBytes / 2,
		}, nil
	})
}
