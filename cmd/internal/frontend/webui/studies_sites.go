package webui

import (
	"context"
	"html/template"
	"net/http"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/internal/study/report"
)

// studyReader is the user as an owner or a site. [party.Session] implements it.
type studyReader interface {
	ListOfSites(ctx context.Context, limit int) ([]*party.Study, error)
	Result(ctx context.Context, ref string) ([]byte, error)
}

// siteStudy is a study of sites in a list.
type siteStudy struct {
	Ref, Name, Purpose string
	Owner, User        abi.Address
	Ends               time.Time
	// State is "complete", "ended", or the step that the Waiting sites have yet to take.
	State, Status string
	Waiting       []abi.Address
	Readable      bool
}

// siteStudies returns the newest studies of sites that the cluster shows the user.
func (s *Server) siteStudies(ctx context.Context, limit int) (rows []siteStudy, err error) {
	if s.studies.home == "" {
		return nil, nil
	}
	reader, err := s.studies.reader()
	if err != nil {
		return nil, err
	}
	list, err := reader.ListOfSites(ctx, limit)
	now, user := s.guard.now(), s.client.Address()
	for _, st := range list {
		row := siteStudy{
			Ref: st.Ref(), Name: st.File.Name, Purpose: st.File.Purpose, Ends: st.File.Ends,
			Owner: st.Opening.Owner, User: user, State: st.State(now), Status: st.Status(now, nil),
			Readable: st.Complete() && st.IsReader(user),
		}
		if row.State == "running" {
			row.State, row.Waiting = st.Step()
		}
		rows = append(rows, row)
	}
	return rows, err
}

func (s *Server) studyReport(ctx context.Context, ref string) (*report.Report, error) {
	if s.studies.home == "" {
		return nil, errNoHome
	}
	if s.isMember(ctx) {
		person, err := s.studies.person()
		if err == nil {
			err = person.CheckReader(ctx, ref)
		}
		if err != nil {
			return nil, err
		}
	}
	reader, err := s.studies.reader()
	if err != nil {
		return nil, err
	}
	file, err := reader.Result(ctx, ref)
	if err != nil {
		return nil, err
	}
	r, _, err := party.Report(ref, file)
	return r, err
}

func (s *Server) showReport(v *visit, ref string) (part, error) {
	r, err := s.studyReport(v.Context(), ref)
	if err != nil {
		return s.studyTrouble(v.lang, err)
	}
	body, err := r.Body()
	return part{template: "study-report", data: struct {
		Ref, Name string
		Body      template.HTML
	}{r.ID, r.Study.Name, body}}, err
}

func (s *Server) saveReport(w http.ResponseWriter, r *http.Request) {
	var page []byte
	result, err := s.studyReport(r.Context(), r.PathValue("ref"))
	if err == nil {
		page, err = result.HTML()
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	if err != nil {
		// The browser shows this response as HTML, and the error can quote a party's text.
		page, _ = s.render(language(r), "study-trouble", s.explainStudy(language(r), err))
		w.WriteHeader(http.StatusNotFound)
	}
	_, _ = w.Write(page) //nolint:gosec // G705: html/template has escaped the texts.
}
