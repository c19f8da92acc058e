package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

// The first address answers, so the command itself never needs the second.
func TestAcceptNewCoversEveryAddress(t *testing.T) {
	t.Parallel()
	first := strings.Replace(hosttest.Start(t, time.Now, nil).URL, "http:", "https:", 1)
	second := strings.Replace(first, "127.0.0.1", "localhost", 1)
	home, old := filepath.Join(t.TempDir(), "home"), abi.Address{1}.String()
	runIn(t, home, exitOK, "role whoami")
	pins, err := json.Marshal(client.Lock{
		Nodes:    map[string]string{first: old, second: old},
		Clusters: map[string]string{}, Brains: map[string]abi.Digest{},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(home, "brains.lock"), pins, 0o600); err != nil {
		t.Fatal(err)
	}
	both := " --node " + first + "," + second
	runIn(t, home, exitRefused, "status"+both)
	runIn(t, home, exitRefused, "status --node "+second)
	runIn(t, home, exitOK, "status --accept-new"+both)
	runIn(t, home, exitOK, "status --node "+second)
}
