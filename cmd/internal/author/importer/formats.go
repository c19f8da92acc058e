package importer

import (
	"fmt"
	"io"
	"os"
	"regexp"
)

// headOf returns the first bytes of a regular file, or nil. The import reports unreadable files.
func headOf(path string) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close() //nolint:errcheck // It is only read.

	head, _ := io.ReadAll(io.LimitReader(file, 4096))
	return head
}

// OtherFormat returns the refusal of a saved model that [Import] cannot read, with the way to
// import it. It returns nil unless it recognises the file's first bytes.
func OtherFormat(path string) error {
	const (
		export  = `run Python's cerberus_host.export(%q, X, y, "NAME", sealed=True) with held-out rows`
		trained = "pass the trained model from which %q was made to Python's cerberus_host.export"
		load    = "if you trust %q, load it in Python, and pass the model to cerberus_host.export"
		resave  = `load %q with XGBoost 1.0 to 3.0, save it with save_model("model.json"), and pass ` +
			"that file to Python's cerberus_host.export"
		table = "if %q is a GLM, write its coefficients as a table of factors, as " +
			"docs/offer/tariffs.md shows; train trees with XGBoost or LightGBM, and pass their file to " +
			"Python's cerberus_host.export"
	)

	head := headOf(path)
	for _, f := range []struct{ pattern, format, fix string }{
		{`tree\r?\n`, "a LightGBM model", export},
		{`\{\s*"learner"`, "an XGBoost model in JSON", export},
		{`\{.{1,9}learner`, "an XGBoost model in UBJSON", export},
		{`(binf|.{100,200}\x00{7}(gbtree|gblinear|dart))`, "an XGBoost model in the old binary format", resave},
		{`CBM1`, "a CatBoost model", export},
		{`\{\s*"(ctr_data|features_info)"`, "a CatBoost model in JSON", export},
		{`\{\s*"name":\s*"tree"`, "a dump of LightGBM, which cannot be loaded", trained},
		{`\x{FFFD}[\x02-\x05]`, "a Python pickle", load}, // Its first byte is invalid in UTF-8.
		{`PK\x03\x04.{1,26}(model\.ini|domains/|trees/|experimental/)`, "an H2O MOJO", table},
	} {
		if regexp.MustCompile(`(?s)^\x{FEFF}?\s*` + f.pattern).Match(head) {
			return Problem{
				fmt.Sprintf("%q is %s, which this command cannot read", path, f.format),
				fmt.Sprintf(f.fix, path),
			}
		}
	}
	return nil
}
