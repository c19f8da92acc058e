package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host/identity"
)

const (
	// stateMagic starts the replicated state in a backup. The state's version and the index of the
	// last command follow it, and the backup's checksum follows the state.
	stateMagic = "CERBSTAT"
	indexAt    = len(stateMagic) + 2
	sumBytes   = 32
	// tries limits the attempts to catch the nodes at the same log index.
	tries = 500
)

// sameStates compares the states of the nodes byte for byte. Every node writes a backup of its own
// replica, and two backups at the same log index must be equal. A backup is itself a command, so
// the requests are concurrent, and are retried until every node has been compared with another.
func (c *cluster) sameStates(ctx context.Context, admin user) error {
	key, err := identity.LoadKey(filepath.Join(admin.home, "identity.key"))
	if err != nil {
		return fmt.Errorf("compare states: %w", err)
	}
	clients := make([]*client.Client, len(c.nodes))
	for i, n := range c.nodes {
		store := client.NewMemStore()
		if err := client.UseIdentity(store, key); err != nil {
			return fmt.Errorf("compare states: %w", err)
		}
		if clients[i], err = client.New(client.Config{
			Node: "https://" + n.endpoint, Store: store,
		}); err != nil {
			return fmt.Errorf("compare states: %w", err)
		}
		defer clients[i].Close()
	}
	compared := make(map[[2]int]bool)
	for range tries {
		states, err := backups(ctx, clients)
		if err != nil {
			return err
		}
		if err := compare(states, compared); err != nil {
			return err
		}
		// Among three nodes, any two pairs connect them all.
		if len(compared) >= len(clients)-1 {
			return nil
		}
	}
	return errors.New("cannot compare states: too few nodes were ever at the same log index")
}

// compare records which pairs of nodes have the same state, and returns an error if two states
// differ at the same log index.
func compare(states [][]byte, same map[[2]int]bool) error {
	for i, one := range states {
		for j, other := range states[:i] {
			index := binary.BigEndian.Uint64(one[indexAt:])
			if index != binary.BigEndian.Uint64(other[indexAt:]) {
				continue
			}
			if !bytes.Equal(one, other) {
				return fmt.Errorf("nodes %d and %d have different states after command %d", j+1, i+1,
					index)
			}
			same[[2]int{j, i}] = true
		}
	}
	return nil
}

// backups requests a backup from all nodes concurrently and returns the state in each.
func backups(ctx context.Context, clients []*client.Client) ([][]byte, error) {
	states, errs := make([][]byte, len(clients)), make([]error, len(clients))
	done := make(chan struct{})
	for i, c := range clients {
		go func() {
			defer func() { done <- struct{}{} }()
			var backup []byte
			if backup, errs[i] = admin.New(c).Backup(ctx); errs[i] != nil {
				return
			}
			at := bytes.Index(backup, []byte(stateMagic))
			if at < 0 || len(backup) < at+indexAt+8+sumBytes {
				errs[i] = errors.New("the backup contains no state")
				return
			}
			states[i] = backup[at : len(backup)-sumBytes]
		}()
	}
	for range clients {
		<-done
	}
	return states, errors.Join(errs...)
}
