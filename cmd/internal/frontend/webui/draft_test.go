package webui

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"mime/multipart"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/library/build"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/extract"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// fakeCluster keeps the libraries that are published.
type fakeCluster struct {
	fakeShelf

	stranger  bool
	records   []*cerberusv1.LibraryRecord
	published []*library.Header
	// uploading, if not nil, is closed by an upload, which then lasts until it is cancelled.
	uploading chan struct{}
}

func (*fakeCluster) Address() abi.Address { return abi.Address{1} }

func (f *fakeCluster) Libraries(context.Context) ([]*cerberusv1.LibraryRecord, error) {
	return f.records, nil
}

func (f *fakeCluster) Roles(context.Context) (*cerberusv1.ListRolesResponse, error) {
	own, role := f.Address(), cerberusv1.Role_ROLE_AUTHOR
	if f.stranger {
		role = cerberusv1.Role_ROLE_CLIENT
	}
	return &cerberusv1.ListRolesResponse{
		Accounts: []*cerberusv1.Account{{Address: own[:], Roles: []cerberusv1.Role{role}}},
	}, nil
}

func (f *fakeCluster) PublishLibrary(
	ctx context.Context, file io.ReaderAt, size int64,
) (*cerberusv1.LibraryRecord, error) {
	if f.uploading != nil {
		close(f.uploading)
		<-ctx.Done()
		return nil, ctx.Err()
	}
	c, err := library.OpenFile(file, size)
	if err != nil {
		return nil, err
	}
	f.published = append(f.published, c.Header)
	return new(cerberusv1.LibraryRecord), nil
}

// author is a visitor whose page has a temporary directory of its own.
type author struct {
	*visitor

	cluster *fakeCluster
	temp    string
}

func newAuthor(t *testing.T) *author {
	t.Helper()
	a := &author{newVisitor(t), new(fakeCluster), t.TempDir()}
	a.server.drafts.cluster, a.server.library.shelf = a.cluster, a.cluster
	a.server.drafts.build.Encoder, a.server.drafts.temp = build.Builtin, a.temp
	return a
}

// drop uploads files and returns the page after they were read. files are paths, each followed by
// its content.
func (a *author) drop(files ...string) string {
	a.tb.Helper()
	_, page := a.post("/library/documents", fileParts(files...)...)
	return a.last(page)
}

func fileParts(files ...string) (parts []formPart) {
	for i := 0; i < len(files); i += 2 {
		parts = append(parts, formPart{"file", files[i], files[i+1]})
	}
	return parts
}

// publish sends the form of the current draft. fields are names, each followed by its value.
func (a *author) publish(fields ...string) string {
	a.tb.Helper()
	parts := []formPart{{"draft", "", a.server.jobs.latest(draftSubject).id}}
	for i := 0; i < len(fields); i += 2 {
		parts = append(parts, formPart{fields[i], "", fields[i+1]})
	}
	_, page := a.post("/library/publish", parts...)
	return page
}

// stored returns the paths of everything below dir.
func stored(tb testing.TB, dir string) []string {
	tb.Helper()
	var paths []string
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, _ fs.DirEntry, err error) error {
		paths = append(paths, path)
		return err
	})
	if err != nil {
		tb.Fatal(err)
	}
	return paths[1:]
}

func (a *author) wantNoFiles() {
	a.tb.Helper()
	if left := stored(a.tb, a.temp); len(left) > 0 {
		a.tb.Errorf("temporary files are left: %q", left)
	}
}

func TestDraftIsReviewedBeforeItIsPublished(t *testing.T) {
	a := newAuthor(t)
	page := a.drop(
		"notes/hotels.md", "# Hotels\n\nA night in Norway may cost 190 euros.",
		"notes/salaries.md", "# Salaries\n\nAnn earns more than Bob.",
		"notes/<img src=x>.md", "# Bicycles\n\nThe limit is 800 euros.",
		"notes/plan.md", "---\ndraft: true\n---\n# Plan\n\nWe will move.",
		"notes/.gitignore", "private.md\n", "notes/private.md", "# Private\n\nA secret.",
	)
	wantText(t, page, "Documents found (3)", "<img src=x>.md hotels.md salaries.md", "Left out (2)",
		"plan.md Marked as a draft", "private.md Listed in a .gitignore")
	if strings.Count(page, "can read all of") != 1 || !strings.Contains(page, `value="notes"`) ||
		strings.Contains(page, "<img") || len(a.cluster.published) > 0 {
		t.Errorf("the review: %s", page)
	}
	a.wantNoFiles()

	wantText(t, a.publish("name", "notes"), "Tick at least one")
	wantText(t, a.publish("name", "社内規程", "file-1", "on"), "letters a to z")
	wantText(t, a.last(a.publish("name", "notes", "file-1", "on")), "“notes” is published")
	a.publish("name", "again", "file-1", "on")
	if p := a.cluster.published; len(p) != 1 || p[0].Name != "notes" || p[0].Passages != 1 {
		t.Errorf("got %+v, want one library with the one file that was ticked", p)
	}
	_, page = a.call("GET /view/library?new", nil)
	wantText(t, page, "Drop documents")
}

