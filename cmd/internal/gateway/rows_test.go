package gateway_test

import (
	"bytes"
	"context"
	"errors"
	"math"
	"net/http"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func table(rows string, together bool) gateway.Table {
	return gateway.Table{
		Name: "squares", Data: []byte("text\n" + rows),
		Options: client.RowOptions{Together: together, Alone: !together},
	}
}

func TestRowsReserveAllTasks(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "0.14"})
	_, err := g.Rows(t.Context(), table("a\nab\nabc\n", false))
	if e := wantCode(t, err, gateway.CodeBudget); e.Values["price"] != "0.15" || r.writes.Load() != 0 {
		t.Errorf("got %+v after %d requests", e, r.writes.Load())
	}
	two := table("a\nab\n", false)
	two.OnRow = func(gateway.Row) error {
		_, err := r.ask(g) // the second row's price is reserved
		wantCode(t, err, gateway.CodeBudget)
		return nil
	}
	_, err = g.Rows(t.Context(), two)
	r.check(err)
	r.wantSpent(g, "0.1")
}

func TestSavingIsNotedBeforeThePrice(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "0.05"})
	b, err := g.Current(t.Context(), "squares")
	r.check(err)

	const saving = "this table takes 3 tasks; with --together it would take 1, and cost 0.05 units " +
		"instead of 0.15"
	for alone, want := range map[bool]string{false: saving, true: ""} {
		three, noted := table("a\nab\nabc\n", false), ""
		three.Read, err = b.ReadRows(bytes.NewReader(three.Data), client.RowOptions{Alone: alone})
		r.check(err)
		three.OnSaving = func(s gateway.Saving) error {
			noted = s.Text("--together")
			return nil
		}

		_, err = g.Rows(t.Context(), three)
		if wantCode(t, err, gateway.CodeBudget); noted != want {
			t.Errorf("alone %t: noted %q", alone, noted)
		}
	}

	// Front ends that pass the text of a table have always paid once for the rows of a task.
	sheet, err := g.Rows(t.Context(), gateway.Table{Name: "squares", Data: []byte("text\na\nab\n")})
	if err != nil || sheet.Tasks != 1 {
		t.Errorf("got %+v, %v", sheet, err)
	}
}

func TestRefusedRows(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "0.05"})
	invalid := table("a\nab\nfar too long\n", true)
	invalid.Strict = true
	_, err := g.Rows(t.Context(), invalid)
	e := wantCode(t, err, gateway.CodeRow)
	if e.Kind.ExitCode() != 6 || e.Values["index"] != "2" || r.writes.Load() != 0 {
		t.Errorf("got %+v after %d requests", e, r.writes.Load())
	}
	// The module refuses the second row. The others are answered, in one task.
	declined := table("a\nabcdef\nabc\n", true)
	declined.Strict = true
	sheet, err := g.Rows(t.Context(), declined)
	if e := wantCode(t, err, gateway.CodeRow); e.Values["index"] != "1" || e.Values["line"] != "3" {
		t.Errorf("got %+v", e)
	}
	if sheet.Tasks != 1 || sheet.Refused != 1 || sheet.Price != "0.05" || sheet.Rows[1].Error == nil ||
		sheet.Rows[0].Proof == nil {
		t.Errorf("got %+v", sheet)
	}
	for i, want := range map[int]float64{0: 1, 2: 9} {
		if z, _ := sheet.Rows[i].Result.Answer.Get("z"); math.Abs(z-want) > 0.1 {
			t.Errorf("row %d: got %g, want %g", i, z, want)
		}
	}
	r.wantSpent(g, "0.05")
}

func TestRefusedRowsAreInTheTotal(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "1"})
	sheet, err := g.Rows(t.Context(), table("a\nabcdef\n", false))
	if r.check(err); sheet.Price != "0.05" || sheet.Charged != "0.1" {
		t.Errorf("got %+v, want the price of one task and the charge for two", sheet)
	}
}

// afterFirstTask calls f when the next task has been submitted.
func (r *rig) afterFirstTask(f func()) {
	first := r.submits.Load() + 1
	r.alter = func(number int32, resp *http.Response) (*http.Response, error) {
		if number == first {
			f()
		}
		return resp, nil
	}
}

// TestChangeDuringRows checks that a table is not asked again after some of its rows were paid.
func TestChangeDuringRows(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "1"})
	rows := table("a\nab\nabc\n", false)
	r.afterFirstTask(func() { r.setPrice(1, "0.06") })
	sheet, err := g.Rows(t.Context(), rows)
	if e := wantCode(t, err, client.ProblemRefused); e.Values["reason"] != "price_rose" ||
		len(sheet.Rows) != 1 {
		t.Errorf("got %+v after %d rows", e, len(sheet.Rows))
	}
	r.wantSpent(g, "0.05")
}

// TestStopKeepsPaidAnswers checks that a stopped table returns the rows of its last task.
func TestStopKeepsPaidAnswers(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "1"})
	for together, want := range map[bool]int{false: 1, true: 3} {
		stop := make(chan struct{})
		three := table("a\nab\nabc\n", together)
		three.Stop = stop
		r.afterFirstTask(func() { close(stop) })
		sheet, err := g.Rows(t.Context(), three)
		if len(sheet.Rows) != want || errors.Is(err, context.Canceled) == together {
			t.Errorf("together %t: got %d rows and %v, want %d rows", together, len(sheet.Rows), err, want)
		}
	}
	r.wantSpent(g, "0.1")
}

