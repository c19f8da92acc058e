package webui

import (
	"context"
	"encoding/hex"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// rowsMax is how many rows a list has.
	rowsMax = 100
	// tasksSearched is the number of tasks that a filter scans in one request.
	tasksSearched = 3000
)

// taskKeeper is the part of a client that the Tasks page uses.
type taskKeeper interface {
	TasksBefore(
		ctx context.Context, all bool, limit int, before uint64,
	) ([]*cerberusv1.Task, uint64, error)
	Task(ctx context.Context, id abi.TaskID) (*cerberusv1.Task, error)
	Receipt(id abi.TaskID) (*client.Receipt, error)
	Export(ctx context.Context, id abi.TaskID, full bool) (*client.Pack, error)
	Verify(
		ctx context.Context, p *client.Pack, sources ...client.Source,
	) (*client.Verification, error)
	Placement(ctx context.Context, id abi.TaskID) (*client.Placement, error)
	RemoveTask(ctx context.Context, id abi.TaskID) (*client.Placement, error)
}

func (s *Server) tasksSection() section {
	return section{
		name: "tasks", show: s.showTasks,
		calls: map[string]handler{
			"POST /tasks/list":          s.listTasks,
			"POST /tasks/{task}/verify": s.verifyTask,
			"POST /tasks/{task}/places": s.placeTask,
			"POST /tasks/{task}/remove": s.removeTask,
		},
		raw: map[string]http.HandlerFunc{"GET /tasks/{task}/proof": s.saveProof},
	}
}

// taskFilter holds the user's search criteria.
type taskFilter struct {
	// Brain is a part of a name, State one of taskStates.
	Brain, State string
}

func (f taskFilter) fits(t *cerberusv1.Task) bool {
	name := strings.ToLower(t.GetBrainName())
	return strings.Contains(name, strings.ToLower(f.Brain)) &&
		(f.State == "" || f.State == stateWord(t.GetState()))
}

// taskStates are the states of tasks, in the order of their life.
func taskStates() []string { return []string{"queued", "running", "done", "failed", "cancelled"} }

// stateWord is the key of a state's text, without its page.
func stateWord(s cerberusv1.TaskState) string {
	return strings.ToLower(strings.TrimPrefix(s.String(), "TASK_STATE_"))
}

// tasksView is the list of tasks.
type tasksView struct {
	taskFilter

	States []string
	Rows   []taskRow
	// Next is where older tasks begin; 0 when there are none. Older says that this is not the first
	// page.
	Next  uint64
	Older bool
}

// Filtered tells that a person looks for something.
func (v tasksView) Filtered() bool { return v.taskFilter != taskFilter{} }

// taskRow is a task as the list has it.
type taskRow struct {
	ID, Brain string
	When      int64
	// State and Proof are keys of texts.
	State, Proof string
	// Price is empty for a question that cost nothing.
	Price string
}

func newTaskRow(t *cerberusv1.Task) taskRow {
	return taskRow{
		ID: hex.EncodeToString(t.GetId()), Brain: abi.Printable(t.GetBrainName(), abi.NameBytesMax),
		When: t.GetSubmittedMs(), State: stateWord(t.GetState()),
		Proof: proofWord(t.GetAttestation()),
		Price: abi.Printable(t.GetPrice(), abi.NameBytesMax),
	}
}

// proofWord is the state of a task's proof, or "rerun" if validators check the task without one.
func proofWord(a *cerberusv1.Attestation) string {
	if a.GetByRerun() {
		return "rerun"
	}
	return client.AttestationWord(a.GetState())
}

// File is the name for the proof on the person's disk.
func (r taskRow) File() string { return r.Brain + "-" + r.ID[:8] + ".proof" }

// showTasks is the list, or one task.
func (s *Server) showTasks(v *visit) (part, error) {
	if id := v.URL.Query().Get("task"); id != "" {
		return s.showTask(v, id)
	}
	out, err := s.findTasks(v, taskFilter{}, 0)
	return part{template: "tasks", data: out}, err
}

// listTasks renders the task list for a new filter or the next page.
func (s *Server) listTasks(v *visit) (part, error) {
	f := taskFilter{
		Brain: abi.Printable(strings.TrimSpace(v.PostFormValue("brain")), abi.NameBytesMax),
		State: v.PostFormValue("state"),
	}
	if !slices.Contains(taskStates(), f.State) {
		f.State = ""
	}
	before, _ := strconv.ParseUint(v.PostFormValue("before"), 10, 64) // else from the newest
	out, err := s.findTasks(v, f, before)
	return part{template: "task-list", data: out}, err
}

// findTasks collects a page of tasks that fit. One that is almost full ends early, so that the last
// places do not take a call each.
func (s *Server) findTasks(v *visit, f taskFilter, before uint64) (tasksView, error) {
	out := tasksView{taskFilter: f, States: taskStates(), Next: before, Older: before != 0}
	for looked := 0; ; {
		list, next, err := s.tasks.TasksBefore(v.Context(), false, rowsMax-len(out.Rows), out.Next)
		if err != nil {
			return out, err
		}
		for _, t := range list {
			if f.fits(t) {
				out.Rows = append(out.Rows, newTaskRow(t))
			}
		}
		out.Next, looked = next, looked+len(list)
		if next == 0 || len(out.Rows) > rowsMax*3/4 || looked >= tasksSearched {
			return out, nil
		}
	}
}
