package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/identity"
)

func TestParseEndpoints(t *testing.T) {
	got, err := parseEndpoints([]string{"Host1", " host2:7000", "10.0.0.3", "fd00::4", "[fd00::5]:1"})
	want := []string{"host1:7411", "host2:7000", "10.0.0.3:7411", "[fd00::4]:7411", "[fd00::5]:1"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}

	for hosts, cause := range map[string]string{
		"a,,b":            "is not HOST",
		"https://a":       "is not HOST",
		"a:0":             "is not HOST",
		"a,a:7411":        "named twice",
		"0.0.0.0":         "nobody can connect",
		"localhost,b":     "cannot reach each other",
		"a,b,c,d,e,f,g,h": "1 to 7",
	} {
		_, err := parseEndpoints(strings.Split(hosts, ","))
		if err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: got %v, want %q", hosts, err, cause)
		}
	}
}

func TestNodeDirectoryCanBeMoved(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	dir := t.TempDir()
	f := &Founding{TokenFile: filepath.Join(dir, "token"), SetupDir: t.TempDir()}
	check(os.WriteFile(f.TokenFile, []byte("token"), 0o600))
	check(os.WriteFile(filepath.Join(f.SetupDir, "setup.vk"), []byte("setup"), 0o600))

	node, err := writeNode(filepath.Join(dir, "node2"), f, nodeConfig{
		Listen: listenAddress("b:7000"), Advertise: "b:7000", Join: []string{"a:7411", "b:7000"},
		Expect: 2, VendorAddress: abi.Address{1},
	})
	check(err)

	moved := filepath.Join(dir, "moved")
	check(os.Rename(filepath.Dir(node.Config), moved))
	cfg, err := config.Load(config.Sources{File: filepath.Join(moved, "node.json")})
	check(err)

	key, err := identity.LoadKey(filepath.Join(cfg.DataDir, "node.key"))
	check(err)
	if key.Address() != node.Address || node.URL != "https://b:7000" || cfg.Listen != "0.0.0.0:7000" {
		t.Errorf("node %s listens on %s, and is recorded as %v", key.Address(), cfg.Listen, node)
	}

	for _, file := range []string{cfg.TokenFile, filepath.Join(cfg.SetupDir, "setup.vk")} {
		if _, err := os.Stat(file); err != nil || !strings.HasPrefix(file, moved) {
			t.Errorf("%s is not in the node's directory: %v", file, err)
		}
	}
}

func storedOwnNodes(tb testing.TB) []byte {
	tb.Helper()
	data, err := os.ReadFile("testdata/own-nodes-1.json")
	if err != nil {
		tb.Fatal(err)
	}
	return data
}

func TestStoredOwnNodes(t *testing.T) {
	stored := string(storedOwnNodes(t))
	nodes, err := parseOwnNodes([]byte(stored))
	if err != nil || len(nodes) != 3 || nodes[2].URL != "https://127.0.0.1:28413" {
		t.Fatalf("got %v, %v", nodes, err)
	}

	store := client.NewMemStore()
	if err := recordOwnNodes(store, nodes); err != nil {
		t.Fatal(err)
	}
	if written, _ := store.Read(OwnNodesFile); string(written) != stored {
		t.Errorf("wrote %s", written)
	}

	_, err = Vendor{Store: store}.Init(t.Context(), t.TempDir(), []string{"a"}, nil)
	if err == nil || !strings.Contains(err.Error(), "already records") {
		t.Errorf("a second cluster: got %v", err)
	}

	for _, change := range [][2]string{
		{`"format": 1`, `"format": 2`},
		{`"address"`, `"key"`},
		{"https:", "http:"},
		{nodes[0].Address.String(), nodes[1].Address.String()},
	} {
		if _, err := parseOwnNodes([]byte(strings.Replace(stored, change[0], change[1], 1))); err == nil {
			t.Errorf("%s was accepted for %s", change[1], change[0])
		}
	}
}

func FuzzOwnNodes(f *testing.F) {
	f.Add(storedOwnNodes(f))
	f.Fuzz(func(t *testing.T, data []byte) {
		nodes, err := parseOwnNodes(data)
		if err != nil {
			return
		}

		store := client.NewMemStore()
		if err := recordOwnNodes(store, nodes); err != nil {
			t.Fatal(err)
		}
		if again, err := OwnNodes(store); err != nil || !slices.Equal(again, nodes) {
			t.Fatalf("%v became %v, %v", nodes, again, err)
		}
	})
}
