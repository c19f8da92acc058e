package webui

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strconv"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// taskView is one task.
type taskView struct {
	taskRow

	Steps []taskStep
	// Regions are those that it is bound to.
	Regions []string
	// Proven tells that there is a proof, Ended that the data can be removed.
	Proven, Ended bool
	// Outsourced reports that a bonded pool may have had the data.
	Outsourced bool
	// Job is the latest work on the task: a verification, or a removal.
	Job *jobView
}

// taskStep is a line of a task's life.
type taskStep struct {
	// State is done, now, ahead or bad.
	State string
	// Text is the key of a text; Note is one in the reader's language.
	Text, Note string
	// When is 0 for a step without a time.
	When int64
	// Said is the node's message.
	Said string
}

// Acts tells that there is still something to do with the task.
func (v taskView) Acts() bool { return len(v.Steps) > 0 && (v.Job == nil || !v.removed()) }

// removed tells that the job deletes the task, or has.
func (v taskView) removed() bool {
	work, ok := v.Job.Data.(taskWork)
	return ok && work.Did == "tasks.removed" && work.Trouble == nil
}

// showTask is one task.
func (s *Server) showTask(v *visit, text string) (part, error) {
	id, err := abi.ParseTaskID(text)
	if err != nil {
		return part{}, fmt.Errorf("%w: %w", client.ErrUsage, err)
	}
	out, err := s.viewTask(v, id)
	return part{template: "task", data: out}, err
}

// viewTask looks at a task. Of one that was removed the word of the nodes is left.
func (s *Server) viewTask(v *visit, id abi.TaskID) (taskView, error) {
	out := taskView{taskRow: taskRow{ID: id.String()}}
	if j := s.jobs.latest("task " + id.String()); j != nil {
		view, _ := j.view()
		out.Job = &view
	}
	t, err := s.tasks.Task(v.Context(), id)
	if err != nil {
		if out.Job != nil && out.removed() {
			err = nil
		}
		return out, err
	}
	out.Outsourced = t.GetBonded() || s.outsource && t.GetPrice() != ""
	_, kept := s.tasks.Receipt(id)
	out.tell(s.words, v.lang, t, !errors.Is(kept, fs.ErrNotExist))
	return out, nil
}

// tell writes the life of a task. own says that this computer asked it.
func (v *taskView) tell(w words, lang string, t *cerberusv1.Task, own bool) {
	v.taskRow = newTaskRow(t)
	for _, r := range t.GetRegions() {
		v.Regions = append(v.Regions, abi.Printable(r, abi.NameBytesMax))
	}
	sent := int64(0)
	for _, in := range t.GetInputs() {
		sent += in.GetBytes()
	}
	encrypted := taskStep{
		State: "done", Text: "tasks.encrypted", Note: w.text(lang, "tasks.sent", size(sent)),
	}
	if !own {
		encrypted.Text = "tasks.elsewhere"
	}
	v.Steps = []taskStep{
		encrypted,
		{State: "done", Text: "tasks.accepted", When: t.GetSubmittedMs()},
		computedStep(w, lang, t),
	}
	a := t.GetAttestation()
	v.Ended = t.GetEndedMs() > 0
	switch {
	case a == nil:
		v.Steps = append(v.Steps, taskStep{State: "ahead", Text: "tasks.unasked"})
	case a.GetByRerun():
		v.Steps = append(v.Steps, rerunStep(a))
	default:
		v.Proven = a.GetState() == cerberusv1.AttestationState_ATTESTATION_STATE_PROVED ||
			a.GetState() == cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED
		v.Steps = append(v.Steps, provenStep(w, lang, a), settledStep(w, lang, a))
	}
}

// rerunStep is the verdict of the validators that run a task again.
func rerunStep(a *cerberusv1.Attestation) taskStep {
	switch a.GetState() {
	case cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED:
		return taskStep{State: "done", Text: "tasks.rerun-settled", When: a.GetEndedMs()}
	case cerberusv1.AttestationState_ATTESTATION_STATE_REJECTED:
		return taskStep{State: "bad", Text: "tasks.rerun-rejected", When: a.GetEndedMs()}
	case cerberusv1.AttestationState_ATTESTATION_STATE_PENDING:
		return taskStep{State: "now", Text: "tasks.rerunning"}
	default:
		return taskStep{State: "ahead", Text: "tasks.unsettled"}
	}
}

