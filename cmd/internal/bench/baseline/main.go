// Command baseline measures the throughput, in durable commands per second, of three raft nodes
// that use the usual log store, raft-boltdb. The nodes run in this process and connect over
// loopback TCP. It prints one line of JSON for each number of clients. `cerberus bench cluster`
// runs it for comparison with cerberus's own store.
//
//	baseline -clients 64,256,1024 -seconds 3 -append 64
//
// It is a separate Go module, so that cerberus does not depend on raft-boltdb.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// commandBytes is the size of each command.
const commandBytes = 256

// outcome is one line of output.
type outcome struct {
	Clients int `json:"clients"`
	// PerSecond counts the commands that were durable on a majority and applied.
	PerSecond float64 `json:"per_second"`
	P50MS     float64 `json:"p50_ms"`
	P99MS     float64 `json:"p99_ms"`
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "baseline:", err)
		os.Exit(1)
	}
}

func run() (err error) {
	list := flag.String("clients", "64,256,1024", "numbers of clients; each waits for its response")
	seconds := flag.Int("seconds", 3, "seconds to measure each number of clients")
	entries := flag.Int("append", 64, "entries that share one write; 64 is the library's default")
	dir := flag.String("dir", "", "directory for the nodes' files; empty for a temporary one")
	flag.Parse()
	scratch, err := os.MkdirTemp(*dir, "baseline-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	c, err := startCluster(scratch, *entries)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.close()) }()
	leader, err := c.leader()
	if err != nil {
		return err
	}
	for text := range strings.SplitSeq(*list, ",") {
		clients, err := strconv.Atoi(text)
		if err != nil {
			return fmt.Errorf("clients: %w", err)
		}
		o, err := measure(leader, clients, time.Duration(*seconds)*time.Second)
		if err != nil {
			return err
		}
		if err := json.NewEncoder(os.Stdout).Encode(o); err != nil {
			return err
		}
	}
	return nil
}

// measure proposes from a number of clients at once, each one command after the other.
func measure(leader *raft.Raft, clients int, budget time.Duration) (outcome, error) {
	var mu sync.Mutex
	var all []time.Duration
	var failure error
	var group sync.WaitGroup
	start := time.Now()
	for range clients {
		group.Go(func() {
			var own []time.Duration
			var err error
			command := make([]byte, commandBytes)
			for err == nil && time.Since(start) < budget {
				begun := time.Now()
				err = leader.Apply(command, 0).Error()
				own = append(own, time.Since(begun))
			}
			mu.Lock()
			defer mu.Unlock()
			all, failure = append(all, own...), errors.Join(failure, err)
		})
	}
	group.Wait()
	took := time.Since(start)
	if failure != nil {
		return outcome{}, failure
	}
	slices.Sort(all)
	millis := func(share int) float64 {
		return float64(all[len(all)*share/100].Microseconds()) / 1000
	}
	return outcome{
		Clients: clients, PerSecond: float64(len(all)) / took.Seconds(),
		P50MS: millis(50), P99MS: millis(99),
	}, nil
}
