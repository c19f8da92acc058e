package members

import (
	"sync"

	"github.com/cerberus-host/cerberus/abi"
)

// InParallel calls fn for all members concurrently, and waits for the calls.
func InParallel(members []abi.Address, fn func(i int, member abi.Address)) {
	var wg sync.WaitGroup
	for i, member := range members {
		wg.Go(func() { fn(i, member) })
	}
	wg.Wait()
}
