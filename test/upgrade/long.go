package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
)

const (
	// lastWithSevenLevels is the commit of the last release whose long blocks have seven levels.
	lastWithSevenLevels = "e6615b7"
	// longRows is enough rows for a long block of the example's trees.
	longRows = 200
)

// longBlocks checks that old and new clients and members score the trees that either release has
// imported. Only an old binary with a new import may fall back to short blocks.
func (t *trial) longBlocks(ctx context.Context) error {
	if t.from.commit != lastWithSevenLevels {
		fmt.Println("   skipped: it needs the release", lastWithSevenLevels)
		return nil
	}

	for name, importer := range map[string]string{"seven": t.old, "nine": t.current} {
		if err := t.importTrees(ctx, importer, name); err != nil {
			return err
		}
	}
	for i, member := range []string{t.old, t.current} {
		if err := t.askLongBlocks(ctx, member, "long-"+strconv.Itoa(i)); err != nil {
			return fmt.Errorf("member %s: %w", filepath.Base(member), err)
		}
	}
	return nil
}

// importTrees imports the example's trees, and writes a table that is long enough for a long block.
func (t *trial) importTrees(ctx context.Context, binary, name string) error {
	files, err := filepath.Abs(filepath.Join("examples", "tumour"))
	if err != nil {
		return fmt.Errorf("find the model: %w", err)
	}
	_, err = t.user(binary, "importer").cerberus(ctx, "brain", "import",
		filepath.Join(files, "model.onnx"), "--data", filepath.Join(files, "held-out.csv"),
		"--name", name, "--sealed")
	if err != nil {
		return err
	}

	table := []byte("radius,texture,concavity\n")
	table = append(table, bytes.Repeat([]byte("16.41,29.66,0.511\n"), longRows)...)
	if err := os.WriteFile(filepath.Join(t.dir, "long.csv"), table, 0o600); err != nil {
		return fmt.Errorf("write the table: %w", err)
	}
	return nil
}

// askLongBlocks seals both imports to a member with a binary, and has both clients score the table.
func (t *trial) askLongBlocks(ctx context.Context, member, name string) (err error) {
	buyer := t.user(t.current, name+"-home")
	n := t.alone(name, "node", "--vendor", "--home", buyer.home,
		"--data-dir", filepath.Join(t.dir, name))
	defer func() { err = errors.Join(err, n.stop()) }()
	if err := n.start(ctx, member); err != nil {
		return err
	}
	buyer.nodes = n.url

	for _, model := range []string{"seven", "nine"} {
		buyer.binary = t.current
		if _, err := buyer.cerberus(ctx, "seal", "publish", model+".wasm"); err != nil {
			return err
		}

		for _, buyer.binary = range []string{t.old, t.current} {
			// An old client does not see that a new import has long blocks.
			warns := model == "nine" && member == t.old && buyer.binary == t.current
			if err := buyer.scoreLongTable(ctx, model, warns); err != nil {
				return fmt.Errorf("%s with %s levels: %w", filepath.Base(buyer.binary), model, err)
			}
		}
	}
	return nil
}

// scoreLongTable checks the labels of the table, and whether the client warns of short blocks.
func (p user) scoreLongTable(ctx context.Context, model string, warns bool) error {
	out, err := p.command(ctx, "ask", model, "@long.csv", "--together", "--csv").CombinedOutput()
	switch {
	case err != nil:
		return fmt.Errorf("%w: %s", err, out)
	case bytes.Count(out, []byte(",malignant,0.12")) != longRows:
		return fmt.Errorf("wrong answers: %.500s", out)
	case bytes.Contains(out, []byte("using short blocks")) != warns:
		return fmt.Errorf("want a warning of short blocks: %t; got: %.500s", warns, out)
	}
	return nil
}
