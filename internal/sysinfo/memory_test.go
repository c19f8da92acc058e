package sysinfo

import "testing"

func TestAvailableMemory(t *testing.T) {
	for text, want := range map[string]int64{
		"MemTotal: 10 kB\nMemAvailable:    2048 kB\n": 2 << 20,
		"MemAvailable: x kB\n":                        0,
		"MemAvailable: 1\n":                           0,
		"":                                            0,
	} {
		if got := availableMemory([]byte(text)); got != want {
			t.Errorf("%q: %d, want %d", text, got, want)
		}
	}
}
