package extract

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"github.com/git-pkgs/gitignore"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// rulesBytesMax bounds a .gitignore file.
const rulesBytesMax = 1 << 20

// exclude is one pattern of [Options.Exclude].
type exclude struct {
	pattern string
	matcher *gitignore.Matcher
	used    bool
}

func parseExcludes(patterns []string) ([]*exclude, error) {
	var list []*exclude
	for _, pattern := range patterns {
		rule := filepath.ToSlash(pattern)
		if rest, ok := strings.CutPrefix(rule, "./"); ok {
			rule = "/" + rest
		} else if strings.HasPrefix(rule, "#") {
			rule = `\` + rule
		}
		m := gitignore.New("")
		m.AddPatterns([]byte(fold(rule)), "")
		if len(m.Errors()) > 0 || strings.HasPrefix(rule, "!") {
			return nil, fmt.Errorf(`invalid pattern %q to exclude: write it as a line of .gitignore, `+
				`without "!"`, pattern)
		}
		list = append(list, &exclude{pattern: pattern, matcher: m})
	}
	return list, nil
}

// filter decides which files below one directory stay out of a library.
type filter struct {
	all      bool
	excludes []*exclude
	// typed is the directory as the caller named it, and dir its absolute path without links.
	typed, dir string
	// rules match paths from the root of the repository. The directory is at base.
	rules *gitignore.Matcher
	base  string
	// global holds the user's global rules, which keep their case. It is nil outside a repository.
	global *gitignore.Matcher
}

// open loads the rules for a directory, including those above it in its repository. If only is
// set and git ignores the directory itself, such as a generated site, the outer rules are dropped.
func (f *filter) open(folder string, only bool) error {
	abs, err := filepath.Abs(folder)
	if err == nil {
		f.dir, err = filepath.EvalSymlinks(abs)
	}
	if err != nil {
		return fmt.Errorf("resolve the document directory: %w", err)
	}
	f.typed, f.rules, f.base, f.global = folder, gitignore.New(""), ".", nil
	if f.all {
		return nil
	}
	top := nearestWith(f.dir, ".git")
	if top == "" && !only { // a shell may have expanded "notes/*"
		top = nearestWith(filepath.Dir(f.dir), ".gitignore")
	}
	if top != "" {
		// New reads the user's global rules, and those in the directory that it is given. The
		// latter are left to load, which bounds them.
		f.rules = gitignore.New(filepath.Join(top, ".git"))
		f.global = gitignore.New(filepath.Join(top, ".git"))
		for part := range strings.SplitSeq(filepath.ToSlash(f.dir[len(top):]), "/") {
			if part == "" {
				continue
			}
			if err := f.load(filepath.Join(top, f.base), f.base); err != nil {
				return fmt.Errorf("%s: %w", filepath.Join(top, f.base), err)
			}
			f.base = path.Join(f.base, part)
		}
		if only && f.ignored(".", true) {
			f.rules, f.base, f.global = gitignore.New(""), ".", nil
		}
	}
	if err := f.enter("."); err != nil {
		return fmt.Errorf("%s: %w", folder, err)
	}
	return nil
}

// enter loads the rules of a subdirectory. If it fails, the directory must not be read.
func (f *filter) enter(name string) error {
	if f.all {
		return nil
	}
	return f.load(filepath.Join(f.dir, name), path.Join(f.base, name))
}

func (f *filter) load(dir, scope string) error {
	if scope == "." {
		scope = ""
	}
	for _, file := range []string{
		filepath.Join(gitDir(dir), "info", "exclude"), filepath.Join(dir, ".gitignore"),
	} {
		text, err := readSmall(file)
		if err != nil {
			return fmt.Errorf("its rules for git cannot be read: %s: %s", filepath.Base(file), cause(err))
		}
		f.rules.AddPatterns([]byte(fold(text)), fold(scope))
	}
	return nil
}

// check returns the reason for skipping a file or directory, or nil.
func (f *filter) check(name string, isDir bool) error {
	base := filepath.Base(filepath.Join(f.dir, name))
	switch {
	case f.excluded(name, isDir):
		return skip(CodeExcluded, "it is excluded")
	case f.all:
		return nil
	case f.ignored(name, isDir):
		return skip(CodeIgnored, "git ignores it")
	}
	return checkName(base, isDir)
}

// checkName returns the reason for skipping a file or directory because of its name, or nil.
func checkName(name string, isDir bool) error {
	switch {
	case isDir && name == "node_modules":
		return skip(CodeDependency, "it holds installed packages")
	case isDraftName(name, isDir):
		return errDraft
	}
	return nil
}

// checkTyped is [filter.check] for the route to a path that a shell may have expanded: the
// directories that it names, and the path itself if it is a link to a directory.
func (f *filter) checkTyped(typed string, isDir bool) error {
	if f.all {
		return nil
	}
	typed = filepath.Clean(typed)
	for dir := range strings.SplitSeq(filepath.ToSlash(filepath.Dir(typed)), "/") {
		if err := checkName(dir, true); err != nil {
			return err
		}
	}
	if link, _ := os.Lstat(typed); !isDir || link == nil || link.Mode()&os.ModeSymlink == 0 {
		return nil
	}
	outer := &filter{excludes: f.excludes}
	if err := outer.open(filepath.Dir(typed), false); err != nil {
		return err
	}
	return outer.check(filepath.Base(typed), true)
}

// draftFile matches a name that begins with the word DRAFT, or has "(draft)" or "[draft]".
var draftFile = lazyregexp.New(`^DRAFT(?:\PL|$)|(?i:\(draft\)|\[draft\])`)

// isDraftName reports whether its name marks a file or directory as a draft.
func isDraftName(name string, isDir bool) bool {
	return draftFile.MatchString(name) ||
		isDir && slices.Contains([]string{"draft", "drafts", "_drafts"}, strings.ToLower(name))
}

func (f *filter) ignored(name string, isDir bool) bool {
	name = path.Join(f.base, name)
	return name != "." && (f.rules.MatchPath(fold(name), isDir) ||
		f.global != nil && fold(name) != name && f.global.MatchPath(name, isDir))
}

func (f *filter) excluded(name string, isDir bool) bool {
	matched := false
	for _, e := range f.excludes {
		names := []string{name}
		// A shell completes a pattern with the directory's path. A pattern without a slash must
		// not match the directories above, so it is only compared with the last element.
		if strings.Contains(strings.TrimRight(filepath.ToSlash(e.pattern), "/"), "/") {
			names = append(names, filepath.Join(f.typed, name), filepath.Join(f.dir, name))
		} else if name == "." {
			names = []string{filepath.Base(f.dir)}
		}
		for _, n := range names {
			n = strings.TrimPrefix(filepath.ToSlash(n), "/")
			if n != "." && e.matcher.MatchPath(fold(n), isDir) {
				e.used, matched = true, true
			}
		}
	}
	return matched
}

// fold normalises a path or pattern. Git ignores case on macOS and Windows.
func fold(text string) string {
	if runtime.GOOS == "darwin" || runtime.GOOS == "windows" {
		text = strings.ToLower(text)
	}
	return ingest.Normal(text)
}

// nearestWith returns dir or its nearest ancestor that has an entry of that name, or "".
func nearestWith(dir, entry string) string {
	for {
		if _, err := os.Lstat(filepath.Join(dir, entry)); err == nil {
			return dir
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return ""
		}
		dir = parent
	}
}

// gitDir returns the directory with a work tree's settings. In submodules and linked work trees,
// .git is a file that points to it.
func gitDir(top string) string {
	follow := func(from, file, prefix string) string {
		text, _ := readSmall(file)
		target := strings.TrimSpace(strings.TrimPrefix(text, prefix))
		if target == "" || filepath.IsAbs(target) {
			return target
		}
		return filepath.Join(from, target)
	}
	dir := follow(top, filepath.Join(top, ".git"), "gitdir:")
	if dir == "" {
		return filepath.Join(top, ".git")
	}
	if common := follow(dir, filepath.Join(dir, "commondir"), ""); common != "" {
		return common
	}
	return dir
}

// readSmall returns the text of a file of git's, or "" if there is no such regular file.
func readSmall(file string) (string, error) {
	info, err := os.Stat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		return "", nil
	case err != nil:
		return "", err
	case !info.Mode().IsRegular(), info.Size() == 0:
		return "", nil
	case info.Size() > rulesBytesMax:
		return "", fmt.Errorf("it is larger than %d MiB", rulesBytesMax>>20)
	}
	raw, err := os.ReadFile(file)
	if text, invalid := ingest.Text(raw); invalid == nil {
		return text, err // PowerShell writes UTF-16
	}
	return string(raw), err
}
