package host

import (
	"io/fs"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/memory"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/internal/sysinfo"
)

// memoryBudgetDefault is used where the machine does not say what it has.
const memoryBudgetDefault = 2 << 30

// sandboxBytes returns the limits of the sandbox's caches for compiled code and for idle instances.
// A node runs a guest only to derive a Plan that is not cached, so they can be small.
func (o Options) sandboxBytes() (compiled, pool int64) {
	return min(runtime.DefaultCompiledBytesMax, max(1, o.Config.MemoryBytes/10)),
		min(runtime.DefaultPoolBytesMax, max(1, o.Config.MemoryBytes/25))
}

// watchCaches lets the governor and the forgetter clear the large caches, and reports their sizes.
func (n *Node) watchCaches(
	reg *registry.Registry, w *worker.Worker, metrics *telemetry.Metrics,
) error {
	n.caches = append(n.caches, reg.Shrink, w.Shrink)
	n.expiries = append(n.expiries, reg.Expire, w.Expire, n.sandbox.Expire)
	n.forgetter = &forgetter{
		raft: n.book.Raft, forgetModule: reg.Forget, forgetPlan: []func(abi.Digest){w.Forget},
		freed: make(chan struct{}, 1),
	}

	return metrics.GaugeBy("cerberus_cache_bytes", "Memory that is charged to each cache.", "cache",
		func() map[string]float64 {
			plans, keys := w.Bytes()
			return map[string]float64{
				"plans":        float64(reg.Bytes() + plans),
				"keys":         float64(keys),
				"sealed_plans": float64(n.member.ProgramBytes()),
				"sandbox":      float64(n.sandbox.Bytes()),
			}
		})
}

// openGovernor prepares the enforcement of the memory limit, if the options ask for it.
func (n *Node) openGovernor(metrics *telemetry.Metrics) error {
	if !n.opts.LimitMemory {
		return nil
	}
	n.governor = &memory.Governor{
		Limit: n.opts.Config.MemoryBytes, Log: n.opts.Log, Freed: n.forgetter.freed,
		Exempt: func() int64 {
			seals := n.member.Stats()
			return n.shelf.Bytes() + n.language.Stats().LoadedBytes +
				min(seals.RunBytes+seals.GarbledReserved, n.opts.sealExcess())
		},
		Shrink: func() (evicted bool) {
			for _, shrink := range n.caches {
				evicted = shrink() || evicted
			}
			return evicted
		},
		Expire: func() {
			for _, expire := range n.expiries {
				expire()
			}
		},
	}
	return metrics.Gauge("cerberus_memory_limit_bytes",
		"The memory limit, plus the memory of loaded libraries and language models.",
		func() float64 { return float64(n.governor.Allowed()) })
}

// memoryBudget returns half of the memory that is available now to this process. root is where the
// files of the operating system are.
func memoryBudget(root fs.FS) int64 { return sysinfo.FreeMemory(root, 2*memoryBudgetDefault) / 2 }
