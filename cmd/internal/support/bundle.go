package support

import (
	"archive/zip"
	"bytes"
	"context"
	"fmt"
	"runtime"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/internal/redact"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// nodeTimeout bounds the calls to one node, so that a frozen one does not stop the others.
const nodeTimeout = 30 * time.Second

// Config says what goes into a bundle.
type Config struct {
	// Version is that of this program.
	Version string
	// Nodes are the addresses of the nodes, separated by commas.
	Nodes string
	// Environ is this process's environment, whose secrets must not appear in the bundle.
	Environ []string
	Now     func() time.Time

	// Findings returns the doctor's findings as JSON. A failed check is not an error.
	Findings func(ctx context.Context) ([]byte, error)
	// WithNode calls use with a client of the node at one address, and then closes the client.
	WithNode func(ctx context.Context, address string, use func(*client.Client) error) error
}

// A Bundle has the files that were collected.
type Bundle struct {
	// Errors has a line for each part that could not be collected. It is never nil.
	Errors []string

	config Config
	files  []file
}

type file struct {
	name string
	data []byte
}

// Collect gathers all that it can, because a bundle is needed most when the nodes fail.
func Collect(ctx context.Context, config Config) *Bundle {
	b := &Bundle{Errors: []string{}, config: config}
	b.addText("client.txt", fmt.Appendf(nil, "cerberus %s, %s, %s/%s\ntime: %s\nnodes: %s\n",
		config.Version, runtime.Version(), runtime.GOOS, runtime.GOARCH,
		config.Now().UTC().Format(time.RFC3339), strings.ReplaceAll(config.Nodes, ",", " ")))

	findings, err := config.Findings(ctx)
	if err != nil {
		b.fail("doctor.json", err)
	}
	b.addText("doctor.json", findings)

	for i, address := range strings.Split(config.Nodes, ",") {
		b.addNode(ctx, fmt.Sprintf("node%d/", i+1), strings.TrimSpace(address))
	}

	if len(b.Errors) > 0 {
		b.addText("errors.txt", []byte(strings.Join(b.Errors, "\n")+"\n"))
	}
	return b
}

// addNode adds a directory for the node at an address.
func (b *Bundle) addNode(ctx context.Context, dir, address string) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()

	err := b.config.WithNode(ctx, address, func(c *client.Client) error {
		return b.addNodeFiles(ctx, dir, c)
	})
	if err != nil {
		b.fail(dir, err)
	}
}

// addNodeFiles adds a node's files, up to the first error.
func (b *Bundle) addNodeFiles(ctx context.Context, dir string, c *client.Client) error {
	status, err := c.Connect(ctx, false)
	if err != nil {
		return err
	}
	b.addText(dir+"status.json", []byte(protojson.Format(status)))

	diagnostics, err := admin.New(c).Diagnostics(ctx)
	if err != nil {
		return err
	}
	b.addText(dir+"settings.json", diagnostics.GetSettings())
	b.addText(dir+"metrics.txt", diagnostics.GetMetrics())
	b.addText(dir+"log.jsonl", diagnostics.GetLog())

	for _, p := range []struct {
		name string
		kind cerberusv1.ProfileKind
	}{
		{"heap.pprof", cerberusv1.ProfileKind_PROFILE_KIND_HEAP},
		{"goroutine.pprof", cerberusv1.ProfileKind_PROFILE_KIND_GOROUTINE},
	} {
		profile, _, err := admin.New(c).Profile(ctx, p.kind, 0)
		if err != nil {
			return err
		}
		b.files = append(b.files, file{dir + p.name, profile})
	}

	return nil
}

// addText adds a text file, from which it removes credentials.
func (b *Bundle) addText(name string, text []byte) {
	b.files = append(b.files, file{name, redact.Text(text, b.config.Environ)})
}

// fail records that a part is missing.
func (b *Bundle) fail(part string, err error) {
	text := fmt.Appendf(nil, "%s: %s", part, strings.ReplaceAll(err.Error(), "\n", "; "))
	b.Errors = append(b.Errors, string(redact.Text(text, b.config.Environ)))
}

// Files returns the number of files.
func (b *Bundle) Files() int { return len(b.files) }

// Zip returns the files as a zip archive.
func (b *Bundle) Zip() ([]byte, error) {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, f := range b.files {
		w, err := archive.CreateHeader(&zip.FileHeader{
			Name: f.name, Method: zip.Deflate, Modified: b.config.Now(),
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