func computedStep(w words, lang string, t *cerberusv1.Task) taskStep {
	step := taskStep{State: "done", Text: "tasks.computed", When: t.GetEndedMs()}
	switch t.GetState() {
	case cerberusv1.TaskState_TASK_STATE_DONE:
		step.Note = w.text(lang, "tasks.by", nodeText(t.GetNode()),
			lasted(t.GetTimings().GetExecuteUs()))
		if t.GetBonded() { // the cluster does not record its timings
			step.Note = w.text(lang, "tasks.by-pool", nodeText(t.GetNode()))
		}
	case cerberusv1.TaskState_TASK_STATE_FAILED:
		step.State, step.Text = "bad", "tasks.uncomputed"
		step.Said = abi.Printable(t.GetFailureMessage(), saidBytesMax)
	case cerberusv1.TaskState_TASK_STATE_CANCELLED:
		step.State, step.Text = "bad", "tasks.stopped"
	case cerberusv1.TaskState_TASK_STATE_RUNNING:
		step.State, step.Text = "now", "tasks.computing"
	default:
		step.State, step.Text = "ahead", "tasks.waiting"
	}
	return step
}

func provenStep(w words, lang string, a *cerberusv1.Attestation) taskStep {
	step := taskStep{
		State: "done", Text: "tasks.proven", When: a.GetProvedMs(),
		Note: w.text(lang, "tasks.proof-size", size(a.GetBundleBytes()), lasted(a.GetProveUs())),
	}
	if a.GetProveUs() == 0 {
		step.Note = w.text(lang, "tasks.proof-bytes", size(a.GetBundleBytes()))
	}
	switch a.GetState() {
	case cerberusv1.AttestationState_ATTESTATION_STATE_PROVED,
		cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED:
	case cerberusv1.AttestationState_ATTESTATION_STATE_PENDING:
		step = taskStep{State: "now", Text: "tasks.proving"}
	case cerberusv1.AttestationState_ATTESTATION_STATE_REJECTED,
		cerberusv1.AttestationState_ATTESTATION_STATE_FAILED:
		step = taskStep{
			State: "bad", Text: "tasks.unproven", When: a.GetEndedMs(),
			Said: abi.Printable(a.GetFailureMessage(), saidBytesMax),
		}
	default:
		step = taskStep{State: "ahead", Text: "tasks.unproven-yet"}
	}
	return step
}

func settledStep(w words, lang string, a *cerberusv1.Attestation) taskStep {
	agreed := 0
	for _, verdict := range a.GetVerdicts() {
		if verdict.GetAccepted() {
			agreed++
		}
	}
	switch a.GetState() {
	case cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED:
		return taskStep{
			State: "done", Text: "tasks.settled", When: a.GetEndedMs(),
			Note: w.text(lang, "tasks.agreed", agreed),
		}
	case cerberusv1.AttestationState_ATTESTATION_STATE_REJECTED:
		return taskStep{State: "bad", Text: "tasks.rejected", When: a.GetEndedMs()}
	case cerberusv1.AttestationState_ATTESTATION_STATE_PROVED:
		return taskStep{State: "now", Text: "tasks.judging"}
	default:
		return taskStep{State: "ahead", Text: "tasks.unsettled"}
	}
}

// saidBytesMax bounds the displayed part of a node's message.
const saidBytesMax = 1000

// nodeText is the beginning of a node's address, which is enough to tell it from others.
func nodeText(address []byte) string {
	text := "0x" + hex.EncodeToString(address)
	if len(text) > 10 {
		text = text[:10] + "…"
	}
	return text
}

// lasted says how long something took.
func lasted(micros int64) string {
	d := time.Duration(micros) * time.Microsecond
	switch {
	case d < 10*time.Millisecond:
		return strconv.FormatFloat(float64(micros)/1e3, 'f', 1, 64) + " ms"
	case d < time.Second:
		return strconv.FormatInt(d.Milliseconds(), 10) + " ms"
	default:
		return strconv.FormatFloat(d.Seconds(), 'f', 1, 64) + " s"
	}
}

