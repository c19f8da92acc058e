package host

import (
	"os"
	"path/filepath"
	"testing"
)

// TestMemoryBudget asserts that a node takes half of what the machine has free, or half of what its
// container or service may take if that is less.
func TestMemoryBudget(t *testing.T) {
	type files map[string]string
	const machine = "MemAvailable: 8388608 kB\n" // 8 GiB
	for name, c := range map[string]struct {
		files files
		want  int64
	}{
		"nothing is known":     {files{}, memoryBudgetDefault},
		"a machine":            {files{"proc/meminfo": machine}, 4 << 30},
		"another system, 1 GB": {files{"proc/self/cgroup": "0::/", "sys/fs/cgroup/memory.max": "1000000000"}, 5e8},
		"version 2, no limit": {files{
			"proc/meminfo": machine, "proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "max\n",
		}, 4 << 30},
		"version 2, a container": {files{
			"proc/meminfo": machine, "proc/self/cgroup": "0::/\n",
			"sys/fs/cgroup/memory.max": "1073741824\n",
		}, 512 << 20},
		"version 2, more than the machine has": {files{
			"proc/meminfo": machine, "proc/self/cgroup": "0::/\n",
			"sys/fs/cgroup/memory.max": "17179869184\n",
		}, 4 << 30},
		"version 2, a limit of the slice": {files{
			"proc/meminfo": machine, "proc/self/cgroup": "0::/a.slice/cerberus.service\n",
			"sys/fs/cgroup/a.slice/memory.max":                  "2147483648\n",
			"sys/fs/cgroup/a.slice/cerberus.service/memory.max": "4294967296\n",
		}, 1 << 30},
		"version 1, a service": {files{
			"proc/meminfo": machine, "proc/self/cgroup": "5:cpu,cpuacct:/x\n4:memory:/cerberus\n0::/x\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes":          "9223372036854771712\n",
			"sys/fs/cgroup/memory/cerberus/memory.limit_in_bytes": "1073741824\n",
		}, 512 << 20},
		"version 1, a container that sees the machine's path": {files{
			"proc/meminfo": machine, "proc/self/cgroup": "4:memory:/docker/4711\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "1073741824\n",
		}, 512 << 20},
	} {
		root := t.TempDir()
		for file, text := range c.files {
			file = filepath.Join(root, file)
			if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := memoryBudget(os.DirFS(root)); got != c.want {
			t.Errorf("%s: %d bytes, want %d", name, got, c.want)
		}
	}
}
