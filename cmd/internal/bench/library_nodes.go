package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/form"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/library"
)

const (
	// librarians is how many nodes answer a client.
	librarians = 2
	// clientQuestionsMax are fewer than one account may ask in a minute.
	clientQuestionsMax = 20
)

// measureClient publishes a collection to two nodes on the loopback interface and asks them, as
// `cerberus ask --no-download` does.
func (b *bench) measureClient(
	ctx context.Context, c *library.Collection, row *benchfile.Library,
) error {
	return b.serve(ctx, c, func(nodes string) error {
		reader, err := client.New(client.Config{Node: nodes})
		if err != nil {
			return err
		}
		defer reader.Close()
		l, err := reader.Library(ctx, libraryName, client.LibraryOptions{NoDownload: true})
		if err != nil {
			return err
		}
		return askLibrary(ctx, l, c.Header, min(b.asks, clientQuestionsMax), row)
	})
}

// serve publishes a collection to two new nodes, and calls use with their addresses.
func (b *bench) serve(
	ctx context.Context, c *library.Collection, use func(nodes string) error,
) (err error) {
	folder, err := os.MkdirTemp(b.scratch, "library-")
	if err != nil {
		return err
	}
	admin, err := identity.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	nodes, err := startNodes(ctx, folder, admin, librarians, time.Now)
	defer func() { err = errors.Join(err, closeAll(nodes), os.RemoveAll(folder)) }()
	if err != nil {
		return err
	}
	urls := make([]string, len(nodes))
	for i, n := range nodes {
		urls[i] = "http://" + n.Addr().String()
	}
	if err := publishTo(ctx, urls[0], admin, c, filepath.Join(folder, "bench.library")); err != nil {
		return err
	}
	b.sayf("published %d passages to %d nodes", c.Header.Passages, len(nodes))
	return use(strings.Join(urls, ","))
}

// askLibrary asks questions. The first one fetches the hints, and has the nodes search for nothing:
// so what a search moves is what it costs more than others, but for the hints.
func askLibrary(
	ctx context.Context, l *client.Library, h *library.Header, asks int, row *benchfile.Library,
) error {
	r := drawn(textsSeed, 1)
	first, err := l.Ask(ctx, askAbout(r, h.Passages))
	if err != nil {
		return err
	}
	var took, work samples
	var later client.Traffic
	for range asks {
		question := askAbout(r, h.Passages)
		t, w, err := worked(func() error {
			found, err := l.Ask(ctx, question)
			if err != nil {
				return err
			}
			if len(found.Signed) != librarians || found.RowsRefused > 0 || len(found.Passages) == 0 {
				return fmt.Errorf("%d nodes signed, %d rows were rejected, %d passages were returned",
					len(found.Signed), found.RowsRefused, len(found.Passages))
			}
			// Now and then a later question has the nodes search for nothing, too.
			if later.Sent == 0 || found.Traffic.Sent < later.Sent {
				later = found.Traffic
			}
			return nil
		})
		if err != nil {
			return err
		}
		took, work = append(took, t), append(work, w)
	}
	row.Nodes, row.OnceReceived = librarians, 0
	for _, blob := range h.Blobs()[len(h.Vectors)+len(h.Texts):] {
		row.OnceReceived += blob.Bytes
	}
	// The first question can also draw random checks, each of which is another search.
	more := first.Traffic.Sent - later.Sent
	searches := max(more/int64(librarians*h.SearchShape().QuestionBytes()), 1)
	row.SearchSent = more / searches
	row.SearchReceived = (first.Traffic.Received - later.Received - row.OnceReceived) / searches
	row.QuestionSent, row.QuestionReceived = later.Sent, later.Received
	row.QuestionMS, row.QuestionLeastMS = millis(took.median()), millis(took.least())
	row.QuestionWorkMS = millis(work.median())
	return nil
}

// publishTo writes a collection's file and publishes it.
func publishTo(
	ctx context.Context, url string, author *identity.Key, c *library.Collection, path string,
) (err error) {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	size, err := c.WriteTo(file)
	if err != nil {
		return err
	}
	store := client.NewMemStore()
	if err := client.UseIdentity(store, author); err != nil {
		return err
	}
	publisher, err := client.New(client.Config{Node: url, Store: store})
	if err != nil {
		return err
	}
	defer publisher.Close()
	_, err = publisher.PublishLibrary(ctx, file, size)
	return err
}

// doors say where nodes listen that know each other by names, so that each finds a free port.
type doors struct {
	mu sync.Mutex
	at map[string]string
}

func (d *doors) open(name, addr string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.at[name] = addr
}

func (d *doors) dial(ctx context.Context, network, name string) (net.Conn, error) {
	d.mu.Lock()
	addr := d.at[name]
	d.mu.Unlock()
	if addr == "" {
		return nil, fmt.Errorf("%s is not listening yet", name)
	}
	return new(net.Dialer).DialContext(ctx, network, addr)
}

// startNodes starts the nodes of a cluster, and returns those that run also with an error.
func startNodes(
	ctx context.Context, folder string, admin *identity.Key, count int, now func() time.Time,
) (nodes []*host.Node, err error) {
	token, err := form.NewToken(rand.Reader)
	if err != nil {
		return nil, err
	}
	secret := filepath.Join(folder, "token")
	if err := os.WriteFile(secret, []byte(token.Text()), 0o600); err != nil {
		return nil, err
	}
	at := &doors{at: map[string]string{}}
	var names []string
	for i := range count {
		names = append(names, fmt.Sprintf("node-%d:7411", i))
	}
	for _, name := range names {
		cfg := config.Defaults()
		cfg.DataDir = filepath.Join(folder, strings.TrimSuffix(name, ":7411"))
		cfg.Listen, cfg.Advertise, cfg.OpenToClients = "127.0.0.1:0", name, true
		cfg.Admins, cfg.LibraryMemoryBytes = []abi.Address{admin.Address()}, libraryMemory
		cfg.Expect, cfg.Join, cfg.TokenFile = len(names), names, secret
		if err := os.Mkdir(cfg.DataDir, 0o700); err != nil {
			return nodes, err
		}
		n, err := host.Open(ctx, host.Options{
			Config: cfg, Now: now, Version: "bench", Connect: at.dial,
		})
		if err != nil {
			return nodes, err
		}
		nodes = append(nodes, n)
		at.open(name, n.Addr().String())
		if err := n.Start(ctx); err != nil {
			return nodes, err
		}
	}
	for _, n := range nodes {
		if err := n.WaitReady(ctx); err != nil {
			return nodes, err
		}
	}
	return nodes, nil
}

// closeAll closes nodes at once: one after the other, the last would look for a majority.
func closeAll(nodes []*host.Node) error {
	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() { errs[i] = n.Close() })
	}
	all.Wait()
	return errors.Join(errs...)
}
