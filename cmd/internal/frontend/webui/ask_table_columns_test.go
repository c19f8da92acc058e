package webui

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

// arrayVisitor returns a visitor of a node whose Brain "square" takes an array x of three numbers
// from -1 to 1, and perhaps a weight.
func arrayVisitor(t *testing.T) *visitor {
	t.Helper()
	m := hosttest.SquareManifest("square")
	m.Request = []abi.Field{
		{Name: "x", Type: abi.FieldArray, Length: 3},
		{Name: "weight", Type: abi.FieldNumber, Optional: true},
	}
	texts := []byte(`{"about":1,"languages":{"en":{"inputs":{"x":{"min":-1,"max":1}}}}}`)
	module, err := abi.AppendSection(hosttest.SquareCode(), about.SectionName, texts)
	if err != nil {
		t.Fatal(err)
	}

	node := hosttest.Start(t, time.Now, nil)
	node.Install(1, hosttest.Attach(t, module, m))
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

func TestFamilyOfColumnsIsChosenAtOnce(t *testing.T) {
	v := arrayVisitor(t)
	for _, header := range []string{
		"id,emb0,emb1,emb2", "id,x1,x2,x3", "id,e[0],e[1],e[2]", "emb,emb_1,emb_2,emb_3",
	} {
		page := v.chooseTable(header + "\n7,0.1,0.2,0.3\n")
		for range 2 {
			page = v.choose(page, "family-1", "to:x")
			v.wantRequests(`{"x":[0.1,0.2,0.3]}`)
			if n := strings.Count(page, "<select"); n != 2 || strings.Contains(page, "to:x[") {
				t.Errorf("%s has %d menus: %s", header, n, page)
			}

			page = v.choose(page, "family-1", columnStays)
			v.wantRequests()
		}
	}
}

func TestNumberedColumnsCanFeedSingleInputs(t *testing.T) {
	v := arrayVisitor(t)
	page := v.chooseTable("list1,list2,q1,q2\n1 1 1,0 0 0,5,6\n")
	if strings.Contains(page, "family-0") {
		t.Errorf("columns that hold whole arrays are offered as a family: %s", page)
	}

	page = v.choose(page, "column-1", "to:x", "column-3", "to:weight")
	v.wantRequests(`{"weight":6,"x":[0,0,0]}`)

	v.choose(page)
	v.wantRequests(`{"weight":6,"x":[0,0,0]}`)
}

func TestFamilyLeavesColumnsToOtherInputs(t *testing.T) {
	v := arrayVisitor(t)
	page := v.chooseTable("c0,c1,c2,c3\n0.1,0.2,0.3,4\n")
	page = v.choose(page, "family-0", "to:x", "column-3", "to:weight")
	v.wantRequests(`{"weight":4,"x":[0.1,0.2,0.3]}`)

	v.choose(page)
	v.wantRequests(`{"weight":4,"x":[0.1,0.2,0.3]}`)
}

func TestSurplusMemberOfAFamilyCanStay(t *testing.T) {
	v := arrayVisitor(t)
	page := v.chooseTable("x0,x1,x2,x3\n0.1,0.2,0.3,0.4\n")
	if !strings.Contains(page, `name="column-0"`) {
		t.Fatalf("the members have no menus: %s", page)
	}

	page = v.choose(page, "column-0", columnStays)
	v.wantRequests(`{"x":[0.2,0.3,0.4]}`)

	page = v.choose(page)
	v.wantRequests(`{"x":[0.2,0.3,0.4]}`)

	page = v.choose(page, "column-0", "to:x")
	v.wantRequests()

	v.choose(page, "column-3", columnStays)
	v.wantRequests(`{"x":[0.1,0.2,0.3]}`)
}

func TestFamilyIsNotTakenForAColumnOfItsName(t *testing.T) {
	v := arrayVisitor(t)
	page := v.chooseTable("weigh,weigh0,weigh1,weigh2\n1 1 1,0.1,0.2,0.3\n")

	v.choose(page, "family-1", "to:x")
	v.wantRequests(`{"x":[0.1,0.2,0.3]}`)
}

func TestUndecidedMemberStaysUndecided(t *testing.T) {
	v := arrayVisitor(t)
	page := v.chooseTable("x0,x1,x2,weight1,weight2\n0.1,0.2,0.3,4,5\n")
	v.wantRequests()

	v.choose(page)
	v.wantRequests()
}

func TestNumberedListsAreNoFamily(t *testing.T) {
	v := arrayVisitor(t)
	for _, cell := range []string{"true false true", "[1 nan 3]"} {
		page := v.chooseTable("m1,m2\n" + cell + "," + cell + "\n")
		if strings.Contains(page, "family-0") {
			t.Errorf("columns with %s are a family", cell)
		}
	}
}

func TestFaultsOfArraysHaveTheNamesOfTheFile(t *testing.T) {
	v := arrayVisitor(t)
	for table, want := range map[string]string{
		"x0,x1\n0,0\n":         "needs 3 columns, numbered from 0 or from 1 without gaps. The table has 2",
		"x,id\n0 0,7\n":        "has a length of 2, and the Brain expects 3",
		"a,b\n0,0\n":           "Choose below 3 numbered columns",
		"x.1,x.2,x.3\n0,a,0\n": "“x.2” is not a number",
		"x1,x2,x3\n0,,0\n":     "“x2” is not a number",
		"x1,x2,x3\n0,5,0\n":    "x2 expects -1 to 1",
	} {
		if page := v.chooseTable(table); !strings.Contains(page, want) {
			t.Errorf("%q: no %q in %s", table, want, page)
		}
	}

	// The command line prints the client's own message.
	v.chooseTable("x1,x2,x3\n0,5,0\n")
	err := v.server.ask.table.rows.List[0].Err
	if err == nil || !strings.Contains(err.Error(), `"x2" is 5 but must be -1 to 1`) {
		t.Errorf("the error is %v", err)
	}
}

func TestTemplateHasAColumnForEachElement(t *testing.T) {
	v, saved := arrayVisitor(t), httptest.NewRecorder()
	v.server.saveTemplate(saved,
		httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ask/template?brain=square", nil))

	v.chooseTable(saved.Body.String() + "0.1,0.2,0.3,4\n")
	v.wantRequests(`{"weight":4,"x":[0.1,0.2,0.3]}`)
}