// taskWork is the state of a job on a task or key. Doing and Did are translation keys.
type taskWork struct {
	Doing, Did string

	Verified *client.Verification
	Places   *places
	Trouble  *trouble
	// Distrust reports that the user has not chosen to trust such proofs.
	Distrust bool
}

// fail records an error for display.
func (w *taskWork) fail(s *Server, lang string, err error) {
	if err != nil {
		why := s.explain(lang, err)
		w.Trouble, w.Distrust = &why, errors.Is(err, client.ErrSetup)
	}
}

// workOn starts a job about a task, which takes the place of the one before.
func (s *Server) workOn(
	v *visit, work taskWork, do func(ctx context.Context, id abi.TaskID, out *taskWork) error,
) (part, error) {
	id, err := abi.ParseTaskID(v.PathValue("task"))
	if err != nil {
		return part{}, fmt.Errorf("%w: %w", client.ErrUsage, err)
	}
	out, err := s.viewTask(v, id)
	if err != nil {
		return part{}, err
	}
	j := s.begin("task "+id.String(), "task-work", work, func(ctx context.Context, j *job) {
		work.fail(s, v.lang, do(ctx, id, &work))
		j.show(work)
	})
	view, _ := j.view()
	out.Job = &view
	return part{template: "task-acts", data: out}, nil
}

// verifyTask checks a task's proof on this computer.
func (s *Server) verifyTask(v *visit) (part, error) {
	work := taskWork{Doing: "tasks.verifying", Did: "tasks.verified"}
	return s.workOn(v, work, func(ctx context.Context, id abi.TaskID, out *taskWork) error {
		pack, err := s.tasks.Export(ctx, id, false)
		if err != nil {
			return err
		}
		out.Verified, err = s.verify(ctx, id, pack)
		return err
	})
}

// verify checks a proof. One under a trial setup holds if the person allowed that for this run.
func (s *Server) verify(
	ctx context.Context, id abi.TaskID, pack *client.Pack,
) (*client.Verification, error) {
	if !s.gateway().AllowsDevelopmentSetup() {
		return s.tasks.Verify(ctx, pack)
	}
	t, err := s.tasks.Task(ctx, id)
	if err != nil {
		return nil, err
	}
	b, err := s.open(ctx, t.GetBrainName())
	if err != nil {
		return nil, err
	}
	return b.Verify(ctx, pack)
}

// placeTask asks the nodes where the bytes of a task are.
func (s *Server) placeTask(v *visit) (part, error) {
	work := taskWork{Doing: "tasks.asking", Did: "tasks.placed"}
	return s.workOn(v, work, func(ctx context.Context, id abi.TaskID, out *taskWork) error {
		p, err := s.tasks.Placement(ctx, id)
		out.Places = newPlaces(p)
		return err
	})
}

// removeTask deletes a task and its data on the nodes.
func (s *Server) removeTask(v *visit) (part, error) {
	work := taskWork{Doing: "tasks.removing", Did: "tasks.removed"}
	return s.workOn(v, work, func(ctx context.Context, id abi.TaskID, out *taskWork) error {
		p, err := s.tasks.RemoveTask(ctx, id)
		out.Places = newPlaces(p)
		return err
	})
}

// saveProof is the proof of a task, with all that a verification needs, as a file.
func (s *Server) saveProof(w http.ResponseWriter, r *http.Request) {
	id, err := abi.ParseTaskID(r.PathValue("task"))
	if err != nil {
		s.refuse(w, r, fmt.Errorf("%w: %w", client.ErrUsage, err))
		return
	}
	pack, err := s.tasks.Export(r.Context(), id, true)
	if err != nil {
		s.refuse(w, r, err)
		return
	}
	data, err := pack.Encode()
	if err != nil {
		s.refuse(w, r, err)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	_, _ = w.Write(data) //nolint:gosec // a file to keep, which no browser shows
}

// refuse shows an error in the place of a file.
func (s *Server) refuse(w http.ResponseWriter, r *http.Request, err error) {
	lang := language(r)
	body, broken := s.render(lang, "trouble", s.explain(lang, err))
	if broken != nil {
		http.Error(w, broken.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(http.StatusConflict)
	_, _ = w.Write(body)
}
