package webui

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/library/build"
	"github.com/cerberus-host/cerberus/library"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// The faults of a draft's form.
const (
	faultNoFiles = "draft.no-files"
	faultName    = "draft.invalid-name"
	faultTaken   = "draft.taken"
	faultExists  = "draft.exists"
)

// Replaces reports whether the user has to confirm that the draft replaces a library.
func (d draft) Replaces() bool { return d.Fault == faultExists }

// NoFiles reports whether the fault concerns the choice of files and not the name.
func (d draft) NoFiles() bool { return d.Fault == faultNoFiles }

// publishDraft publishes the files that the user ticked. The form names the job that it showed, so
// that a second tab or a second click cannot publish documents that the user has not reviewed.
func (s *Server) publishDraft(v *visit) (part, error) {
	values, err := readValues(v.Request)
	if err != nil {
		return part{}, err
	}
	libraries, err := s.library.shelf.Libraries(v.Context())
	if err != nil {
		return part{}, err
	}
	s.drafts.mu.Lock()
	defer s.drafts.mu.Unlock()
	j := s.jobs.latest(draftSubject)
	if j == nil || j.id != values["draft"] || !j.ended() || draftOf(j).Published {
		return part{template: "draft", data: s.viewDraft()}, nil
	}
	d := draftOf(j)
	d.Name, d.Failure, d.Files = strings.TrimSpace(values["name"]), "", slices.Clone(d.Files)
	for i := range d.Files {
		d.Files[i].Chosen = values["file-"+strconv.Itoa(i)] != ""
	}
	options := s.drafts.build
	options.Name = d.Name
	options.Serial, d.Fault = d.check(libraries, s.drafts.cluster.Address(), values["replace"])
	if d.Fault != "" {
		j.show(d)
		return part{template: "draft", data: s.viewDraft(), status: http.StatusUnprocessableEntity}, nil
	}
	d.Step = "draft.building"
	s.beginDraft(d, func(ctx context.Context, j *job) { j.show(s.publish(ctx, j, d, options)) })
	return part{template: "draft", data: s.viewDraft()}, nil
}

// check returns the serial number of the new library, or a fault. replace is the name of the
// library that the user agreed to replace.
func (d draft) check(
	libraries []*cerberusv1.LibraryRecord, author abi.Address, replace string,
) (serial uint64, fault string) {
	i := slices.IndexFunc(libraries, func(l *cerberusv1.LibraryRecord) bool {
		return l.GetName() == d.Name
	})
	switch {
	case !slices.ContainsFunc(d.Files, func(f draftFile) bool { return f.Chosen }):
		return 0, faultNoFiles
	case !abi.ValidName(d.Name):
		return 0, faultName
	case i < 0:
		return 1, ""
	case !slices.Equal(libraries[i].GetAuthor(), author[:]):
		return 0, faultTaken
	case replace != d.Name:
		return 0, faultExists
	}
	return libraries[i].GetSerial() + 1, ""
}

// chosen returns the passages of the files that are ticked.
func (d draft) chosen() []library.Passage {
	ticked := make(map[string]bool)
	for _, f := range d.Files {
		// Two files can have the same printable name. Then both have to be ticked.
		others, seen := ticked[f.Name]
		ticked[f.Name] = f.Chosen && (others || !seen)
	}
	return slices.DeleteFunc(slices.Clone(d.passages), func(p library.Passage) bool {
		return !ticked[p.Source]
	})
}

// publish builds and uploads a library, and returns the draft's final state. After a failure the
// draft can be published again.
func (s *Server) publish(ctx context.Context, j *job, d draft, options build.Options) draft {
	before := d
	options.Progress = func(done, total int, what string) {
		before.report(j, buildStep(what), int64(done), int64(total))
	}
	var file bytes.Buffer
	built, err := build.Build(ctx, d.chosen(), options)
	if err == nil {
		_, err = built.WriteTo(&file)
	}
	if err = errors.Join(err, ctx.Err()); err != nil {
		d.Failure, d.Detail = "draft.unbuilt", fmt.Sprint("build library: ", err)
		if errors.Is(ctx.Err(), context.Canceled) {
			d.Failure, d.Detail = "draft.cancelled", ""
		}
		return d
	}
	if built.Offline != nil && options.Serial > 1 && !d.Offline {
		// The library that is replaced may have an encoder, so the user has to confirm again.
		d.Offline, d.Fault, d.Failure, d.Detail = true, faultExists, "draft.weaker", ""
		return d
	}
	before.report(j, stepUploading, 0, 0)
	ctx = client.WithEvents(ctx, func(e client.Event) {
		before.report(j, stepUploading, e.Done, e.Total)
	})
	_, err = s.drafts.cluster.PublishLibrary(ctx, bytes.NewReader(file.Bytes()), int64(file.Len()))
	switch p, _ := errors.AsType[client.Problem](err); {
	case err == nil:
		return draft{Name: d.Name, Step: stepUploading, Published: true, Offline: built.Offline != nil}
	case p.Values["reason"] == "name_taken":
		d.Fault = faultTaken
	default:
		d.Failure, d.Detail = "draft.interrupted", err.Error()
	}
	return d
}

// buildStep returns the key of a text for a step of [build.Build].
func buildStep(what string) string {
	switch {
	case strings.HasPrefix(what, "download"):
		return "draft.downloading"
	case strings.HasPrefix(what, "encode"), strings.HasPrefix(what, "embed"):
		return "draft.encoding"
	default:
		return "draft.building"
	}
}
