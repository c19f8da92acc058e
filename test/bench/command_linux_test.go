package bench_test

import (
	"flag"
	"syscall"
	"testing"
)

// BenchmarkCommand runs the shell commands after -args against a new node, in an empty directory,
// and measures the last one.
func BenchmarkCommand(b *testing.B) {
	commands := flag.Args()
	if len(commands) == 0 {
		b.Skip("it needs shell commands after -args")
	}
	last := len(commands) - 1

	n := startNode(b)
	for _, preparation := range commands[:last] {
		run(b, n.command(b, "sh", "-ec", preparation))
	}

	var output []byte
	var peakMB float64
	n.measure(b, func() {
		cmd := n.command(b, "sh", "-ec", commands[last])
		output = run(b, cmd)
		if usage, ok := cmd.ProcessState.SysUsage().(*syscall.Rusage); ok {
			peakMB = max(peakMB, float64(usage.Maxrss)*1024/1e6)
		}
	})

	b.ReportMetric(peakMB, "client-peak-MB")
	b.Logf("%s", output)
}
