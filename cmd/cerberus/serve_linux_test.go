package main

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/frontend/apikeys"
)

// A shop is a vendor's node with the sealed Brain "wine", and a buyer's sidecar.
type shop struct {
	t                   *testing.T
	dir, url, buyer, at string
	node                *devNode
	// header and rows are those of the model's table, and want has their scores as a table.
	header string
	rows   []string
	want   []map[string]any
}

func (s *shop) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// start starts the node, or starts it again at the same address.
func (s *shop) start() {
	s.node = launch(s.t, []string{"CERBERUS_HOME=" + s.dir + "/vendor"}, "node", "--vendor",
		"--listen", strings.TrimPrefix(s.url, "https://"), "--data-dir", s.dir+"/node")
	s.check(s.node.await())
	s.url = strings.Replace(s.node.URL, "http:", "https:", 1)
}

// run runs a command with a home directory, and returns its output.
func (s *shop) run(home string, args ...string) string {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), "cerberus", args...)
	cmd.Env = append(os.Environ(), "CERBERUS_HOME="+s.dir+"/"+home, "CERBERUS_NODE="+s.url)
	cmd.Stderr = s.t.Output()
	out, err := cmd.Output()
	s.check(err)
	return strings.TrimSpace(string(out))
}

// sidecar publishes the model, sells it, and starts the sidecar of deploy.
func (s *shop) sidecar() *exec.Cmd {
	const wine = "../internal/author/importer/testdata/trained/wine/"
	table, err := os.ReadFile(wine + "rows.csv")
	s.check(err)
	lines := strings.Fields(string(table))
	s.header, s.rows = lines[0], lines[1:]
	s.run("vendor", "brain", "import", wine+"model.onnx", "--data", wine+"rows.csv", "--name=wine",
		"--sealed", "--out", s.dir)
	var seal map[string]any
	s.check(json.Unmarshal([]byte(s.run("vendor", "seal", "publish", s.dir+"/wine.wasm",
		"--price=0.01", "--json")), &seal))
	s.buyer = s.run("identity", "role", "whoami")
	s.run("vendor", "seal", "sell", "wine", s.buyer, "100000", "--allow-copy")
	for line := range strings.Lines(s.run("identity", "ask", "wine", "@"+wine+"rows.csv", "--json",
		"--max-price=1")) {
		var row struct {
			Answer map[string]any `json:"answer"`
		}
		s.check(json.Unmarshal([]byte(line), &row))
		s.want = append(s.want, row.Answer)
	}
	pod := readPod(s.t, "sidecar.yaml", "spec", "template", "spec")
	pod.Containers = pod.Sidecars
	cmd := pod.command(s.t, s.dir, "risk@sha256:DIGEST", fmt.Sprint("wine@", seal["subject"]),
		"0xAUTHOR", fmt.Sprint(seal["author"]), "https://scores.example.com:7411", s.url,
		":7491", "127.0.0.1:0")
	// Each call has its own key, so most of them queue while the node restarts.
	cmd.Args = append(cmd.Args, "--listen=127.0.0.1:0", "--predictions=probabilities",
		"--queue-timeout=1m")
	cmd.Env, cmd.Stderr = append(cmd.Env, apikeys.Variable+"=key"), s.t.Output()
	out, err := cmd.StdoutPipe()
	var at struct {
		URL string `json:"url"`
	}
	s.check(errors.Join(err, cmd.Start(), json.NewDecoder(out).Decode(&at)))
	s.at = at.URL
	return cmd
}

// score checks the probabilities of one row.
func (s *shop) score(i int) error {
	i %= len(s.rows)
	req, _ := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.at+"/invocations",
		strings.NewReader(s.header+"\n"+s.rows[i]))
	req.Header = http.Header{"Authorization": {"Bearer key"}, "Content-Type": {"text/csv"}}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	body, err := io.ReadAll(resp.Body)
	var got map[string][1][3]float64
	err = errors.Join(err, resp.Body.Close(), json.Unmarshal(body, &got))
	for k, class := range []string{"first", "second", "third"} {
		want, _ := s.want[i][class].(float64)
		if err != nil || math.Abs(got["predictions"][0][k]-want) > 0.002 {
			return fmt.Errorf("row %d: got %s, want %v", i, bytes.TrimSpace(body), s.want[i])
		}
	}
	return nil
}

// TestServeOutlastsTheVendor has 100 callers ask while the vendor sells to another buyer, restarts
// its node, and has it killed.
func TestServeOutlastsTheVendor(t *testing.T) {
	s := &shop{t: t, dir: t.TempDir(), url: "https://127.0.0.1:0"}
	s.start()
	server := s.sidecar()
	var wg sync.WaitGroup
	var answered atomic.Int64
	var over atomic.Bool
	for caller := range 100 {
		wg.Go(func() {
			for i := caller; !over.Load(); i++ {
				if err := s.score(i); err != nil && !over.Swap(true) {
					t.Error(err)
				}
				answered.Add(1)
			}
		})
	}
	for _, step := range []func(){
		func() { s.run("vendor", "seal", "sell", "wine", s.run("other", "role", "whoami"), "1") },
		func() { s.node.stop(t); s.start() },
		func() { _, _ = s.node.cmd.Process.Kill(), s.node.cmd.Wait(); s.start() },
		func() { over.Store(true) },
	} {
		for until := answered.Load() + 200; answered.Load() < until && !over.Load(); {
			<-time.After(10 * time.Millisecond)
		}
		step()
	}
	wg.Wait()
	s.run("vendor", "seal", "set", "wine", "--price=0.02")
	if err := s.score(0); err == nil || !strings.Contains(err.Error(), "--max-price") {
		t.Errorf("after a rise of the price: %v", err)
	}
	s.check(errors.Join(server.Process.Signal(syscall.SIGTERM), server.Wait()))
	want := fmt.Sprint(int(answered.Load()) + len(s.rows))
	for late := time.After(time.Minute); ; { // A killed node books its last voucher after a while.
		invoice, err := csv.NewReader(strings.NewReader(
			s.run("vendor", "account", "export", "--by", "payer,brain"))).ReadAll()
		if s.check(err); len(invoice) == 2 && slices.Contains(invoice[1], want) {
			return
		}
		select {
		case <-late:
			t.Fatalf("%s rows were answered, but the invoice is %q", want, invoice)
		case <-time.After(time.Second):
		}
	}
}
