package webui

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/library/build"
	"github.com/cerberus-host/cerberus/cmd/internal/library/documents"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/extract"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// draftSubject identifies the draft's job. There is one draft at a time.
	draftSubject = "draft"
	// draftLife bounds the reading or the publishing of a draft. Large ones take hours to encode.
	draftLife = 12 * time.Hour
	// draftMemory is added to the soft memory limit during either.
	draftMemory = 2 << 30
	// leftOutShown bounds the files that are named for one reason.
	leftOutShown = 100
)

// publisher is the part of a client that publishes libraries.
type publisher interface {
	Address() abi.Address
	Roles(ctx context.Context) (*cerberusv1.ListRolesResponse, error)
	PublishLibrary(
		ctx context.Context, file io.ReaderAt, size int64,
	) (*cerberusv1.LibraryRecord, error)
}

// draftPage makes libraries from documents that an author drops on the page.
type draftPage struct {
	cluster publisher
	limits  uploadLimits
	// temp is the directory for uploads; empty means that of the system.
	temp string
	// build holds the choice of the encoder.
	build build.Options

	// life ends when the server closes.
	life context.Context //nolint:containedctx // drafts outlive requests
	end  context.CancelFunc
	// disk holds a token while an upload is on the disk.
	disk chan struct{}
	// mu is held while the draft's job is replaced.
	mu sync.Mutex
}

func newDraftPage(cluster publisher) *draftPage {
	p := &draftPage{
		cluster: cluster, disk: make(chan struct{}, 1),
		limits: uploadLimits{uploadFilesMax, uploadBytesMax, extract.FileBytesMax},
	}
	p.life, p.end = context.WithCancel(context.Background())
	return p
}

// close cancels the work on a draft, and waits until its files are removed.
func (p *draftPage) close() {
	p.end()
	p.disk <- struct{}{}
	<-p.disk
}

// mayPublish reports whether the user is an author. If the cluster does not tell, it reports true
// and leaves the decision to the node.
func (p *draftPage) mayPublish(ctx context.Context) bool {
	roles, err := p.cluster.Roles(ctx)
	own := p.cluster.Address()
	return err != nil || slices.ContainsFunc(roles.GetAccounts(), func(a *cerberusv1.Account) bool {
		return slices.Equal(a.GetAddress(), own[:]) &&
			(slices.Contains(a.GetRoles(), cerberusv1.Role_ROLE_AUTHOR) ||
				slices.Contains(a.GetRoles(), cerberusv1.Role_ROLE_ADMIN))
	})
}

// draft is a library before it is published, as the data of a job.
type draft struct {
	Name    string
	Files   []draftFile
	LeftOut []leftOut
	// LeftOutCount counts the files and folders of LeftOut.
	LeftOutCount int
	passages     []library.Passage

	// Step is the key of a text about the running step, and Done and Total are its progress.
	Step        string
	Done, Total int64
	// Fault is the key of a text about the name or the choice of files.
	Fault string
	// Failure is the key of a text that says why the last step failed, and Detail the error.
	Failure, Detail string
	Published       bool
	// Offline reports that the sentence encoder could not be downloaded.
	Offline bool
}

// draftFile is a document that was read.
type draftFile struct {
	extract.File

	Chosen bool
}

// leftOut lists the files that were left out for one reason.
type leftOut struct {
	// Reason is the key of a text.
	Reason string
	Files  []string
	// More counts the files that are not named.
	More int
}

// Reading reports whether the documents are still being read.
func (d draft) Reading() bool { return d.Step == stepReading }

// The first and the last step of a draft.
const (
	stepReading   = "draft.reading"
	stepUploading = "draft.uploading"
)

// draftView is the part of the page that takes documents, or shows the draft.
type draftView struct {
	Job *jobView
	// Stranger is the user's address if it lacks the author role.
	Stranger   string
	Limits     uploadLimits
	Extensions string
	// TooLarge reports that the last upload exceeded Limits.
	TooLarge bool
}

// viewDraft returns the draft, or the place for documents if there is none.
func (s *Server) viewDraft() *draftView {
	out := &draftView{Limits: s.drafts.limits, Extensions: strings.Join(documents.Extensions(), ",")}
	if j := s.jobs.latest(draftSubject); j != nil {
		out.Job = new(j.shown())
	}
	return out
}

