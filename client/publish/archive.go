package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// archiveDir has the files DIGEST.json, DIGEST.wasm and DIGEST.model for each published module.
const archiveDir = "seals/archive"

// An ArchivedVersion is a sealed Brain that a store has published. The store holds its module and
// its secret model until [Client.ForgetVersion], so that [Client.Prove] can certify its scores.
type ArchivedVersion struct {
	Module abi.Digest `json:"module"`
	// Seal is the name under which the version was first archived, at the time Archived.
	Seal     string    `json:"seal"`
	Archived time.Time `json:"archived"`
	// Version is empty, and ModuleBytes is 0, if only the model could be saved.
	Version     string `json:"version"`
	ModuleBytes int64  `json:"module_bytes"`
	ModelBytes  int64  `json:"model_bytes"`
}

// File returns the name of the module in the store. The model has the extension .model instead.
func (v ArchivedVersion) File() string { return archivePath(v.Module) + ".wasm" }

// archiveEntry is the content of DIGEST.json.
type archiveEntry struct {
	ArchivedVersion

	Format int `json:"format"`
	// Customers had their own quota when a seal last stopped offering the version.
	Customers []abi.Address `json:"customers,omitempty"`
}

func archivePath(module abi.Digest) string { return archiveDir + "/" + base.HexName(module) }

// readArchiveEntry returns an entry whose module is zero if the file does not exist.
func (c *Client) readArchiveEntry(file string) (*archiveEntry, error) {
	e := &archiveEntry{Format: authoredFormat}
	return e, c.readSealFile(file, e, &e.Format)
}

// ArchivedVersions returns the versions that the store holds, oldest first. It needs no node.
func (c *Client) ArchivedVersions() ([]ArchivedVersion, error) {
	files, err := c.conn.Store.List(archiveDir)
	if err != nil {
		return nil, err
	}

	var versions []ArchivedVersion
	for _, file := range files {
		if !strings.HasSuffix(file, ".json") {
			continue
		}

		e, err := c.readArchiveEntry(file)
		if err != nil {
			return nil, err
		}
		versions = append(versions, e.ArchivedVersion)
	}

	slices.SortStableFunc(versions, func(a, b ArchivedVersion) int {
		return a.Archived.Compare(b.Archived)
	})
	return versions, nil
}

// ForgetVersion deletes an archived module and its model. It refuses a version that a seal of this
// store still offers, since that seal needs the model for its renewals. It needs no node.
func (c *Client) ForgetVersion(module abi.Digest) error {
	path := archivePath(module)
	e, err := c.readArchiveEntry(path + ".json")
	if err != nil {
		return err
	}
	if e.Module != module {
		return fmt.Errorf("%w: this home has not archived %s; `cerberus seal show --archive` lists its "+
			"versions", client.ErrUsage, module)
	}

	offers, err := c.storedOffers(module)
	if err != nil {
		return err
	}
	if len(offers) > 0 {
		return fmt.Errorf("%w: a seal still offers %s: replace or remove it first; if that seal or its "+
			"cluster is gone, delete %s.secret in your --home", client.ErrUsage, module, offers[0].path)
	}

	// The entry goes last, so that an interrupted call leaves no model that is not listed.
	for _, extension := range []string{".model", ".wasm", ".json"} {
		if err := c.conn.Store.Remove(path + extension); err != nil {
			return err
		}
	}
	return nil
}

// storedOffers returns the store's seals, in any cluster, that have a module and its model.
func (c *Client) storedOffers(module abi.Digest) ([]*authored, error) {
	files, err := c.conn.Store.List("seals")
	if err != nil {
		return nil, err
	}

	var offers []*authored
	for _, file := range files {
		path, isSecret := strings.CutSuffix(file, ".secret")
		if !isSecret {
			continue
		}

		a := &authored{Format: authoredFormat, path: path}
		if err := c.readSealFile(path+".json", a, &a.Format); err != nil {
			return nil, err
		}
		if a.Published != nil && a.Published.Digest == module {
			offers = append(offers, a)
		}
	}
	return offers, nil
}

// isArchived reports whether the store archives the subject when it publishes it.
func (s *sealSubject) isArchived() bool { return s.Kind == seal.Brain && !s.NoArchive }

// archive saves the version that the draft publishes, and the one that it replaces.
func (d *sealDraft) archive(ctx context.Context, model []byte) error {
	c, name := d.client, d.record.Name
	if old := d.stored.Published; old != nil && old.Digest != d.next.Digest {
		if err := c.archiveRetired(ctx, name, d.stored); err != nil {
			return err
		}
	}

	if !d.next.isArchived() {
		return nil
	}
	_, err := c.archiveVersion(ctx, name, d.next.Digest, d.module, model)
	return err
}

// archiveRetired records the customers of a version that a seal is about to give up. If an earlier
// release has published the version, this is also the last chance to save its files.
func (c *Client) archiveRetired(ctx context.Context, name string, stored *authored) error {
	p := stored.Published
	if p == nil || !p.isArchived() {
		return nil
	}

	model, err := c.conn.Store.Read(stored.path + ".secret")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if !abi.SumDigest(model).Equal(p.Secret) {
		return nil // The store does not have that model, so it has nothing to lose.
	}

	e, err := c.archiveVersion(ctx, name, p.Digest, nil, model)
	if err != nil {
		return err
	}

	e.Customers = nil
	for account, quota := range p.Quotas.Accounts {
		if quota > 0 {
			e.Customers = append(e.Customers, account)
		}
	}
	slices.SortFunc(e.Customers, seal.CompareAddresses)
	return c.writeSealFile(archivePath(p.Digest)+".json", e)
}

// archiveVersion writes the files of a version that the archive lacks, and returns its entry. A nil
// module is fetched. If the cluster has lost it, the model is saved alone, since the module is
// public and the model cannot be made again.
func (c *Client) archiveVersion(
	ctx context.Context, name string, digest abi.Digest, module, model []byte,
) (*archiveEntry, error) {
	path := archivePath(digest)
	e, err := c.readArchiveEntry(path + ".json")
	if err != nil {
		return nil, err
	}
	files, err := c.conn.Store.List(archiveDir)
	if err != nil {
		return nil, err
	}

	hasModel := slices.Contains(files, path+".model")
	if e.ModuleBytes > 0 && hasModel && slices.Contains(files, path+".wasm") {
		return e, nil
	}

	if module == nil {
		module, _ = c.conn.Cached(ctx, digest, abi.ModuleBytesMax) // Each later record tries again.
	}
	if manifest, err := abi.ModuleManifest(module); err == nil {
		e.Version = manifest.Version
	}
	e.Module = digest
	e.Seal = cmp.Or(e.Seal, name)
	e.Archived = cmp.Or(e.Archived, c.conn.Now().UTC())
	e.ModuleBytes, e.ModelBytes = int64(len(module)), int64(len(model))

	// The entry comes first, so that an interrupted call leaves no model that is not listed.
	err = c.writeSealFile(path+".json", e)
	if err == nil && !hasModel {
		err = c.conn.Store.Write(path+".model", model)
	}
	if err == nil && module != nil {
		err = c.conn.Store.Write(path+".wasm", module)
	}
	if err != nil {
		return nil, fmt.Errorf("archive the model of %s: %w", name, err)
	}
	return e, nil
}
