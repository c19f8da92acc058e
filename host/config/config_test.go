package config_test

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host/config"
)

const admin = "0x7e5f4552091a69125d5dfcb7b8c2659029395bdf"

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "node.json")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func env(values map[string]string) func(string) (string, bool) {
	return func(name string) (string, bool) {
		v, ok := values[name]
		return v, ok
	}
}

func TestPrecedence(t *testing.T) {
	c, err := config.Load(config.Sources{
		File: writeFile(t, `{"data_dir": "file", "workers": 1, "task_timeout": "1m",
			"admins": ["`+admin+`"], "open_to_clients": true}`),
		Env:   env(map[string]string{"CERBERUS_WORKERS": "2", "CERBERUS_DATA_DIR": "env"}),
		Flags: map[string]string{"workers": "3"},
	})
	if err != nil {
		t.Fatal(err)
	}
	if c.Workers != 3 || c.DataDir != "env" || c.TaskTimeout != time.Minute ||
		c.Listen != config.ListenDefault || len(c.Admins) != 1 || !c.OpenToClients {
		t.Fatalf("%+v", c)
	}
}

func TestVendorDefaults(t *testing.T) {
	src := config.Sources{
		Flags: map[string]string{"data_dir": "d", "listen": "192.0.2.1:7411", "vendor_address": admin},
	}
	c, err := config.Load(src)
	if err != nil || c.Credit.String() != "1000000" || c.Account.String() != admin ||
		len(c.Admins) != 1 || len(c.SealsOf) != 1 {
		t.Errorf("got %+v, %v", c, err)
	}

	other := "0x" + strings.Repeat("1", 40)
	src.Env = env(map[string]string{
		"CERBERUS_CREDIT": "10", "CERBERUS_ACCOUNT": other, "CERBERUS_ADMINS": other,
		"CERBERUS_SEALS_OF": admin,
	})
	c, err = config.Load(src)
	if err != nil || c.Credit.String() != "10" || c.Account.String() != other ||
		len(c.Admins) != 2 || len(c.SealsOf) != 1 {
		t.Errorf("with explicit settings: got %+v, %v", c, err)
	}
}

