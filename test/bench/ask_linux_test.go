package bench_test

import (
	"encoding/json"
	"io/fs"
	"path/filepath"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/plugins/digits/features"
)

// BenchmarkAsk measures processes of `cerberus ask` for shipped Brains, without and with a proof.
func BenchmarkAsk(b *testing.B) {
	const review = `{"text":"a joy from start to end , with a heart as big as its jokes"}`
	const exam = `{"exam":"breast","features":{"radius_mean":20.6,"texture_mean":25.1,` +
		`"perimeter_mean":136,"area_mean":1320,"concavity_mean":0.21}}`

	for _, question := range []struct{ brain, request string }{
		{"sentiment", review}, {"medical", exam}, {"digits", pictureOfSeven()},
	} {
		b.Run(question.brain, func(b *testing.B) {
			dataDir := b.TempDir()
			n := startNode(b, "--data-dir", dataDir)

			for _, attest := range []string{"none", "wait"} {
				b.Run("attest="+attest, func(b *testing.B) {
					measureAsk(b, n, filepath.Join(dataDir, "blobs"),
						"ask", question.brain, question.request, "--json", "--attest="+attest)
				})
			}
		})
	}
}

func measureAsk(b *testing.B, n *node, blobsDir string, args ...string) {
	b.Helper()
	var result struct {
		Attestation client.Attestation `json:"attestation"`
		Bytes       client.Bytes       `json:"bytes"`
	}
	ask := func() { check(b, json.Unmarshal(n.cerberus(b, args...), &result)) }

	// A new node first makes its setup and registers its Brains. Other commands wait for that.
	n.cerberus(b, "brains", "--wait=10m")
	n.idleCPUTime(b)

	start := time.Now()
	ask()
	first, keyBytes := time.Since(start), result.Bytes.Keys

	storedBytes := directoryBytes(b, blobsDir)
	var proveMS, verifyMS float64
	n.measure(b, func() {
		ask()
		proveMS += result.Attestation.ProveMS
		verifyMS += result.Attestation.VerifyMS
	})
	storedBytes = directoryBytes(b, blobsDir) - storedBytes

	calls := float64(b.N)
	b.ReportMetric(first.Seconds(), "first-s")
	b.ReportMetric(float64(keyBytes)/1e6, "keys-MB")
	b.ReportMetric(float64(result.Bytes.Upload)/1e3, "upload-KB/op")
	b.ReportMetric(float64(storedBytes)/1e3/calls, "disk-KB/op")
	b.ReportMetric(proveMS/calls, "prove-ms/op")
	b.ReportMetric(verifyMS/calls, "verify-ms/op")
}

func directoryBytes(b *testing.B, dir string) (sum int64) {
	b.Helper()
	check(b, filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() {
			sum += info.Size()
		}
		return err
	}))
	return sum
}

func pictureOfSeven() string {
	ink := make([]float64, features.Pixels)
	for at := range ink {
		row, column := at/features.Side, at%features.Side
		bar := row >= 5 && row < 8 && column >= 8 && column < 20
		stem := row >= 8 && row < 24 && column+row/2 >= 21 && column+row/2 < 24
		if bar || stem {
			ink[at] = 1
		}
	}
	return features.Format(ink)
}
