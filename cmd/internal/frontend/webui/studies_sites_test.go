package webui

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/studytest"
)

type fakeReader struct {
	list []*party.Study
	file []byte
	err  error
}

func (f *fakeReader) ListOfSites(context.Context, int) ([]*party.Study, error) {
	return f.list, f.err
}

func (f *fakeReader) Result(context.Context, string) ([]byte, error) { return f.file, f.err }

// ownerVisitor returns a visitor who owns a complete study of three sites.
func ownerVisitor(t *testing.T) (*visitor, *fakeReader) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	sites := studytest.Addresses(3)
	play, err := studytest.Start(fmt.Appendf(nil, `{"study": 2, "name": "heart", "ends": "2099-01-01",
"sites": [%q, %q, %q], "purpose": %q, "analyses": [{"count": "ill"}],
"columns": [{"name": "ill", "label": %[4]q, "values": ["no", "yes"]}]}`,
		sites[0], sites[1], sites[2], markup))
	check(err)
	table, err := play.Study.File.ReadTable(strings.NewReader(
		"ill\n"+strings.Repeat("no\n", 3)+"yes"),
		study.ReadOptions{})
	check(err)
	sums, err := table.Sums()
	check(err)
	for i := range sites {
		check(play.Contribute(i, sums))
	}
	result, err := play.Finish()
	check(err)
	v := newVisitor(t)
	reader := &fakeReader{file: result.Bytes()}
	reader.list = []*party.Study{{Study: play.Study, Log: play.Log}}
	play.Study.Opening.Owner = v.server.client.Address()
	v.server.openStudies(t.TempDir())
	v.server.studies.reader = func() (studyReader, error) { return reader, nil }
	return v, reader
}

func TestStudiesOfSitesShowTheirState(t *testing.T) {
	v, reader := ownerVisitor(t)
	st := reader.list[0]
	wantText(t, v.studies(), st.Ref()+" "+markup+" Complete Owner: you", "Read the report")
	st.Opening.Owner = st.File.Sites[0]
	wantText(t, v.studies(), "Only the owner and the sites", "!Read the report")
	st.Log.Shares = st.Log.Shares[:2]
	wantText(t, v.studies(), "to give their share: "+st.File.Sites[2].String(), "!Complete")
	st.Log.Contributions = nil
	wantText(t, v.studies(), "to contribute:")
	st.Log.Acceptances = nil
	wantText(t, v.studies(), "to accept:")
	st.File.Ends = st.File.Ends.AddDate(-99, 0, 0)
	wantText(t, v.studies(), "Ended without a result", "did not accept by 2000")
}

func TestReportIsVerifiedAndEscaped(t *testing.T) {
	for _, path := range []string{"/view/studies?report=heart", "/studies/report/heart"} {
		v, reader := ownerVisitor(t)
		expect := func(texts ...string) {
			t.Helper()
			_, page := v.call("GET "+path, nil)
			if wantText(t, page, texts...); strings.Contains(page, "<img") {
				t.Errorf("%s: text became markup: %s", path, page)
			}
		}
		expect("12 rows from 3 sites", markup+" yes 3 25.0 %")
		reader.file[len(reader.file)-1] ^= 1
		expect(v.server.words.text("en", "trouble.verification"), "!12 rows")
		reader.err = fmt.Errorf("%w: %s", protocol.ErrNotReader, markup)
		expect("Only the owner and the sites", markup)
		v.key = "wrong"
		if status, _ := v.call("GET "+path, nil); status != http.StatusUnauthorized {
			t.Errorf("%s without the session key: %d", path, status)
		}
	}
}
