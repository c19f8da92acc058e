package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/devnode/watch"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// workshop is an author's working directory, home and node. Its Brains are in C, whose modules
// take the least time to compile.
type workshop struct {
	t          *testing.T
	home, node string
	// lines is the standard output of `cerberus dev`.
	lines *bufio.Reader
}

func newWorkshop(t *testing.T) *workshop {
	t.Helper()
	slowtest.Heavy(t)
	for _, tool := range []string{"clang", "wasm-ld"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("no clang with wasm-ld")
		}
	}

	brains(t) // They are built from paths relative to this package.
	t.Chdir(t.TempDir())
	return &workshop{t: t, home: t.TempDir(), node: "http://" + freeAddress(t)}
}

// startDev returns when the node is complete.
func (w *workshop) startDev(args ...string) {
	w.t.Helper()
	cmd := exec.CommandContext(w.t.Context(), "cerberus", append([]string{
		"dev", "--attached", "--home", w.home, "--listen", strings.TrimPrefix(w.node, "http://"),
		"--brains", brains(w.t).dir, "--setup-dir=", "--log-level", "error",
	}, args...)...)

	var messages strings.Builder
	cmd.Stderr = &messages
	in, err := cmd.StdinPipe()
	w.must(err)
	out, err := cmd.StdoutPipe()
	w.must(err)
	cmd.Cancel, cmd.WaitDelay = in.Close, stopWait
	w.must(cmd.Start())

	w.t.Cleanup(func() {
		_, _ = io.Copy(io.Discard, out)
		_ = cmd.Wait() // The exit code tells how it ended.
		if code := cmd.ProcessState.ExitCode(); code != exitOK {
			w.t.Errorf("dev exits with %d: %s", code, &messages)
		}
	})

	w.lines = bufio.NewReader(out)
	ready, err := w.lines.ReadString('\n')
	w.must(err)
	w.has(ready, w.node)
}

func (w *workshop) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *workshop) has(text string, parts ...string) {
	w.t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			w.t.Errorf("%q is not in:\n%s", part, text)
		}
	}
}

// run expects an exit code, and some texts in either stream.
func (w *workshop) run(code int, line string, parts ...string) string {
	w.t.Helper()
	args := append(strings.Fields(line), "--home", w.home, "--node", w.node)
	cmd := exec.CommandContext(w.t.Context(), "cerberus", args...)
	out, _ := cmd.CombinedOutput() // The exit code tells how it ended.
	if got := cmd.ProcessState.ExitCode(); got != code {
		w.t.Fatalf("%s: exit code %d, want %d: %s", line, got, code, out)
	}
	w.has(string(out), parts...)
	return string(out)
}

// edit replaces a text, and saves the file by renaming a copy.
func (w *workshop) edit(file, old, replacement string) {
	w.t.Helper()
	text, err := os.ReadFile(file)
	w.must(err)
	if !strings.Contains(string(text), old) {
		w.t.Fatalf("%s lacks %q", file, old)
	}

	edited := strings.Replace(string(text), old, replacement, 1)
	w.must(os.WriteFile(file+".tmp", []byte(edited), 0o600))
	w.must(os.Rename(file+".tmp", file))
}

// report waits for the next attempt of dev, and expects some texts in its readable form.
func (w *workshop) report(live bool, parts ...string) (r watch.Report) {
	w.t.Helper()
	line, err := w.lines.ReadBytes('\n')
	w.must(err)
	w.must(json.Unmarshal(line, &r))
	if r.Live != live {
		w.t.Fatalf("unexpected outcome: %s", line)
	}
	w.has(r.Text(), parts...)
	return r
}

func (w *workshop) files(dir string) string {
	w.t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*"))
	w.must(err)
	return fmt.Sprint(names)
}

