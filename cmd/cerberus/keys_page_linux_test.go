package main

import (
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestKeysPage runs the procedures of docs/operate/keys.md against a vendor's node. Its script has
// two commands beyond those of [TestScripts]:
//
//	page HEADING N    run the Nth block of code below a heading; its variables stay set
//	node HEADING N    restart the node with the command in that block, on loopback
func TestKeysPage(t *testing.T) {
	slowtest.Only(t)
	needPrograms(t, "curl", "jq", "openssl")
	wine, err := filepath.Abs("../internal/author/importer/testdata/trained/wine")
	if err != nil {
		t.Fatal(err)
	}

	p := &keysPage{t: t, text: repositoryText(t, "docs/operate/keys.md"), data: t.TempDir()}
	testscript.Run(t, testscript.Params{
		Dir: filepath.Join("testdata", "rotation"), RequireExplicitExec: true,
		Setup: func(e *testscript.Env) error {
			e.Vars = append(e.Vars, "HOME="+e.WorkDir, "WINE="+wine)
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits": cmdExits, "value": cmdValue, "keep": cmdKeep, "eventually": cmdEventually,
			"page": p.runBlock, "node": p.restartNode,
		},
	})
}

type keysPage struct {
	t          *testing.T
	text, data string
	node       *devNode
}

var codeBlock = regexp.MustCompile("(?s)```(sh|console)\n(.*?)```")

// block returns the commands of the block that a heading and a number name.
func (p *keysPage) block(ts *testscript.TestScript, args []string) string {
	_, section, _ := strings.Cut(p.text, "\n## "+args[0]+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	blocks := codeBlock.FindAllStringSubmatch(section, -1)

	n, err := strconv.Atoi(args[1])
	if err != nil || n < 1 || n > len(blocks) {
		ts.Fatalf("%q has %d blocks", args[0], len(blocks))
	}

	code := blocks[n-1][2]
	if blocks[n-1][1] == "console" {
		code, _, _ = strings.Cut(strings.TrimPrefix(code, "$ "), "\n")
	}
	return code
}

func (p *keysPage) runBlock(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(ts.Exec("sh", "-euac", p.block(ts, args)+"\nenv -0 >page.env"))
	for variable := range strings.SplitSeq(ts.ReadFile("page.env"), "\x00") {
		if name, value, ok := strings.Cut(variable, "="); ok {
			ts.Setenv(name, value)
		}
	}
}

func (p *keysPage) restartNode(ts *testscript.TestScript, _ bool, args []string) {
	address := "127.0.0.1:0"
	if p.node != nil {
		address = strings.TrimPrefix(ts.Getenv("CERBERUS_NODE"), "https://")
		p.node.stop(p.t)
	}

	local := strings.NewReplacer("0.0.0.0:7411", address, " --advertise scores.example.com:7411", "",
		"--data-dir data", "--data-dir "+p.data)
	words := strings.Fields(local.Replace(p.block(ts, args)))
	p.node = launch(p.t, []string{"CERBERUS_HOME=" + ts.Getenv("CERBERUS_HOME")}, words[1],
		words[2:]...)
	ts.Check(p.node.await())
	ts.Setenv("CERBERUS_NODE", strings.Replace(p.node.URL, "http:", "https:", 1))
}
