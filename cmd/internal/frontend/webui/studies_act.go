package webui

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
)

// studiesSubject is the subject of the section's jobs.
const studiesSubject = "studies"

var (
	errStudyBusy = errors.New("another action on a study is still running")
	errBallot    = errors.New("the form does not match the study; reload the page")
)

// ballotForm is a study's consent text and questions.
type ballotForm struct {
	*party.Offer

	Released [][]string
	Controls []ballotControl
	Agree    field
}

// ballotControl is a question. Chosen is one of Choices, or empty for no answer.
type ballotControl struct {
	ID, Label, Chosen string
	Choices           []string
}

func newBallotForm(o *party.Offer) ballotForm {
	f := ballotForm{Offer: o, Released: tablesOf(o), Agree: field{ID: "agree"}}
	for i, q := range o.Questions {
		f.Controls = append(f.Controls, ballotControl{
			ID: "answer-" + strconv.Itoa(i), Label: q.Text, Choices: q.Choices,
		})
	}
	return f
}

func (s *Server) offer(ctx context.Context, ref string) (*party.Offer, error) {
	person, err := s.studies.person()
	if err != nil {
		return nil, err
	}
	return person.Offer(ctx, ref)
}

func (s *Server) showBallot(v *visit, ref string) (part, error) {
	o, err := s.offer(v.Context(), ref)
	if err != nil {
		return s.studyTrouble(v.lang, err)
	}
	return part{template: "ballot", data: newBallotForm(o)}, nil
}

// postBallot sends a ballot, if the person consented to this very study.
func (s *Server) postBallot(v *visit) (part, error) {
	o, err := s.offer(v.Context(), v.PostFormValue("study"))
	if err != nil {
		return s.studyTrouble(v.lang, err)
	}
	f, answers := newBallotForm(o), make(map[string]string)
	for i, q := range o.Questions {
		chosen := v.PostFormValue(f.Controls[i].ID)
		if chosen != "" && !slices.Contains(q.Choices, chosen) {
			return part{}, errBallot
		}
		f.Controls[i].Chosen, answers[q.Name] = chosen, chosen
	}
	if v.PostFormValue("agree") != o.ID {
		f.Agree.Fault = s.words.text(v.lang, "studies.agree-fault")
		return part{template: "ballot", data: f, status: http.StatusUnprocessableEntity}, nil
	}
	return s.sendBallot(v.lang, o.ID, answers)
}

// resendBallot sends a stored ballot that has not reached the cluster. Without one it does
// nothing, since a new ballot needs consent.
func (s *Server) resendBallot(v *visit) (part, error) {
	ref := v.PathValue("ref")
	return s.actOnStudy(v.lang, "studies.sending", func(ctx context.Context, p participant) (
		string, error,
	) {
		grants, err := p.Grants(ctx)
		if err != nil {
			return "", err
		}
		if !slices.ContainsFunc(grants, func(g *party.Grant) bool { return g.Ref == ref }) {
			return "", errBallot
		}
		return s.join(ctx, v.lang, p, ref, nil)
	})
}

func (s *Server) sendBallot(lang, ref string, answers map[string]string) (part, error) {
	return s.actOnStudy(lang, "studies.sending", func(ctx context.Context, p participant) (
		string, error,
	) {
		return s.join(ctx, lang, p, ref, answers)
	})
}

func (s *Server) join(
	ctx context.Context, lang string, p participant, ref string, answers map[string]string,
) (string, error) {
	defer s.memory.raise(searchMemory)()
	g, err := p.Join(ctx, ref, answers)
	if err != nil {
		return "", err
	}
	return s.words.text(lang, "studies.state."+string(g.State)), nil
}

func (s *Server) withdrawBallot(v *visit) (part, error) {
	ref := v.PathValue("ref")
	return s.actOnStudy(v.lang, "studies.withdrawing", func(ctx context.Context, p participant) (
		string, error,
	) {
		g, err := p.Leave(ctx, ref)
		if err != nil {
			return "", err
		}
		return s.words.text(v.lang, "studies.state."+string(g.State)), nil
	})
}

// collectForm asks where the pay goes, and whether the person has read the warning.
type collectForm struct{ To, Agree field }

func newCollectForm(own abi.Address) collectForm {
	return collectForm{To: field{ID: "to", Value: own.String()}, Agree: field{ID: "understood"}}
}

func (s *Server) postCollect(v *visit) (part, error) {
	f := newCollectForm(abi.Address{})
	f.To.Value, f.Agree.Value = v.PostFormValue("to"), v.PostFormValue("understood")
	to, ok := s.readAddress(v.lang, &f.To)
	if f.Agree.Value == "" {
		f.Agree.Fault, ok = s.words.text(v.lang, "studies.understood-fault"), false
	}
	if !ok {
		return part{template: "collect-form", data: f, status: http.StatusUnprocessableEntity}, nil
	}
	return s.actOnStudy(v.lang, "studies.collecting", func(ctx context.Context, p participant) (
		string, error,
	) {
		moved, err := p.Collect(ctx, to)
		if err != nil {
			return "", err
		}
		return s.words.text(v.lang, "studies.collected", grouped(moved.Units), moved.To), nil
	})
}

// actOnStudy runs act as a job, so that a closed tab does not interrupt it, and goes to the
// overview. The job shows the words of the key doing, and then the overview with act's sentence.
func (s *Server) actOnStudy(
	lang, doing string, act func(context.Context, participant) (string, error),
) (part, error) {
	person, err := s.studies.person()
	if err != nil {
		return part{}, err
	}
	s.studies.starting.Lock()
	defer s.studies.starting.Unlock()
	if j := s.jobs.latest(studiesSubject); j != nil && !j.ended() {
		return s.studyTrouble(lang, errStudyBusy)
	}
	s.jobs.drop(studiesSubject)
	running := studiesView{Doing: doing}
	s.begin(studiesSubject, "studies-job", running, func(ctx context.Context, j *job) {
		done, err := act(ctx, person)
		ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), viewLife)
		defer stop()
		view := s.overview(ctx, lang)
		if view.Doing, view.Done = doing, done; err != nil {
			view.Failed = new(s.explainStudy(lang, err))
		}
		j.show(view)
	})
	return part{next: "#/studies"}, nil
}
