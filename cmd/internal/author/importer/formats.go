package importer

import (
	"fmt"
	"io"
	"os"
	"regexp"
)

// OtherFormat returns the refusal of a saved model that is no ONNX file, with the way to import it.
// It returns nil unless it recognises the file's first bytes.
func OtherFormat(path string) error {
	const (
		export  = `run Python's cerberus_host.export(%q, X, y, "NAME", sealed=True) with held-out rows`
		trained = "pass the trained model from which %q was made to Python's cerberus_host.export"
		load    = "if you trust %q, load it in Python, and pass the model to cerberus_host.export"
	)
	var head []byte
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
		if file, err := os.Open(path); err == nil {
			head, _ = io.ReadAll(io.LimitReader(file, 4096)) // The import reports unreadable files.
			_ = file.Close()
		}
	}
	for _, f := range []struct{ pattern, format, fix string }{
		{`tree\r?\n`, "a LightGBM model", export},
		{`\{\s*"learner"`, "an XGBoost model in JSON", export},
		{`\{.{1,9}learner`, "an XGBoost model in UBJSON", export},
		{`CBM1`, "a CatBoost model", export},
		{`\{\s*"(ctr_data|features_info)"`, "a CatBoost model in JSON", export},
		{`\{\s*"name":\s*"tree"`, "a dump of LightGBM, which cannot be loaded", trained},
		{`(<.*)?<PMML`, "a PMML file", trained},
		{`\x{FFFD}[\x02-\x05]`, "a Python pickle", load}, // Its first byte is invalid in UTF-8.
	} {
		if regexp.MustCompile(`(?s)^\x{FEFF}?\s*` + f.pattern).Match(head) {
			return Problem{
				fmt.Sprintf("%q is %s, but this command reads ONNX", path, f.format), fmt.Sprintf(f.fix, path),
			}
		}
	}
	return nil
}
