package party

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
)

// siteRows is the number of rows of a site's usual table.
const siteRows = 20

// A trial is a study of three sites that the rig's admin has opened.
type trial struct {
	*rig

	t     *testing.T
	file  []byte
	ref   string
	sites []*Session
	names Names
}

// openTrial opens a study of the given sites, and adds new ones up to three.
func (r *rig) openTrial(t *testing.T, sites ...*Session) *trial {
	t.Helper()
	x := r.draftTrial(t, sites...)
	x.reopen()
	return x
}

func (r *rig) draftTrial(t *testing.T, sites ...*Session) *trial {
	t.Helper()
	for len(sites) < 3 {
		sites = append(sites, r.user())
	}
	x := &trial{rig: r, t: t, sites: sites, names: Names{}}
	var addresses []abi.Address
	for i, s := range sites {
		addresses = append(addresses, s.Client.Address())
		x.names[s.Client.Address()] = fmt.Sprint("Hospital ", i)
	}
	list, err := json.Marshal(addresses)
	must(t, err)
	x.file = fmt.Appendf(nil, `{"study": 1, "name": "heart", "purpose": %q, "sites": %s,
		"ends": %q, "pay": "9",
		"columns": [{"name": "age", "range": [18, 100]}, {"name": "ill", "values": ["no", "yes"]}],
		"analyses": [{"count": ["ill"]}, {"mean": "age", "by": "ill"}]}`,
		"Test "+rand.Text(), list, r.now().Add(time.Hour).UTC().Format(time.RFC3339))
	return x
}

func (x *trial) reopen() {
	x.t.Helper()
	st, err := x.admin.Open(x.t.Context(), x.file)
	must(x.t, err)
	x.ref = st.Ref()
}

// patients returns a table in which every other row is ill.
func patients(rows int) string {
	text := "name,age,ill\n"
	for i := range rows {
		text += fmt.Sprintf("patient %d,%d,%s\n", i, 30+i, []string{"no", "yes"}[i%2])
	}
	return text
}

func homeOf(s *Session) string { return filepath.Dir(s.Store.root) }

func (x *trial) find(s *Session) *Study {
	x.t.Helper()
	st, err := s.Find(x.t.Context(), x.ref)
	must(x.t, err)
	return st
}

// prepare returns a site's consent for a table. An empty text stands for no table.
func (x *trial) prepare(s *Session, text string, o JoinOptions) (*Consent, error) {
	st, err := s.Find(x.t.Context(), x.ref)
	if err != nil {
		return nil, err
	}
	var table *study.Table
	if text != "" {
		if table, err = st.File.ReadTable(strings.NewReader(text), study.ReadOptions{}); err != nil {
			return nil, err
		}
	}
	return s.Prepare(x.t.Context(), st, table, o)
}

func (x *trial) joinWith(s *Session, text string, o JoinOptions, wait bool) error {
	c, err := x.prepare(s, text, o)
	if err != nil {
		return err
	}
	return s.Join(x.t.Context(), c, wait)
}

// visit takes the steps that a site can take without waiting.
func (x *trial) visit(s *Session) error {
	return x.joinWith(s, patients(siteRows), JoinOptions{Names: x.names}, false)
}

// visits lets the sites with these numbers visit in turn.
func (x *trial) visits(order ...int) {
	x.t.Helper()
	for _, i := range order {
		must(x.t, x.visit(x.sites[i]))
	}
}

// expectResult checks a reader's result against the rows of three usual tables.
func (x *trial) expectResult(reader *Session) {
	x.t.Helper()
	file, err := reader.Result(x.t.Context(), x.ref)
	must(x.t, err)
	result, err := protocol.VerifyResult(file)
	must(x.t, err)
	solved, err := result.Study.File.Solve(result.Sums, len(result.Contributors))
	must(x.t, err)
	ill := solved.Analyses[1].Cells[1]
	if solved.Rows != 3*siteRows || ill.Count != 3*siteRows/2 ||
		fmt.Sprintf("%.8f", ill.Mean.Value) != "40.00000000" {
		x.t.Errorf("%d rows, of which %d are ill at a mean age of %v", solved.Rows, ill.Count,
			ill.Mean.Value)
	}
}

// expectError checks that an error has a cause, and mentions some texts.
func expectError(t *testing.T, err, cause error, texts ...string) {
	t.Helper()
	if !errors.Is(err, cause) {
		t.Fatalf("got %v, want %v", err, cause)
	}
	for _, text := range texts {
		if !strings.Contains(err.Error(), text) {
			t.Errorf("%q lacks %q", err, text)
		}
	}
}
