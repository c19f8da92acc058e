// Command rmssd is the root mean square of the differences between successive heartbeats, from the
// standards of the Task Force on heart rate variability, Circulation 93 (1996), 1043-1065. It takes
// an array. The root comes after Decrypt, so the stated error grows as the rhythm gets steadier.
package main

import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"

func rmssd(b *calc.Brain) {
	b.Describe(calc.About{
		Name:        "rmssd",
		Version:     "1.0.0",
		IntendedUse: "Tests package calc with a measure of heart rate variability.",
	})

	intervals := calc.Encrypt(b.Array("intervals", 16, 600, 1200, "ms"))
	differences := intervals.Slice(1, 16).Sub(intervals.Slice(0, 15))

	variability := differences.Square().Mean().Decrypt(25).Sqrt()
	b.Answer("rmssd", variability, "ms")
}

func init() { calc.Serve(rmssd) }

func main() {}
