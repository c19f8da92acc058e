//go:build linux

package cuda_test

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestSystemdRecipe applies the drop-in of the documentation to both units, and asks systemd which
// of the restrictions that affect the driver remain.
func TestSystemdRecipe(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/gpu.md")
	if err != nil {
		t.Fatal(err)
	}
	_, recipe, _ := strings.Cut(string(page), "```ini\n")
	recipe, _, _ = strings.Cut(recipe, "```")
	for _, name := range []string{"cerberus.service", "cerberus-worker@.service"} {
		unit, err := os.ReadFile("../../deploy/systemd/" + name)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(t.TempDir(), strings.Replace(name, "@", "@mine", 1))
		if err := os.WriteFile(path, append(unit, recipe...), 0o644); err != nil {
			t.Fatal(err)
		}
		var warnings strings.Builder
		analyze := exec.CommandContext(t.Context(), "systemd-analyze", "security", "--offline=true",
			"--json=short", path)
		analyze.Stderr = &warnings
		out, err := analyze.Output()
		var restrictions []struct {
			Set  bool   `json:"set"`
			Name string `json:"name"`
		}
		if err := errors.Join(err, json.Unmarshal(out, &restrictions)); err != nil {
			t.Skipf("this test needs systemd-analyze 250 or later: %v", err)
		}
		if strings.Contains(warnings.String(), path) {
			t.Errorf("%s: %s", name, warnings.String())
		}
		lifted := 0
		for _, r := range restrictions {
			switch r.Name {
			case "PrivateDevices=", "DeviceAllow=", "ProtectClock=", "SystemCallFilter=~@resources":
				if !r.Set {
					lifted++
				}
			}
		}
		if lifted != 4 {
			t.Errorf("%s: the recipe lifts %d of the 4 restrictions", name, lifted)
		}
	}
}