// openDraft is viewDraft for a page that is opened. A published draft is shown only once.
func (s *Server) openDraft(ctx context.Context) *draftView {
	s.drafts.mu.Lock()
	if j := s.jobs.latest(draftSubject); j != nil && j.wasSeen() && draftOf(j).Published {
		s.jobs.drop(draftSubject)
	}
	s.drafts.mu.Unlock()
	out := s.viewDraft()
	if out.Job == nil && !s.drafts.mayPublish(ctx) {
		out.Stranger = s.drafts.cluster.Address().String()
	}
	return out
}

func draftOf(j *job) draft {
	view, _ := j.view()
	d, _ := view.Data.(draft)
	return d
}

// discardDraft cancels the work on the draft and forgets it.
func (s *Server) discardDraft(*visit) (part, error) {
	s.jobs.drop(draftSubject)
	return part{template: "draft", data: s.viewDraft()}, nil
}

// postDocuments takes the documents of a new draft and begins to read them. No node learns of them.
func (s *Server) postDocuments(v *visit) (part, error) {
	form, err := v.MultipartReader()
	if err != nil {
		return part{}, fmt.Errorf("read the form: %w", err)
	}
	s.jobs.drop(draftSubject)
	select {
	case s.drafts.disk <- struct{}{}:
	case <-v.Context().Done():
		return part{}, v.Context().Err()
	}
	u, err := receiveDocuments(form, s.drafts.temp, s.drafts.limits)
	if err != nil {
		<-s.drafts.disk
		if !errors.Is(err, errUploadSize) && !errors.As(err, new(*http.MaxBytesError)) {
			return part{}, err
		}
		out := s.viewDraft()
		out.TooLarge = true
		return part{template: "draft", data: out, status: http.StatusUnprocessableEntity}, nil
	}
	d := draft{Name: u.libraryName(), Step: stepReading}
	s.drafts.mu.Lock()
	defer s.drafts.mu.Unlock()
	s.beginDraft(d, func(ctx context.Context, j *job) {
		err := errors.Join(d.read(ctx, u, j), u.remove())
		<-s.drafts.disk
		if err != nil {
			d.Failure, d.Detail = "draft.unread", err.Error()
		}
		j.show(d)
	})
	return part{template: "draft", data: s.viewDraft()}, nil
}

// beginDraft replaces the draft's job. The caller holds the page's mutex.
func (s *Server) beginDraft(d draft, run func(context.Context, *job)) {
	s.jobs.drop(draftSubject)
	ctx, stop := context.WithTimeout(s.drafts.life, draftLife)
	s.beginWith(ctx, stop, draftSubject, "draft-job", d, func(ctx context.Context, j *job) {
		defer debug.FreeOSMemory()
		defer s.memory.raise(draftMemory)()
		run(ctx, j)
	})
}

// report shows the progress of a step. It is safe for concurrent use.
func (d draft) report(j *job, step string, done, total int64) {
	d.Step, d.Done, d.Total = step, done, total
	j.show(d)
}

// read fills the draft with the documents of an upload.
func (d *draft) read(ctx context.Context, u *documentUpload, j *job) error {
	folder := u.folder()
	dir := filepath.Join(u.dir, folder)
	if err := os.MkdirAll(dir, 0o700); err != nil { // no file of it may have been stored
		return fmt.Errorf("read documents: %w", err)
	}
	found, err := documents.Read(ctx, []string{dir}, extract.Options{
		Progress: func(done, total int) { d.report(j, stepReading, int64(done), int64(total)) },
	})
	if err != nil {
		return err
	}
	d.passages = found.Passages
	for _, f := range found.Files {
		d.Files = append(d.Files, draftFile{f, true})
	}
	for _, f := range found.Unread {
		d.leaveOut(f.File, f.Code)
	}
	for _, f := range u.skipped {
		if f.Code == extract.CodeDependency {
			f.File += "/"
		}
		d.leaveOut(strings.TrimPrefix(f.File, folder+"/"), f.Code)
	}
	return nil
}

func (d *draft) leaveOut(name, code string) {
	reason := "unread." + code
	i := slices.IndexFunc(d.LeftOut, func(l leftOut) bool { return l.Reason == reason })
	if i < 0 {
		i, d.LeftOut = len(d.LeftOut), append(d.LeftOut, leftOut{Reason: reason})
	}
	d.LeftOutCount++
	if group := &d.LeftOut[i]; len(group.Files) < leftOutShown {
		group.Files = append(group.Files, name)
	} else {
		group.More++
	}
}
