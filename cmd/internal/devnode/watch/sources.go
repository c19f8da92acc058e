package watch

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/planning"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
)

// sources has the files of a directory by their relative paths, at one moment.
type sources map[string]fs.FileInfo

// scan lists the files below dir that a build could read, without those in skip. It leaves out
// whatever it cannot read, since the build then reports that, and so a missing directory is empty.
func scan(dir string, skip []fs.FileInfo) sources {
	found := make(sources)
	root := os.DirFS(dir)

	var visit func(folder string)
	visit = func(folder string) {
		entries, _ := fs.ReadDir(root, folder)
		for _, entry := range entries {
			name := path.Join(folder, entry.Name())
			if ignored(name) {
				continue
			}

			info, err := fs.Stat(root, name) // This follows a link to a file.
			same := func(other fs.FileInfo) bool { return os.SameFile(info, other) }
			switch {
			case err != nil || slices.ContainsFunc(skip, same):
			case entry.IsDir():
				visit(name)
			case info.Mode().IsRegular():
				found[name] = info
			}
		}
	}

	visit(".")
	return found
}

// ignored reports whether a path is hidden, an editor's own file, a log, or a compiler's output.
func ignored(name string) bool {
	base := path.Base(name)
	const vimProbe = "4913" // Vim creates this file to see whether it may write.
	if name == "target" || base == vimProbe || base == "nohup.out" {
		return true
	}
	if strings.ContainsAny(base[:1], ".#~") {
		return true
	}

	endings := []string{
		"~", ".swp", ".swo", ".swx", ".kate-swp", ".tmp", ".bak", ".orig", "___jb_tmp___",
		"___jb_old___", ".log", ".wasm",
	}
	return slices.ContainsFunc(endings, func(end string) bool { return strings.HasSuffix(base, end) })
}

// equal also compares the files' identities, because a renamed file keeps its time.
func (s sources) equal(other sources) bool {
	return maps.EqualFunc(s, other, func(a, b fs.FileInfo) bool {
		return a.Size() == b.Size() && a.ModTime().Equal(b.ModTime()) && a.Mode() == b.Mode() &&
			os.SameFile(a, b)
	})
}

// withoutGenerated returns the sources without those that a build keeps up to date.
func (s sources) withoutGenerated() sources {
	rest := maps.Clone(s)
	for _, name := range []string{
		"rules_gen.go", "rules_gen.h", "src/rules_gen.rs", "Cargo.lock", toolchain.ReportFile,
		planning.ChoicesFile,
	} {
		delete(rest, name)
	}
	return rest
}
