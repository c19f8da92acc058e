package main

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/hex"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// unpackBundle returns the files of a support bundle, with its profiles decompressed.
func unpackBundle(t *testing.T, name string) map[string]string {
	archive, err := zip.OpenReader(name)
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	files := make(map[string]string)
	for _, f := range archive.File {
		r, err := f.Open()
		if err == nil && strings.HasSuffix(f.Name, ".pprof") {
			r, err = gzip.NewReader(r)
		}
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		files[f.Name] = string(data)
	}
	return files
}

// encodings returns the forms in which the contents of a secret file could appear.
func encodings(t *testing.T, name string) []string {
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	data = bytes.TrimSpace(data)
	return []string{string(data), hex.EncodeToString(data), base64.StdEncoding.EncodeToString(data)}
}

func TestBundleHasNoSecrets(t *testing.T) {
	// The bucket and the collector quote credentials in their errors, which the node logs.
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		io.WriteString(w, "<Error><Code>AccessDenied</Code><Message>planted-key-id</Message></Error>")
	}))
	defer server.Close()
	dir, home := t.TempDir(), t.TempDir()
	token := filepath.Join(dir, "token")
	env := []string{
		"CERBERUS_HOME=" + home, "AWS_ACCESS_KEY_ID=planted-key-id", "CERBERUS_NOTE=planted-variable",
		"AWS_SECRET_ACCESS_KEY=planted-secret", "OTEL_EXPORTER_OTLP_HEADERS=api-key=planted-header",
		"OTEL_EXPORTER_OTLP_ENDPOINT=" + strings.Replace(server.URL, "//", "//me:planted-password@", 1),
		"CERBERUS_BUCKET=" + server.URL + "/blobs?region=here&signature=planted-query",
		"CERBERUS_BACKUP_TO=" + server.URL + "/backups?region=here", "CERBERUS_TOKEN_FILE=" + token,
	}
	cerberus := func(args ...string) {
		cmd := exec.CommandContext(t.Context(), "cerberus", args...)
		cmd.Env = append(os.Environ(), env...)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	cerberus("cluster", "token", "--founding", token)
	n := startDev(t, env...)
	cerberus("ask", "mood", "--node", n.URL, "planted-request")
	bundle := filepath.Join(dir, "bundle.zip")
	cerberus("debug", "bundle", bundle, "--node",
		n.URL+","+strings.Replace(server.URL, "//", "//me:planted-login@", 1))
	cerberus("debug", "bundle", bundle+"2", "--node", n.URL)

	secrets := []string{"planted"}
	for _, name := range []string{
		token, filepath.Join(n.DataDir, "node.key"), filepath.Join(home, "identity.key"),
	} {
		secrets = append(secrets, encodings(t, name)...)
	}
	first, second := unpackBundle(t, bundle), unpackBundle(t, bundle+"2")
	for _, files := range []map[string]string{first, second} {
		for name, text := range files {
			for _, secret := range secrets {
				if at := strings.Index(text, secret); at >= 0 {
					t.Errorf("%s has a secret: %q", name, text[max(0, at-80):at+len(secret)])
				}
			}
		}
	}
	for name, want := range map[string]string{
		"doctor.json": `"check"`, "node1/status.json": "clusterId", "node1/heap.pprof": "inuse_space",
		"node1/settings.json": "AWS_SECRET_ACCESS_KEY", "node1/log.jsonl": "REDACTED",
		"node1/metrics.txt": "cerberus_backup_failures_total", "node1/goroutine.pprof": "goroutine",
	} {
		if !strings.Contains(second[name], want) {
			t.Errorf("%s lacks %s: %.500q", name, want, second[name])
		}
	}
	if !strings.Contains(first["errors.txt"], "node2/") || first["node1/log.jsonl"] == "" {
		t.Errorf("with one bad address, the errors are %q", first["errors.txt"])
	}
}