func TestOnlyTheDraftThatWasShownIsPublished(t *testing.T) {
	a := newAuthor(t)
	a.drop("public.md", "For everybody.")
	shown := a.server.jobs.latest(draftSubject).id
	a.drop("secret.md", "For nobody.")
	page := a.last(a.publish("draft", shown, "name", "public", "file-0", "on"))
	wantText(t, page, "secret.md", "!is published")
}

func TestLibraryIsReplacedOnlyOnRequest(t *testing.T) {
	a := newAuthor(t)
	own := a.cluster.Address()
	a.cluster.records = []*cerberusv1.LibraryRecord{
		{Name: "mine", Serial: 4, Author: own[:]}, {Name: "theirs", Serial: 1},
	}
	a.drop("a.md", "A text.")
	wantText(t, a.publish("name", "theirs", "file-0", "on", "replace", "theirs"), "another author")
	wantText(t, a.publish("name", "mine", "file-0", "on"), "Replace all of “mine”")
	a.last(a.publish("name", "mine", "file-0", "on", "replace", "mine"))
	if p := a.cluster.published; len(p) != 1 || p[0].Serial != 5 {
		t.Errorf("got %+v, want one library with the serial 5", p)
	}
}

func TestOfflineBuildIsAnnounced(t *testing.T) {
	t.Setenv("HF_HUB_OFFLINE", "1")
	a := newAuthor(t)
	a.server.drafts.build = build.Options{Home: t.TempDir()}
	own := a.cluster.Address()
	a.cluster.records = []*cerberusv1.LibraryRecord{{Name: "mine", Serial: 1, Author: own[:]}}
	a.drop("a.md", "A text.")
	form := []string{"name", "mine", "file-0", "on", "replace", "mine"}
	wantText(t, a.last(a.publish(form...)), "Nothing was published", "Replace all")
	if len(a.cluster.published) > 0 {
		t.Error("a library was replaced by a weaker one without a warning")
	}
	wantText(t, a.last(a.publish(form...)), "is published", "built-in embedding")
}

func TestPublishingCanBeCancelled(t *testing.T) {
	a := newAuthor(t)
	a.cluster.uploading = make(chan struct{})
	a.drop("a.md", "A text.")
	page := a.publish("name", "notes", "file-0", "on")
	<-a.cluster.uploading
	a.call("DELETE "+jobPath.FindStringSubmatch(page)[1], nil)
	wantText(t, a.last(page), "Publishing did not finish", "Documents found (1)")
	_, page = a.call("POST /library/discard", nil)
	wantText(t, page, "Drop documents", "!a.md")
}

func TestStrangerIsToldBeforeUploading(t *testing.T) {
	a := newAuthor(t)
	a.cluster.stranger = true
	_, page := a.call("GET /view/library", nil)
	wantText(t, page, "cerberus role grant "+a.cluster.Address().String()+" author", "!Drop")
}

func TestUploadIsBounded(t *testing.T) {
	a := newAuthor(t)
	a.server.drafts.limits = uploadLimits{Files: 3, Bytes: 25, FileBytes: 10}
	wantText(t, a.drop("a.md", "Ten bytes.", "b.md", "Eleven byte"), "found (1)", "published. a.md",
		"b.md Too large")
	for name, parts := range map[string][]formPart{
		"files": fileParts("a.md", "a", "b.md", "b", "c.md", "c", "d.md", "d"),
		"bytes": fileParts("a.md", "Ten bytes.", "b.md", "Ten bytes!", "c.md", "Ten bytes?"),
	} {
		status, page := a.post("/library/documents", parts...)
		if status != http.StatusUnprocessableEntity || a.server.jobs.latest(draftSubject) != nil {
			t.Errorf("too many %s: got %d, %s", name, status, plainText(page))
		}
		a.wantNoFiles()
	}
}

