package extract_test

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/library/extract"
)

// ownHome keeps the user's global rules for git out of a test, and returns the new home.
func ownHome(t *testing.T) string {
	t.Helper()
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("USERPROFILE", home)
	t.Setenv("XDG_CONFIG_HOME", home)
	t.Setenv("GIT_CONFIG_GLOBAL", filepath.Join(home, ".gitconfig"))
	return home
}

func readWith(t testing.TB, o extract.Options, from ...string) *extract.Found {
	t.Helper()
	found, err := extract.ReadWith(t.Context(), from, o)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func names(found *extract.Found) []string {
	var list []string
	for _, f := range found.Files {
		list = append(list, f.Name)
	}
	return list
}

func codes(found *extract.Found) map[string]string {
	m := map[string]string{}
	for _, u := range found.Unread {
		m[u.File] = u.Code
	}
	return m
}

func texts(found *extract.Found) string {
	var list []string
	for _, p := range found.Passages {
		list = append(list, p.Text)
	}
	return strings.Join(list, "\n")
}

func privateNotes(t *testing.T) string {
	t.Helper()
	ownHome(t)
	return folder(t, map[string]string{
		".gitignore": "private/\r\n", "private/notes.txt": "The alarm code is 0000.",
		"draft.md":                   "---\ntitle: Layoff plan\ndraft: true\n---\n\nThe shift will close.",
		"_drafts/next.md":            "Next week.",
		"node_modules/pad/README.md": "Pads strings.",
		"pay.md":                     "# Pay\n\nWages are paid on the 25th.\n\n%% a new supplier %%\n",
	})
}

func TestNamesOfDrafts(t *testing.T) {
	ownHome(t)
	kept := []string{"DRAFTING.md", "Draft beer.md", "drafting/a.md", "drafts.md"}
	files := map[string]string{}
	for _, name := range append([]string{
		"drafts/a.md", "a/Draft/a.md", "DRAFT - reorg.md", "DRAFT_2.txt", "Pay (Draft).md",
		"[draft] a.md",
	}, kept...) {
		files[name] = "The text of " + name
	}
	dir := folder(t, files)
	found := read(t, dir)
	if !slices.Equal(names(found), kept) || len(found.Unread) != len(files)-len(kept) {
		t.Errorf("%q, %+v", names(found), found.Unread)
	}
	for _, u := range found.Unread {
		if u.Code != extract.CodeDraft {
			t.Errorf("%+v", u)
		}
	}
	if all := readWith(t, extract.Options{All: true}, dir); len(all.Files) != len(files) {
		t.Errorf("with All: %q", names(all))
	}
}

func TestPrivateFilesAreLeftOutAndNamed(t *testing.T) {
	dir := privateNotes(t)
	found := read(t, dir)
	want := map[string]string{
		"private/": extract.CodeIgnored, "draft.md": extract.CodeDraft, "_drafts/": extract.CodeDraft,
		"node_modules/": extract.CodeDependency,
	}
	if texts(found) != "Wages are paid on the 25th." || !maps.Equal(codes(found), want) ||
		found.Files[0].PrivateComments != 1 {
		t.Errorf("%+v", found)
	}
	all := readWith(t, extract.Options{All: true}, dir)
	if len(all.Files) != 5 || len(all.Unread) > 0 || !strings.Contains(texts(all), "supplier") {
		t.Errorf("with All: %+v", all)
	}
	expanded, _ := filepath.Glob(filepath.Join(dir, "[^.]*"))
	if found := readWith(t, extract.Options{}, expanded...); !maps.Equal(codes(found), want) {
		t.Errorf("as a shell expands DIR/*: %+v", found)
	}
}

// TestExpandedPathsStayPrivate passes paths as a shell expands notes/*/*.md and notes/*.
func TestExpandedPathsStayPrivate(t *testing.T) {
	ownHome(t)
	dir := t.TempDir()
	for name, text := range map[string]string{
		"notes/.gitignore": "link", "notes/a/public.md": "public", "notes/_drafts/b.md": "secret 1",
		"notes/node_modules/c.md": "secret 2", "elsewhere/d.md": "secret 3",
	} {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	paths, _ := filepath.Glob(filepath.Join(dir, "notes", "*", "*.md"))
	link := filepath.Join(dir, "notes", "link")
	if err := os.Symlink(filepath.Join(dir, "elsewhere"), link); err != nil {
		t.Fatal(err)
	}
	found := readWith(t, extract.Options{}, append(paths, link)...)
	if texts(found) != "public" || len(found.Unread) != 3 {
		t.Errorf("%+v", found)
	}
}

func TestFormsOfADraft(t *testing.T) {
	for text, draft := range map[string]bool{
		"---\ndraft: true\n---\n": true, "\ufeff---  \r\nDraft: \"True\" # for now\r\n---\r\n": true,
		"+++\ndraft = true\n+++\n": true, "{\n  \"draft\": true,\n  \"a\": 1\n}\n": true,
		"\n---\npublish: false\n...\n": true, "---\npublished: no\n---\n": true,
		"---\n# note\nstatus: draft\n---\n": true, "---\nprivate: yes\n---\n": true,
		"---\ndraft: false\n---\n": false, "---\nship:\n  draft: true\n---\n": false,
		"---\npublished: 2020-01-01\n---\n": false, "draft: true\n\n": false,
	} {
		for _, name := range []string{"a.md", "a.mdx", "a.html", "a.txt"} {
			found := read(t, folder(t, map[string]string{name: text + "Text."}))
			if got := codes(found)[name] == extract.CodeDraft; got != draft {
				t.Errorf("%s, %q: %+v", name, text, found)
			}
		}
	}
}

func TestCommentsNeverReachPassages(t *testing.T) {
	for _, text := range []string{
		"<del>\n\nsecret\n\n</del>", "%% secret %%",
		"a %%secret%% b", "%%\nsecret\n\n# secret\n```\n%%", "%% secret\n\na secret",
		"<!-- secret\n\n```\nsecret\n```\n-->", "<!-- `a --> b", "- a\n    - b %% secret %%",
		"    %% secret %%", "{/* secret */}", "{% comment %}\nsecret\n{% endcomment %}",
		"{{/* secret */}}", "[//]: # (secret)", "| a | b |\n|-|-|\n| 1 %% secret %% | 2 |",
		"> ```\n> code\n> ```\n\n%% secret %%", "- ```\n  code\n  ```\n\n<!-- secret -->",
		"```a``` b\n\n<!-- secret -->", "# Heading %% secret %%\n\nb", "<p hidden>secret</p>",
	} {
		found := read(t, folder(t, map[string]string{"a.md": "Public.\n\n" + text}))
		if len(found.Passages) != 1 || strings.Contains(found.Passages[0].Whole(), "secret") {
			t.Errorf("%q: %q", text, found.Passages)
		}
	}
}

func TestIgnoredFilesAgreeWithGit(t *testing.T) {
	home := ownHome(t)
	files := map[string]string{
		".gitignore":          "*.tmp.md\n/docs/top.md\nbuild/\n!keep.tmp.md\ndocs/**/deep/*.md\n\\#*\n",
		"docs/.gitignore":     "\ufeff/here.md\r\nold/\r\n!old/back.md\r\nv[0-9].md  \r\nonly/*\r\n!only/a.md",
		"docs/sub/.gitignore": "!*.tmp.md\n# comment.md\ncafé.md\nwith space.md\n",
	}
	var all []string
	for name := range strings.SplitSeq("a.md,a.tmp.md,keep.tmp.md,top.md,here.md,v1.md,vx.md,#a.md,"+
		"build/a.md,old/back.md,only/a.md,only/b.md,deep/a.md,deep/er/a.md,local.md,global.md,"+
		"café.md,with space.md", ",") {
		all = append(all, name, "sub/"+name)
		files["docs/"+name], files["docs/sub/"+name] = "Text of "+name, "Text of sub "+name
	}
	dir := folder(t, files)
	git := func(args ...string) string {
		c := exec.CommandContext(t.Context(), "git", args...)
		c.Dir, c.Stdin = dir, strings.NewReader(strings.Join(all, "\x00"))
		out, err := c.Output()
		if err != nil {
			t.Skip("git does not work here:", err)
		}
		return string(out)
	}
	git("init")
	for _, f := range [][3]string{
		{dir, ".git/info/exclude", "local.md"}, {home, "git/ignore", "global.md"},
	} {
		name := filepath.Join(f[0], f[1])
		_ = os.MkdirAll(filepath.Dir(name), 0o700)
		if err := os.WriteFile(name, []byte(f[2]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	ignored := strings.Split(git("-C", "docs", "check-ignore", "--stdin", "-z"), "\x00")
	want := slices.DeleteFunc(slices.Clone(all), func(n string) bool {
		return slices.Contains(ignored, n)
	})
	slices.Sort(want)
	got := names(read(t, filepath.Join(dir, "docs")))
	if !slices.Equal(got, want) || len(ignored) < 15 {
		t.Errorf("read %q, git keeps %q", got, want)
	}
	if got := names(read(t, filepath.Join(dir, "docs", "build"))); len(got) != 1 {
		t.Errorf("an ignored directory that is named alone: %q", got)
	}
}

func TestUnreadableRulesCloseADirectory(t *testing.T) {
	dir := folder(t, map[string]string{
		"a.md": "Public.", "sub/b.md": "Secret.", "sub/.gitignore": strings.Repeat("b.md\n", 300_000),
	})
	if found := read(t, dir); texts(found) != "Public." || codes(found)["sub/"] == "" {
		t.Errorf("%+v", found)
	}
}

func TestExclude(t *testing.T) {
	ownHome(t)
	dir := folder(t, map[string]string{"n/a.md": "A.", "n/old/b.md": "B.", "n/old/c.txt": "C."})
	t.Chdir(dir)
	for pattern, want := range map[string]string{
		"old": "a.md", "old/": "a.md", "./old": "a.md", "n/old": "a.md", "./n/old/": "a.md",
		filepath.Join(dir, "n", "old"): "a.md", "*.md": "old/c.txt", "old/*.txt": "a.md old/b.md",
		"/b.md": "a.md old/b.md old/c.txt",
	} {
		found := readWith(t, extract.Options{All: true, Exclude: []string{pattern}}, "n")
		if got := strings.Join(names(found), " "); got != want ||
			(len(found.Unread) == 0) != slices.Contains(found.UnusedExcludes, pattern) {
			t.Errorf("%s: %+v", pattern, found)
		}
	}
	for _, o := range []extract.Options{
		{Exclude: []string{"!a"}}, {Exclude: []string{"[a"}}, {Encoding: "klingon"},
	} {
		if _, err := extract.ReadWith(t.Context(), []string{"n"}, o); err == nil || o.Validate() == nil {
			t.Errorf("%+v was accepted", o)
		}
	}
}
