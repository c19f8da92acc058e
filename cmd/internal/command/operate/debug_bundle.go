package operate

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/redact"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const bundleLong = `Bundle writes a zip file for a bug report. It has the findings of "cerberus
doctor" and, for each node in --node, the status, settings, metrics, latest log
messages, and heap and goroutine profiles. All but the findings and the status
require the admin role. Parts that cannot be collected are listed in errors.txt.

The bundle has no keys, tokens, credentials, values of environment variables
other than settings, requests or answers. It does name hosts, paths, accounts,
Brains and tasks, so read it before you publish it.`

// bundleNodeTimeout bounds the calls to one node, so that a frozen one does not stop the others.
const bundleNodeTimeout = 30 * time.Second

func newDebugBundle(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "bundle FILE.zip", Short: "Write a support bundle without secrets",
		Example: "  cerberus debug bundle support.zip",
		Long:    bundleLong, Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if err := checkAbsent(args[0]); err != nil {
				return err
			}

			b := collectBundle(c.Context(), env)
			data, err := b.zip()
			if err := errors.Join(err, c.Context().Err()); err != nil {
				return err
			}
			if err := userfile.Create(args[0], data, 0o600); err != nil {
				return err
			}

			if env.JSON {
				return env.PrintJSON(map[string]any{"file": args[0], "bytes": len(data), "errors": b.errors})
			}

			for _, text := range b.errors {
				fmt.Fprintf(env.Err, "not collected: %s\n", text)
			}

			return env.Printf("wrote %s (%d files, %s)\n", args[0], len(b.files),
				display.Kilobytes(int64(len(data))))
		},
	}
}

// supportBundle is a bundle that is being collected.
type supportBundle struct {
	files  []bundleFile
	errors []string
}

type bundleFile struct {
	name string
	data []byte
}

// addText adds a text file, from which it removes credentials.
func (b *supportBundle) addText(name string, text []byte) {
	b.files = append(b.files, bundleFile{name, redact.Text(text, os.Environ())})
}

func (b *supportBundle) fail(part string, err error) {
	text := fmt.Appendf(nil, "%s: %s", part, strings.ReplaceAll(err.Error(), "\n", "; "))
	b.errors = append(b.errors, string(redact.Text(text, os.Environ())))
}

func collectBundle(ctx context.Context, env *cli.Env) *supportBundle {
	b := &supportBundle{errors: []string{}}
	b.addText("client.txt", fmt.Appendf(nil, "cerberus %s, %s, %s/%s\ntime: %s\nnodes: %s\n",
		env.Version,
		runtime.Version(), runtime.GOOS, runtime.GOARCH, time.Now().UTC().Format(time.RFC3339),
		strings.ReplaceAll(env.Node, ",", " ")))

	var findings bytes.Buffer
	silent := *env
	silent.Out = &findings
	silent.Err = io.Discard
	silent.JSON = true
	silent.Quiet = true
	doctor := NewDoctor(&silent)
	doctor.SetArgs([]string{"--no-question"}) // a bundle runs no task
	doctor.SilenceErrors = true
	doctor.SilenceUsage = true
	// A failed check is a finding. Only a lack of findings is an error of the bundle.
	if err := doctor.ExecuteContext(ctx); err != nil && findings.Len() == 0 {
		b.fail("doctor.json", err)
	}
	b.addText("doctor.json", findings.Bytes())

	for i, address := range strings.Split(env.Node, ",") {
		one := silent
		one.Node = strings.TrimSpace(address)
		dir := fmt.Sprintf("node%d/", i+1)
		if err := collectNode(ctx, &one, b, dir); err != nil {
			b.fail(dir, err)
		}
	}
	if len(b.errors) > 0 {
		b.addText("errors.txt", []byte(strings.Join(b.errors, "\n")+"\n"))
	}
	return b
}

// collectNode adds the files of the single node in g.node, up to the first error.
func collectNode(ctx context.Context, env *cli.Env, b *supportBundle, dir string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, bundleNodeTimeout)
	defer cancel()

	conn, err := env.Open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Shutdown(ctx)) }()

	status, err := conn.Connect(ctx, false)
	if err != nil {
		return err
	}

	b.addText(dir+"status.json", []byte(protojson.Format(status)))
	d, err := conn.Diagnostics(ctx)
	if err != nil {
		return err
	}

	b.addText(dir+"settings.json", d.GetSettings())
	b.addText(dir+"metrics.txt", d.GetMetrics())
	b.addText(dir+"log.jsonl", d.GetLog())
	for _, p := range []struct {
		name string
		kind cerberusv1.ProfileKind
	}{
		{"heap.pprof", cerberusv1.ProfileKind_PROFILE_KIND_HEAP},
		{"goroutine.pprof", cerberusv1.ProfileKind_PROFILE_KIND_GOROUTINE},
	} {
		profile, _, err := conn.Profile(ctx, p.kind, 0)
		if err != nil {
			return err
		}
		b.files = append(b.files, bundleFile{dir + p.name, profile})
	}

	return nil
}

func (b *supportBundle) zip() ([]byte, error) {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, f := range b.files {
		w, err := archive.CreateHeader(&zip.FileHeader{
			Name: f.name, Method: zip.Deflate, Modified: time.Now(),
		})
		if err == nil {
			_, err = w.Write(f.data)
		}
		if err != nil {
			return nil, fmt.Errorf("write %s: %w", f.name, err)
		}
	}

	err := archive.Close()
	return out.Bytes(), err
}