func TestBrokenUploadLeavesNoFiles(t *testing.T) {
	a := newAuthor(t)
	r := a.formRequest("/library/documents", fileParts("a.md", "A text.", "b.md", "More text.")...)
	r.Body = io.NopCloser(io.LimitReader(r.Body, r.ContentLength-70))
	a.send(r)
	if a.server.jobs.latest(draftSubject) != nil {
		t.Error("a part of the upload became a draft")
	}
	a.wantNoFiles()
}

// signalling closes a channel when it is first read, and reads nothing.
type signalling chan struct{}

func (s signalling) Read([]byte) (int, error) {
	close(s)
	return 0, io.EOF
}

func TestCloseWaitsUntilUploadIsRemoved(t *testing.T) {
	a := newAuthor(t)
	r := a.formRequest("/library/documents", fileParts("a.md", strings.Repeat("A text. ", 2000))...)
	begun, done := make(signalling), make(chan struct{})
	rest, w := io.Pipe()
	r.Body = io.NopCloser(io.MultiReader(io.LimitReader(r.Body, 9000), begun, rest))
	go func() {
		defer close(done)
		a.send(r)
	}()
	<-begun
	context.AfterFunc(a.server.drafts.life, func() { _ = w.Close() })
	if err := a.server.Close(); err != nil {
		t.Error(err)
	}
	a.wantNoFiles()
	<-done
}

// receive stores an upload below temp.
func receive(t *testing.T, temp string, parts ...formPart) *documentUpload {
	t.Helper()
	form, err := (&visitor{tb: t}).formRequest("/", parts...).MultipartReader()
	if err != nil {
		t.Fatal(err)
	}
	u, err := receiveDocuments(form, temp, uploadLimits{Files: 100, Bytes: 1000, FileBytes: 100})
	if err != nil {
		t.Fatal(err)
	}
	return u
}

func TestUploadedNamesAreHostile(t *testing.T) {
	temp := t.TempDir()
	invalid := []string{
		"../out.md", "a/../../out.md", filepath.Join(temp, "out.md"), `..\out.md`, ".", "a//b.md",
		"a/./b.md", "nul\x00.md", "line\n.md", "\x1b[31m.md", "\xff.md", strings.Repeat("n", 256),
		strings.Repeat("d/", pathDepthMax) + "x.md",
		strings.Repeat(strings.Repeat("d", 200)+"/", 6) + "x",
		"docs/.git", "docs/a.md", "docs/a.md/below.md", "docs",
	}
	parts := fileParts("docs/a.md", "first")
	for _, name := range invalid {
		parts = append(parts, formPart{"file", name, "hostile"})
	}
	u := receive(t, temp, parts...)
	dir := filepath.Base(u.dir)
	if got, want := stored(t, temp), []string{dir, dir + "/docs", dir + "/docs/a.md"}; !slices.Equal(
		got, want) || len(u.skipped) != len(invalid) {
		t.Errorf("stored %q and skipped %d, want %q and %d", got, len(u.skipped), want, len(invalid))
	}
	if text, err := os.ReadFile(filepath.Join(u.dir, "docs", "a.md")); string(text) != "first" {
		t.Errorf("the first file has %q, %v", text, err)
	}
	for _, path := range stored(t, temp) {
		info, err := os.Stat(filepath.Join(temp, path))
		if err != nil {
			t.Fatal(err)
		}
		if runtime.GOOS != "windows" && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has the mode %v", path, info.Mode())
		}
	}
}

func TestEveryReasonToLeaveOutHasWords(t *testing.T) {
	var d draft
	for _, code := range append(extract.Codes(), codeName) {
		d.leaveOut("file", code)
	}
	v := newVisitor(t)
	for _, v.lang = range languages {
		wantText(t, v.rendered("draft-job", jobView{Over: true, Data: d}), "!--")
	}
}

func FuzzReceiveDocuments(f *testing.F) {
	for _, name := range []string{"a.md", "a%2Fb.md", "..%2Fa", "%", "%2Fa", "a%00"} {
		f.Add([]byte("--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"" + name +
			"\"\r\n\r\ntext\r\n--b--\r\n"))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		temp := t.TempDir()
		u, err := receiveDocuments(multipart.NewReader(bytes.NewReader(body), "b"), temp,
			uploadLimits{Files: 10, Bytes: 100, FileBytes: 50})
		if err == nil {
			err = u.remove()
		}
		if left := stored(t, temp); len(left) > 0 {
			t.Errorf("left %q after %v", left, err)
		}
	})
}