func TestDevWatchesABrain(t *testing.T) {
	const ask = "ask stone age=60 --attest=none"
	w := newWorkshop(t)
	w.run(exitUsage, "dev stone", "not a directory")
	w.run(exitOK, "brain new stone --lang c")
	files := w.files("stone")

	w.edit("stone/main.c", "int given = 0;", "int given = nothing;")
	w.startDev("stone")
	w.report(false, "main.c:14", "waits for the next save")
	w.run(exitOK, "brains", "mood")

	w.edit("stone/main.c", "nothing", "0")
	first := w.report(true, "stone 1.0.0", "before squeezing", "score ± ", "4 of 4 pass")
	w.run(exitOK, ask, "score -0.075")

	w.edit("stone/main.c", `"score", score)`, `"score", 2 * score)`)
	second := w.report(true, "3 of 4 answers", "rows.csv:2: low score -0.07", "-> low score -0.1")
	w.run(exitOK, ask, "score -0.150")
	if second.Module == first.Module || second.Previous.Module != first.Module {
		t.Errorf("%+v follows %+v", second, first)
	}

	// Neither a wrong answer, nor a mistake in the code, nor a refusal reaches the node.
	running := second.Module.Short() + ") keeps running"
	w.edit("stone/main.c", "score > 0", "score < 0")
	w.report(false, running, `rows.csv:2: the answer is "high", expected "low"`)
	w.edit("stone/main.c", "score < 0", "score >")
	w.report(false, running, "main.c:41")
	w.run(exitOK, ask, "low  score -0.150")

	// Without rows, the examples are compared.
	w.edit("stone/about.json", `"label": "Age",`, `"label": "Age", "example": "60",`)
	w.report(false)
	w.must(os.Rename("stone/rows.csv", "rows.csv"))
	w.report(false)
	w.edit("stone/main.c", "score >", "score > 0")
	w.report(true, "there is no rows.csv")
	w.edit("stone/main.c", "2 * score", "score")
	w.report(true, "example: low score -0.1", "made-up request: ")

	// A table needs no expected answers, and an unchanged module stays live.
	w.edit("rows.csv", "pressure,label\n", "pressure,remark\n")
	w.edit("rows.csv", "200,10,120,\n", "")
	w.must(os.Rename("rows.csv", "stone/rows.csv"))
	w.report(false, `the column "remark" is neither an input nor an answer`)

	w.must(os.WriteFile("rows.csv", []byte("id,age\n1,60\n2,40\n3,70\n"), 0o600))
	w.must(os.Rename("rows.csv", "stone/rows.csv"))
	w.report(true, "3 have an answer, but no column")
	w.run(exitOK, ask, "score -0.075")

	// A column is compared with a number of the answer, even if the manifest does not declare it.
	w.must(os.WriteFile("rows.csv", []byte("age,score\n60,0.500\n"), 0o600))
	w.must(os.Rename("rows.csv", "stone/rows.csv"))
	w.report(false, "rows.csv:2: score is -0.075")
	if now := w.files("stone"); now != files {
		t.Errorf("the directory had %s, and has %s", files, now)
	}

	w.must(os.Rename("stone", "moved"))
	w.report(false, "is gone", "keeps running")
	w.run(exitOK, ask, "score -0.075")
}

func TestDevPublishesASealedBrainAgain(t *testing.T) {
	slowtest.Only(t)
	w := newWorkshop(t)
	w.run(exitOK, "brain new tariff --sealed --lang c")
	w.startDev("tariff")

	w.report(true, "7 of 7 pass", "if the node is honest")
	w.run(exitOK, "ask tariff @tariff/rows.csv --out first.csv")
	w.edit("tariff/manifest.json", `"1.0.0"`, `"1.1.0"`)
	w.report(true, "tariff 1.1.0", "0 of 7 answers")
	w.run(exitOK, "ask tariff @tariff/rows.csv --out second.csv")
	w.run(exitUsage, "brain retire tariff", "is a seal")
	w.run(exitOK, "seal show --archive", "archived no version")
}

