package estimate

import (
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// underLoad calls f on a locked thread, while all other cores compute transforms.
//
// A member runs a sealed Brain on all cores at once. Two hardware threads of one core then take up
// to twice the CPU time that either takes alone. A measurement under the same load includes that,
// and depends little on other processes.
func underLoad(f func() error) error {
	const prime, logN = 2147352577, 14

	path, err := kernel.Detect()
	if err != nil {
		return err
	}
	p, err := kernel.NewPrime(path, prime, logN)
	if err != nil {
		return err
	}

	var (
		stop             atomic.Bool
		started, stopped sync.WaitGroup
	)
	defer stopped.Wait()
	defer stop.Store(true)

	for range runtime.GOMAXPROCS(0) - 1 {
		started.Add(1)
		stopped.Go(func() {
			limb := make([]uint64, 1<<logN)
			started.Done()
			for !stop.Load() {
				p.Forward(limb, limb)
			}
		})
	}
	started.Wait()

	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	return f()
}
