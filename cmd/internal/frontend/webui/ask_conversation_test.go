package webui

import (
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/english"
)

// conversationVisitor returns a visitor of a node whose Brain "square" reads conversations.
func conversationVisitor(t *testing.T) *visitor {
	t.Helper()
	m := hosttest.SquareManifest("square")
	m.Request = []abi.Field{{Name: "text", Type: abi.FieldText, MaxBytes: 64}}
	module, err := abi.AppendSection(hosttest.Attach(t, hosttest.SquareCode(), m), about.SectionName,
		[]byte(`{"about":1,"languages":{"en":{"conversations":true,"not_for":"Mostly right."}}}`))
	if err != nil {
		t.Fatal(err)
	}

	node := hosttest.Start(t, time.Now, nil)
	node.Install(1, module)
	c, err := client.New(client.Config{
		Node: node.URL, Store: client.NewMemStore(), AllowInsecureParams: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)

	v := newVisitor(t)
	v.server.client = c
	return v
}

func TestConversationShowsItsWarnings(t *testing.T) {
	const warning = "line 2: this looks like the start of a message"
	v := conversationVisitor(t)
	wantText(t, v.chooseTable("1/2/27, 9:41 - Ann: hello\n[1/2, 9:42] Ben: hi"), warning)

	// A pasted conversation has no preview, so the answers need the warning too.
	read := v.server.ask.table
	result := new(client.Result)
	q := question{server: v.server, brain: read.brain, table: &tableRun{
		rows: read.rows, textColumn: 2,
		answers: []csvask.Answer{{Row: read.rows.List[0], Result: result}},
	}}
	wantText(t, v.rendered("question", jobView{Over: true, Data: q}), warning, "Mostly right.")

	result.Notices = []string{english.Notice}
	wantText(t, v.rendered("question", jobView{Over: true, Data: q}), "the answer is a guess",
		"1 of 1 scored texts do not look like English", "!Mostly right.")

	if page := v.rendered("answer", viewAnswer(read.brain, result, "en")); strings.Contains(page, "Mostly") {
		t.Errorf("a guess has the usual limits: %s", page)
	}
}