func TestCommandsTakeNamesAndDirectories(t *testing.T) {
	w := newWorkshop(t)
	w.startDev()

	type registration struct {
		Brain  int    `json:"brain"`
		Module string `json:"module"`
	}
	register := func(args string) (r registration) {
		w.must(json.Unmarshal([]byte(w.run(exitOK, "brain register --json -q "+args)), &r))
		return r
	}

	w.run(exitOK, "brain new stone --lang c")
	w.run(exitOK, "brain check stone --data stone/rows.csv", "file       stone,", "4 of 4 rows pass")
	w.run(exitUsage, "brain check stone --model stone/model.bin", "leave out --model")
	first := register("stone")
	w.edit("stone/main.c", `"score", score)`, `"score", 2 * score)`)
	second := register("stone")
	if first.Brain != second.Brain || first.Module == second.Module {
		t.Errorf("%+v follows %+v", second, first)
	}

	w.run(exitOK, "brain register stone", "has the version 1.0.0 too")
	w.run(exitUsage, "ask stone@1.0.0 age=60", "names a version by its digest")
	w.run(exitUsage, "brain activate stone@1.0.0", "ambiguous", first.Module, second.Module)
	w.run(exitOK, "brain activate stone@"+strings.TrimPrefix(second.Module, "sha256:")[:12])
	w.run(exitOK, "ask stone age=60 --attest=none", "score -0.150")
	w.edit("stone/manifest.json", `"1.0.0"`, `"1.1.0"`)
	third := register("stone")
	w.run(exitOK, "brain activate stone@1.1.0 --withdraw-previous")
	w.run(exitOK, "brain inspect stone", "1.1.0 active")
	w.run(exitOK, "brain activate "+third.Module[:20])

	w.run(exitOK, "brain quorum stone 3")
	w.run(exitOK, "brain list --json", `"verdict_quorum": 3`)
	w.run(exitOK, "brain members stone", "miners")

	// A number wins over a Brain that has it as its name, and the start of a name selects nothing.
	number := fmt.Sprint(first.Brain)
	w.edit("stone/manifest.json", `"stone"`, `"`+number+`"`)
	named := register("stone --activate")
	w.run(exitUsage, "brain retire ston", "no Brain is named")
	w.run(exitOK, "brain retire "+number)
	w.run(exitOK, "brain retire mood")
	list := w.run(exitOK, "brain list", named.Module)
	if strings.Contains(list, "stone") || strings.Contains(list, "mood") {
		t.Errorf("a retired Brain is listed:\n%s", list)
	}

	w.must(os.Rename("stone", "sentiment"))
	w.run(exitUsage, "brain register sentiment", "ambiguous", "./sentiment")
}

func TestDevSealsALiveCalcBrain(t *testing.T) {
	slowtest.Only(t)
	const ask = "ask risk sex=male age=53 cholesterol=161 hdl=55 pressure=125 treated=yes smoker=no " +
		"diabetes=yes"

	w := newWorkshop(t)
	w.run(exitOK, "brain new risk --calc")
	w.startDev("risk")
	w.report(true, "at main.go:35, of 0.1 allowed", "4 of 4 pass")
	w.run(exitOK, ask+" --attest=rerun", "intermediate  risk 15.6", "±")

	w.edit("risk/main.go", `"hdl", 10,`, `"hdl", 0,`)
	w.report(false, "main.go:24: the argument of Log", "keeps running")

	const public = `package main

import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"

func price(b *calc.Brain) {
	b.Describe(calc.About{Name: "risk", Version: "2", IntendedUse: "A test."})
	x := calc.Encrypt(b.Number("x", 0, 10, ""))
	b.Answer("y", x.Mul(b.Table("rates.csv").Row("a")).Decrypt(0.01), "")
}

func init() { calc.Serve(price) }

func main() {}
`
	w.must(os.WriteFile("risk/rates.csv", []byte("name,rate\na,0.5\n"), 0o600))
	w.must(os.WriteFile("risk/rows.csv", []byte("x,y\n4,2\n"), 0o600))
	w.must(os.WriteFile("risk/main.go", []byte(public), 0o600))
	w.report(true, "1 of 1 pass")

	w.edit("risk/main.go", `b.Table("rates.csv")`, `b.SecretTable("rates.csv", 0, 1)`)
	w.report(true, "public are the code")
	w.run(exitOK, "ask risk x=4", "member")

	w.edit("risk/main.go", `b.SecretTable("rates.csv", 0, 1)`, `b.Table("rates.csv")`)
	w.report(true)
	w.run(exitOK, "ask risk x=4 --attest=rerun", "y 2")
}
