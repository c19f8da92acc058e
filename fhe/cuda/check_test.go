//go:build linux

package cuda_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/cuda/stubtest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestGPUCheck runs gpu-check.sh against two stub devices that allocate pages of 2 MiB.
func TestGPUCheck(t *testing.T) {
	slowtest.Only(t)
	library, dir := stubtest.Library(t), t.TempDir()
	for _, command := range [][]string{
		{"go", "test", "-c", "-o", filepath.Join(dir, "conformance"), "./driver"},
		{"cp", "gpu-check.sh", filepath.Join(dir, "run")},
	} {
		out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", command[0], err, out)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "version"), []byte("test\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name, setting string
		status        int
		want, absent  []string
	}{
		{
			"sound", "FAULT=", 0,
			[]string{
				"every check passed", "| 1 | known-answers | ok", "| memory | ok", "µs/commitment",
				"SealedTable/long",
			},
			nil,
		},
		{
			"second GPU wrong", "FAULT=,wrong:0", 1,
			[]string{"GPU 1 computed a wrong result", "| 0 | known-answers | ok"},
			[]string{"timing"},
		},
		{
			"second GPU lost", "FAULT=,lost:5", 2,
			[]string{"| 1 | known-answers | did not finish", "| timing | ok"},
			[]string{"WRONG"},
		},
		{"second GPU too old", "CAPABILITY=75,70", 2, []string{"is unusable", "| timing | ok"}, nil},
		{"too old", "CAPABILITY=70", 2, []string{"no usable GPU", "at least 7.5"}, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			run := exec.CommandContext(t.Context(), filepath.Join(dir, "run"), "-short")
			run.Env = append(os.Environ(), stubtest.LibraryVariable+"="+library,
				"CERBERUS_STUB_DEVICES=2", "CERBERUS_STUB_PAGE=2097152", "CERBERUS_STUB_"+tt.setting,
				"CERBERUS_STUB_MEMORY=16000000000")
			report, _ := run.Output()
			if got := run.ProcessState.ExitCode(); got != tt.status {
				t.Errorf("exit status %d, want %d", got, tt.status)
			}
			for _, text := range tt.want {
				if !strings.Contains(string(report), text) {
					t.Errorf("the report lacks %q", text)
				}
			}
			for _, text := range tt.absent {
				if strings.Contains(string(report), text) {
					t.Errorf("the report has %q", text)
				}
			}
			t.Logf("%s", report)
		})
	}
}
