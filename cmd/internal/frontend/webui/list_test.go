package webui

import (
	"fmt"
	"math"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/internal/seal/list/listtest"
)

// sealVisitor returns a visitor and the admin of a node that serves the admin's seals.
func sealVisitor(t *testing.T) (*visitor, *client.Client) {
	t.Helper()
	store := client.NewMemStore()
	open := func(node string, store client.Store) *client.Client {
		c, err := client.New(client.Config{Node: node, Store: store, AllowInsecureParams: true})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	admin := []abi.Address{open("http://127.0.0.1:1", store).Address()}
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Config.Admins, o.Config.SealsOf = append(o.Config.Admins, admin...), admin
	})
	v := newVisitor(t)
	v.server.client = open(node.URL, client.NewMemStore())
	v.server.tasks = v.server.client
	return v, open(node.URL, store)
}

// hiddenValue returns the value of a hidden input.
func hiddenValue(t *testing.T, page, name string) string {
	t.Helper()
	found := regexp.MustCompile(`type="hidden" name="` + name + `" value="([^"]+)"`).
		FindStringSubmatch(page)
	if found == nil {
		t.Fatalf("no input %s in %s", name, page)
	}
	return found[1]
}

func TestListKeepsNotAskedApartFromNotListed(t *testing.T) {
	v, admin := sealVisitor(t)
	f, key := listtest.File(t,
		list.Options{Keys: []list.Column{{Name: "name", Rule: list.Name}}, Values: []string{"reason"}},
		list.Entry{Keys: []string{"Acme Trading"}, Values: []string{"<b>fraud</b>"}})
	terms := publish.SealTerms{Anybody: new(uint64(4))}
	if _, err := publish.New(admin).PublishList(t.Context(), f, f.Size(), key, terms); err != nil {
		t.Fatal(err)
	}
	ask := func(key string) string {
		_, page := v.call("POST /list/ask", url.Values{"list": {"watch"}, "key-0": {key}})
		return v.last(page)
	}
	_, page := v.call("GET /view/ask", nil)
	wantText(t, page, "watch sealed list", "order of words")
	_, page = v.call("GET /view/brains", nil)
	wantText(t, page, "sealed list")
	wantText(t, ask("Trading, ACME"), "Listed", "<b>fraud</b>", "author's signature")
	wantText(t, ask("another firm"), "Not listed", "!Not asked")
	if status, _ := v.call("POST /list/ask", url.Values{"list": {"watch"}}); status !=
		http.StatusUnprocessableEntity {
		t.Errorf("an empty form has the status %d", status)
	}

	_, page = v.post("/list/table", formPart{"list", "", "watch"},
		formPart{"table", "customers.csv", "id,firm\n1,other\n2,acme trading\n3,ACME Trading\n"})
	wantText(t, page, "Choose the column", "!Encrypt and screen")
	_, page = v.call("POST /list/columns",
		url.Values{"file": {hiddenValue(t, page, "file")}, "column-0": {"firm"}})
	wantText(t, page, "from your quota: 3")
	_, page = v.call("POST /list/rows", url.Values{"table": {hiddenValue(t, page, "table")}})
	page = v.last(page)
	wantText(t, page, "Not asked: 1 of 3 rows", "Not asked: 1 Listed: 1 Not listed: 1",
		"Answer 4 ACME Trading 3 Not asked You have no questions left", "!All rows")
	_, saved := v.call("GET "+regexp.MustCompile(`/list/answers/\w+/comma`).FindString(page), nil)
	if !strings.Contains(saved, "3,ACME Trading,not asked") {
		t.Errorf("the saved table is %q", saved)
	}

	wantText(t, ask("another firm"), "Not asked", "may or may not", "!Not listed", "!signature")
	v.lang = "ja"
	wantText(t, ask("another firm"), "照会できず", "不明", "!掲載なし")
}

func TestListShowsTitleSimilarityAndOtherColumns(t *testing.T) {
	v, admin := sealVisitor(t)
	f, key := listtest.File(t, list.Options{
		Title: "Barred <i>traders</i>", Source: "Court gazette",
		Keys: []list.Column{{Name: "name", Rule: list.Party}, {Name: "born", Rule: list.Date}},
	}, list.Entry{Keys: []string{"QUESSARD, Milo", "1970"}})
	terms := publish.SealTerms{Anybody: new(uint64(100))}
	if _, err := publish.New(admin).PublishList(t.Context(), f, f.Size(), key, terms); err != nil {
		t.Fatal(err)
	}
	_, page := v.call("GET /view/ask?brain=watch", nil)
	wantText(t, page, "Barred <i>traders</i>", "Source: Court gazette")
	_, page = v.call("POST /list/ask", url.Values{"list": {"watch"}, "key-0": {"Quessard"}})
	wantText(t, v.last(page), "Not listed", "A single word")

	_, page = v.post("/list/table", formPart{"list", "", "watch"},
		formPart{"table", "customers.csv", "number,first name,name\nC-17,Milo,Quessadr\nC-18,J?rn,Lo\n"})
	wantText(t, page, `read the names from "first name+name"`, `no column "born"`)
	_, page = v.call("POST /list/rows", url.Values{"table": {hiddenValue(t, page, "table")}})
	wantText(t, v.last(page), "Key number Answer", "in place of letters",
		"Milo Quessadr C-17 Alike Listed as QUESSARD, Milo Similarity 92 / 100 Listed date 1970")
}

func TestSealedBrainShowsTheWordOfItsMember(t *testing.T) {
	v, admin := sealVisitor(t)
	b := blindtest.New(t)
	terms := publish.SealTerms{Name: "renamed", Anybody: new(uint64(1))}
	if _, err := publish.New(admin).PublishSealedBrain(t.Context(), b.Module, b.Model,
		terms); err != nil {
		t.Fatal(err)
	}
	_, page := v.call("GET /view/ask", nil)
	wantText(t, page, "This Brain is sealed")
	form := url.Values{
		"brain": {hiddenValue(t, page, "brain")}, "module": {hiddenValue(t, page, "module")},
		fieldName(0): {"0.5"},
	}
	_, page = v.call("POST /ask", form)
	page = v.last(page)
	wantText(t, page, "yes", "± ~0.007", "The word of one member, not a proof", "!Prove")
	// Blinding is random, so the score is known only within the stated error.
	var score float64
	_, shown, _ := strings.Cut(plainText(page), "score ")
	if _, err := fmt.Sscan(shown, &score); err != nil || math.Abs(score-math.Pi/4) > 0.008 {
		t.Errorf("the page shows the score %q, want π/4", shown)
	}
	_, page = v.call("POST /ask", form)
	wantText(t, v.last(page), "No answer", "You have no questions left", "!yes")
}