func TestSizesTakeUnits(t *testing.T) {
	c, err := config.Load(config.Sources{
		File:  writeFile(t, `{"data_dir": "d", "blob_bytes_max": "1.5GiB", "disk_floor_bytes": 7}`),
		Env:   env(map[string]string{"CERBERUS_LIBRARY_MEMORY_BYTES": "512Mi"}),
		Flags: map[string]string{"memory_bytes": "2GB"},
	})
	if err != nil || c.MemoryBytes != 2e9 || c.LibraryMemoryBytes != 512<<20 ||
		c.BlobBytesMax != 3<<29 || c.DiskFloorBytes != 7 {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestFileWithAMark(t *testing.T) {
	for name, text := range map[string]string{
		"UTF-8":  "\ufeff{\"data_dir\":\r\n\"d\"}\r\n",
		"UTF-16": "\xff\xfe" + strings.Join(strings.Split(`{"data_dir":"d"}`, ""), "\x00") + "\x00",
	} {
		c, err := config.Load(config.Sources{File: writeFile(t, text)})
		if err != nil || c.DataDir != "d" {
			t.Errorf("%s: %q, %v", name, c.DataDir, err)
		}
	}
}

func TestFileIsStrict(t *testing.T) {
	for name, text := range map[string]string{
		"empty":          ``,
		"array":          `[]`,
		"unknown key":    `{"data_dir": "d", "worker": 1}`,
		"repeated key":   `{"data_dir": "d", "data_dir": "e"}`,
		"trailing":       `{"data_dir": "d"} {}`,
		"object value":   `{"data_dir": {}}`,
		"null":           `{"data_dir": null}`,
		"nested array":   `{"data_dir": "d", "admins": [["` + admin + `"]]}`,
		"comma in array": `{"data_dir": "d", "admins": ["` + admin + `,` + admin + `"]}`,
		"fraction":       `{"data_dir": "d", "workers": 1.5}`,
		"word":           `{"data_dir": "d", "open_to_clients": "yes"}`,
		"address":        `{"data_dir": "d", "admins": ["0x12"]}`,
		"unclosed":       `{"data_dir": "d"`,
	} {
		_, err := config.Load(config.Sources{File: writeFile(t, text)})
		if !errors.Is(err, config.ErrConfig) {
			t.Errorf("%s: %v, want ErrConfig", name, err)
		}
	}
	if _, err := config.Load(config.Sources{File: "no such file"}); !errors.Is(err, config.ErrConfig) {
		t.Errorf("missing file: %v", err)
	}
}

// Every refusal names the setting, so that the operator knows what to change.
func TestValidateNamesTheSetting(t *testing.T) {
	for _, c := range []struct{ key, value string }{
		{"data_dir", ""},
		{"listen", "7411"},
		{"listen", "0.0.0.0:7411"},
		{"listen", ":7411"},
		{"listen", "node.example:7411"},
		{"admins", "0x0000000000000000000000000000000000000000"},
		{"roles", "king"},
		{"roles", ""},
		{"join", "host"},
		{"advertise", "host"},
		{"expect", "8"},
		{"expect", "-1"},
		{"expect", "3"}, // without join
		{"tls_cert", "cert.pem"},
		{"region", "\u00e9"},
		{"allowed_origins", "*"},
		{"allowed_origins", "app.example"},
		{"allowed_origins", "https://app.example/"},
		{"allowed_origins", "https://App.example"},
		{"engine", "fast"},
		{"engine", ""},
		{"workers", "-1"},
		{"workers", "257"},
		{"memory_bytes", "-1"},
		{"task_timeout", "10ms"},
		{"task_timeout", "25h"},
		{"stop_timeout", "-1s"},
		{"min_price", "0.50"},
		{"credit", "-1"},
		{"account", "0x12"},
		{"task_retention", "1s"},
		{"disk_floor_bytes", "0"},
		{"blob_bytes_max", "-1"},
		{"backup_interval", "1s"},
		{"backup_keep", "0"},
		{"log_format", "xml"},
		{"log_level", "loud"},
	} {
		flags := map[string]string{"data_dir": "d", "backup_to": "b"}
		flags[c.key] = c.value
		_, err := config.Load(config.Sources{Flags: flags})
		if !errors.Is(err, config.ErrConfig) || !strings.Contains(err.Error(), c.key) {
			t.Errorf("%s=%q: %v", c.key, c.value, err)
		}
	}
}

func TestOpenListenNeedsAdmins(t *testing.T) {
	for _, listen := range []string{"127.0.0.1:0", "[::1]:7411", "localhost:7411"} {
		_, err := config.Load(config.Sources{Flags: map[string]string{
			"data_dir": "d", "listen": listen,
		}})
		if err != nil {
			t.Errorf("%s: %v", listen, err)
		}
	}
	_, err := config.Load(config.Sources{Flags: map[string]string{
		"data_dir": "d", "listen": "0.0.0.0:7411", "advertise": "a:7411", "admins": admin,
	}})
	if err != nil {
		t.Error(err)
	}
}

func TestNamesOfSettings(t *testing.T) {
	for _, s := range config.Settings() {
		if s.Help == "" || strings.ToLower(s.Key) != s.Key {
			t.Errorf("%+v", s)
		}
		if s.Key == "data_dir" && (s.Flag() != "data-dir" || s.Env() != "CERBERUS_DATA_DIR") {
			t.Errorf("flag %s, variable %s", s.Flag(), s.Env())
		}
	}
}

func FuzzLoadFile(f *testing.F) {
	f.Add(`{"data_dir": "d", "workers": 1, "admins": ["` + admin + `"]}`)
	f.Add(`{"data_dir": [`)
	f.Fuzz(func(t *testing.T, text string) {
		path := filepath.Join(t.TempDir(), "node.json")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := config.Load(config.Sources{File: path})
		if err == nil && c.Validate() != nil {
			t.Fatal("an invalid configuration was loaded")
		}
		if err != nil && !errors.Is(err, config.ErrConfig) {
			t.Fatalf("untyped error %v", err)
		}
	})
}

// A node that founds a cluster with others has to be reachable by them and to vote.
func TestClusterSettings(t *testing.T) {
	good := map[string]string{
		"data_dir": "d", "join": "a:1, b:2", "expect": "3", "token_file": "t", "advertise": "a:1",
	}
	for _, c := range []struct{ key, value, fault string }{
		{"roles", "voter,miner", ""},
		{"advertise", "10.0.0.1:7411", ""},
		{"roles", "miner", "roles"},
		{"token_file", "", "token_file"},
		{"listen", "0.0.0.0:7411", "admins"},
		{"advertise", "", "advertise"}, // others would look for it at 127.0.0.1
		{"advertise", "0.0.0.0:7411", "advertise"},
	} {
		flags := maps.Clone(good)
		flags[c.key] = c.value
		got, err := config.Load(config.Sources{Flags: flags})
		if err == nil {
			err = got.ValidateFirst()
		}
		if c.fault == "" {
			if err != nil || len(got.Join) != 2 || got.Join[1] != "b:2" {
				t.Errorf("%s=%q: %+v, %v", c.key, c.value, got, err)
			}
			continue
		}
		if !errors.Is(err, config.ErrConfig) || !strings.Contains(err.Error(), c.fault) {
			t.Errorf("%s=%q: %v, want a fault of %s", c.key, c.value, err, c.fault)
		}
	}
	// Nor can a node be found that may have others later.
	_, err := config.Load(config.Sources{Flags: map[string]string{
		"data_dir": "d", "listen": "0.0.0.0:7411", "admins": admin,
	}})
	if !errors.Is(err, config.ErrConfig) || !strings.Contains(err.Error(), "advertise") {
		t.Errorf("a wildcard address without advertise: %v", err)
	}
}
