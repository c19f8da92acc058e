package host_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// cacheContents has the bytes in a node's caches, and the number of entries in its "compiled".
type cacheContents struct {
	plans, keys, sandbox string
	compiled             int
}

func readCaches(t *testing.T, n *hosttest.Node, dir string) cacheContents {
	t.Helper()
	entries, err := os.ReadDir(filepath.Join(dir, "compiled"))
	succeed(t, err)

	bytes := func(cache string) string {
		return metric(t, n, `cerberus_cache_bytes{cache="`+cache+`"}`)
	}
	return cacheContents{bytes("plans"), bytes("keys"), bytes("sandbox"), len(entries)}
}

func TestCachesForgetRemovedVersions(t *testing.T) {
	t.Parallel()
	var dir string
	n := hosttest.Start(t, time.Now, func(o *host.Options) { dir = o.Config.DataDir })

	square := func(version string) []byte {
		m := manifest("square", func(m *abi.Manifest) { m.Version = version })
		return hosttest.Attach(t, hosttest.SquareCode(), m)
	}
	awaitCaches := func(want cacheContents) {
		t.Helper()
		hosttest.Await(t, "the caches to shrink", func() bool { return readCaches(t, n, dir) == want })
	}

	first := n.Install(1, square("1"))
	n.Admin.Ask(1, first, []float64{1, 2, 3, 4})
	one := readCaches(t, n, dir)
	if one.plans == "0" || one.keys == "0" || one.sandbox == "0" || one.compiled != 2 {
		t.Fatalf("one version has %+v", one)
	}

	// The keys stay, because the versions have the same Plan.
	n.Install(1, square("2"))
	awaitCaches(one)

	third := abi.SumDigest(square("3"))
	succeed(t, register(t, n.Admin, 1, square("3")))
	two := readCaches(t, n, dir)
	_, err := n.Admin.Brains.ActivateModule(t.Context(), &cerberusv1.ActivateModuleRequest{
		Brain: 1, ModuleDigest: third[:], KeepPrevious: true,
	})
	succeed(t, err)

	// The node follows its log in order, so it has seen the kept version once this Brain is gone.
	n.Install(2, hosttest.Square(t, "other"))
	retireBrain(t, n, 2)
	awaitCaches(two)

	retireBrain(t, n, 1)
	awaitCaches(cacheContents{"0", "0", "0", 0})
}

func retireBrain(t *testing.T, n *hosttest.Node, brain uint32) {
	t.Helper()
	_, err := n.Admin.Brains.RetireBrain(t.Context(), &cerberusv1.RetireBrainRequest{Brain: brain})
	succeed(t, err)
}