// TestStopStartsNoTaskBetweenAnswers has a first task that answers the first and the last row.
func TestStopStartsNoTaskBetweenAnswers(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	kind := abi.Field{Name: "kind", Type: abi.FieldEnum, Public: true, Values: []string{"p", "q"}}
	r.install(1, squares(t, "2", kind), nil)
	stop := make(chan struct{})
	mixed := table("", true)
	mixed.Data = []byte("text,kind\na,p\nab,q\nabc,p\n")
	mixed.Stop = stop
	r.afterFirstTask(func() { close(stop) })
	_, err := r.gateway(gateway.Options{Budget: "1"}).Rows(t.Context(), mixed)
	if n := r.submits.Load(); n != 1 || !errors.Is(err, context.Canceled) {
		t.Errorf("got %d tasks and %v, want 1 task and a cancellation", n, err)
	}
}

// TestUncheckedRows checks that the calls for a table depend on neither refusals nor answers of a
// Brain that bootstraps.
func TestUncheckedRows(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	m, err := abi.ModuleManifest(squares(t, "1"))
	r.check(err)
	m.Name, m.Params, m.CheckedBy, m.Outputs[0].Bound = "deep", "insecure-10b", abi.CheckRerun, 16
	r.install(2, squaresWith(t, m), nil)
	g := r.gateway(gateway.Options{Open: client.OpenOptions{Attest: client.AttestNone}})
	rows := gateway.Table{Name: "deep", Data: []byte("text\nabcdef\nab\n")}
	r.broken.Store(true)
	if _, err := g.Rows(t.Context(), rows); err == nil || r.submits.Load() != 1 {
		t.Errorf("a failed task for a refused row: %v after %d tasks", err, r.submits.Load())
	}
	r.broken.Store(false)
	r.submits.Store(0)
	asked := make(chan struct{})
	r.alter = func(number int32, resp *http.Response) (*http.Response, error) {
		if number == 2 {
			close(asked)
		}
		return resp, nil
	}
	rows.OnRow = func(gateway.Row) error { // The second task must not wait for this.
		<-asked
		return nil
	}
	if sheet, err := g.Rows(t.Context(), rows); err != nil || sheet.Refused != 1 {
		t.Errorf("got %+v, %v", sheet, err)
	}
}

// TestFailedTaskEndsEveryTable checks that a node which fails a task cannot tell from the next call
// whether the Brain has refused that row.
func TestFailedTaskEndsEveryTable(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "1"})
	r.broken.Store(true)
	for _, rows := range []string{"a\nab\n", "abcdef\nab\n"} {
		r.submits.Store(0)
		sheet, err := g.Rows(t.Context(), table(rows, false))
		if err == nil || len(sheet.Rows) != 0 || r.submits.Load() != 1 {
			t.Errorf("%q: %d rows and %d tasks; %v", rows, len(sheet.Rows), r.submits.Load(), err)
		}
	}
}

// TestJournalRepeatsTasksForFree resumes a table whose answers the caller could not write. Its rows
// alternate between two public arguments.
func TestJournalRepeatsTasksForFree(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	kind := abi.Field{Name: "kind", Type: abi.FieldEnum, Public: true, Values: []string{"p", "q"}}
	r.install(1, squares(t, "2", kind), nil)
	g, mixed, full := r.gateway(gateway.Options{Budget: "1"}), table("", true), errors.New("disk full")
	mixed.Data, mixed.Journal = []byte("text,kind\na,p\nab,q\nabc,p\n"), "run"
	mixed.OnRows = func([]gateway.Row) error { return full }
	if _, err := g.Rows(t.Context(), mixed); !errors.Is(err, full) {
		t.Fatal(err)
	}
	mixed.OnRows = nil
	sheet, err := g.Rows(t.Context(), mixed)
	r.check(err)
	for i, row := range sheet.Rows {
		if z, _ := row.Result.Answer.Get("z"); math.Abs(z-float64((i+1)*(i+1))) > 0.1 {
			t.Errorf("row %d: got %g", i, z)
		}
	}
	if len(sheet.Rows) != 3 || sheet.Price != "0.1" || r.submits.Load() != 4 ||
		r.charged() != r.amount("0.1") {
		t.Errorf("%d submissions cost %s: %+v", r.submits.Load(), r.charged(), sheet)
	}
}

func TestWithoutLongBlocksSharesBudget(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "0.05"})
	_, err := g.WithoutLongBlocks().Rows(t.Context(), table("a\n", true))
	r.check(err)
	r.wantSpent(g, "0.05")
	if blocks, err := g.Blocks(t.Context(), "squares", ""); err != nil || blocks.Rows != 1 {
		t.Errorf("got %+v, %v", blocks, err)
	}
}

func TestWideTable(t *testing.T) {
	slowtest.Only(t)
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "100"})
	const count = 130 // The rows have 65 MiB.
	rows := strings.Repeat(`{"text":"abc","note":"`+strings.Repeat("x", 1<<19)+"\"}\n", count)
	wide := table("", true)
	for last, code := range map[string]string{
		`{"text":"far too long"}`: gateway.CodeRow, `{"text":`: client.ProblemInput,
	} {
		wide.Data, wide.Strict = []byte(rows+last), code == gateway.CodeRow
		_, err := g.Rows(t.Context(), wide)
		wantCode(t, err, code)
		r.wantSpent(g, "0")
	}
	wide.Data, wide.Strict = []byte(rows+`{"text":"ab"}`), true
	sheet, err := g.Rows(t.Context(), wide)
	r.check(err)
	if z, _ := sheet.Rows[count].Result.Answer.Get("z"); math.Abs(z-4) > 0.1 {
		t.Errorf("the last row got %g, want 4", z)
	}
}
