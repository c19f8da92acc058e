package hub

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"slices"
	"strings"
)

const (
	// pagesMax bounds the pages of a listing. The hub puts 1,000 files on each.
	pagesMax = 32
	// licenceBytesMax bounds the name of a licence.
	licenceBytesMax = 100
)

// resolve asks the hub for the commit of a revision, and chooses the files to download.
func (f *fetch) resolve(ctx context.Context, revision string) (record, error) {
	var info struct {
		Commit string   `json:"sha"`
		Tags   []string `json:"tags"`
		Card   struct {
			Licence any `json:"license"` // a string or a list
			Name    any `json:"license_name"`
		} `json:"cardData"`
	}
	address := f.client.address("api/models", f.repository, "revision", url.PathEscape(revision))
	if _, err := f.client.getJSON(ctx, address, &info); err != nil {
		return record{}, err
	}
	if !isHex(info.Commit, commitDigits) || isHex(revision, commitDigits) && info.Commit != revision {
		return record{}, invalid("it names the commit %.80q", info.Commit)
	}
	r := record{Version: recordVersion, Commit: info.Commit}
	r.Licence = licence(info.Card.Licence, info.Card.Name, info.Tags)
	listing, err := f.list(ctx, r.Commit)
	if err != nil {
		return record{}, err
	}
	weights, err := f.weights(ctx, r.Commit, listing)
	if err != nil {
		return record{}, err
	}
	if _, ok := listing[configFile]; !ok {
		return record{}, fmt.Errorf("%s was %w in the model; choose one in the format of transformers",
			configFile, ErrNotFound)
	}
	for _, path := range append(smallFiles(), weights...) {
		if file, ok := listing[path]; ok {
			if err := file.check(); err != nil {
				return record{}, err
			}
			r.Files = append(r.Files, file)
		}
	}
	return r, nil
}

// list returns the wanted files of a commit by their paths.
func (f *fetch) list(ctx context.Context, commit string) (map[string]file, error) {
	listing := map[string]file{}
	address := f.client.address("api/models", f.repository, "tree", commit) + "?recursive=true"
	for range pagesMax {
		var page []struct {
			Type string `json:"type"`
			Path string `json:"path"`
			Size int64  `json:"size"`
			Hash string `json:"oid"`
			LFS  *struct {
				Hash string `json:"oid"`
			} `json:"lfs"`
		}
		var err error
		if address, err = f.client.getJSON(ctx, address, &page); err != nil {
			return nil, err
		}
		for _, entry := range page {
			if entry.LFS != nil {
				entry.Hash = entry.LFS.Hash
			}
			if entry.Type != "file" || !isWanted(entry.Path) {
				continue
			}
			if strings.HasPrefix(entry.Hash, "*") { // The hub masks the hashes of a gated model.
				return nil, errGated
			}
			listing[entry.Path] = file{Path: entry.Path, Size: entry.Size, Hash: entry.Hash}
		}
		if address == "" {
			return listing, nil
		}
	}
	return nil, invalid("its list of files has more than %d pages", pagesMax)
}

// weights returns the paths of the weights. If they are sharded, it downloads their index, and
// returns its path too.
func (f *fetch) weights(
	ctx context.Context, commit string, listing map[string]file,
) ([]string, error) {
	if _, ok := listing[weightsFile]; ok {
		return []string{weightsFile}, nil
	}
	index, ok := listing[indexFile]
	if !ok {
		return nil, fmt.Errorf("%w (%s or %s), and GGUF and pickle files are not read; choose a "+
			"repository or revision that has them, or convert the model with save_pretrained and "+
			"import that directory",
			ErrNoWeights, weightsFile, indexFile)
	}
	if err := index.check(); err != nil {
		return nil, err
	}
	path := f.cache.path(commit, indexFile)
	if index.verify(ctx, path) != nil {
		if err := f.download(ctx, commit, index, func(int64) {}); err != nil {
			return nil, err
		}
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var content struct {
		Shards map[string]string `json:"weight_map"`
	}
	err = json.Unmarshal(data, &content)
	shards := slices.Compact(slices.Sorted(maps.Values(content.Shards)))
	if err != nil || len(shards) == 0 || len(shards) > shardsMax {
		return nil, fmt.Errorf("%w: %s does not list 1 to %d shards; choose another revision",
			ErrNoWeights, indexFile, shardsMax)
	}
	for _, shard := range shards {
		if _, ok := listing[shard]; !ok || !isWeights(shard) {
			return nil, fmt.Errorf("%w: %s names %.100q, which is not one of its safetensors files; "+
				"choose another revision", ErrNoWeights, indexFile, shard)
		}
	}
	return append([]string{indexFile}, shards...), nil
}

// licence returns the licence that a model's card or else its tags state.
func licence(stated, custom any, tags []string) string {
	if name, ok := custom.(string); ok && stated == "other" {
		return cleanLicence(name)
	}
	if name, ok := stated.(string); ok {
		return cleanLicence(name)
	}
	var names []string
	for _, tag := range tags {
		if name, ok := strings.CutPrefix(tag, "license:"); ok {
			names = append(names, name)
		}
	}
	return cleanLicence(strings.Join(names, ", "))
}

// cleanLicence makes the name of a licence safe to print on a terminal.
func cleanLicence(name string) string {
	name = strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, name)
	return name[:min(len(name), licenceBytesMax)]
}
