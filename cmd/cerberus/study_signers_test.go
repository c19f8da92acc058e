package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/internal/study/credential"
)

// A signerLog is a relay to a node that records the signer of each call.
type signerLog struct {
	mu    sync.Mutex
	calls map[string][]string // methods by address
}

// recordSigners starts a node behind a signerLog, and makes that the default node.
func recordSigners(t *testing.T) *signerLog {
	node, log := startDev(t).URL, &signerLog{calls: make(map[string][]string)}
	c, err := client.New(client.Config{Node: node, Store: client.NewMemStore()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	status, err := c.Connect(t.Context(), false)
	if err != nil {
		t.Fatal(err)
	}
	target, _ := url.Parse(node)
	proxy := httputil.NewSingleHostReverseProxy(target)
	relay := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		caller, err := identity.Call{
			Procedure: r.URL.Path, ContentType: r.Header.Get("Content-Type"), Body: body,
			Signature: r.Header.Get(identity.Header),
		}.Verify(status.GetClusterId())
		if err == nil {
			who := caller.Address.String()
			log.mu.Lock()
			log.calls[who] = append(log.calls[who], path.Base(r.URL.Path))
			log.mu.Unlock()
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(relay.Close)
	t.Setenv("CERBERUS_NODE", relay.URL)
	return log
}

// expect checks whether an address has signed a call since the last check.
func (l *signerLog) expect(t *testing.T, address, step string, signed bool) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	if calls := l.calls[address]; (calls != nil) != signed {
		t.Errorf("%s: the member's own key signed %q", step, calls)
	}
	clear(l.calls)
}

// runIn runs a command line in a home, checks its exit code, and returns its output.
func runIn(t *testing.T, home string, code int, line string) string {
	t.Helper()
	var out, log strings.Builder
	args := append(strings.Fields(line), "--home", home)
	got := run(t.Context(), args, cli.Streams{In: strings.NewReader(""), Out: &out, Err: &log})
	if got != code {
		t.Errorf("%s: exit code %d, want %d: %s", line, got, code, &log)
	}
	return strings.TrimSpace(out.String())
}

// openClubPoll opens the poll "agm" for the home "member". The issuer is a member too. Only a slow
// test gets a real list, which takes seconds.
func openClubPoll(t *testing.T) {
	issuer, second := runIn(t, "issuer", 0, "role whoami"), runIn(t, "second", 0, "role whoami")
	runIn(t, "issuer", 0, "study key "+issuer)
	table := "key\n" + runIn(t, "member", 0, "study key "+issuer)
	for i := range byte(20) {
		table += "\n" + credential.Secret{i}.Key().String()
	}
	os.WriteFile("club.csv", []byte(table), 0o600)
	os.WriteFile("sites.csv", []byte("address,name\n"+second+",North\n"), 0o600)
	var list []byte
	if slowtest.Asked() {
		runIn(t, "issuer", 0, "study members club.csv")
		list, _ = os.ReadFile("club.members")
	}
	os.WriteFile("agm.json", fmt.Appendf(nil, `{"study": 1, "name": "agm", "purpose": "Fees",
		"issuer": %q, "aggregators": [%[1]q, %q], "members": "%s", "minimum": 20, "ends": %q,
		"columns": [{"name": "fee", "values": ["yes", "no"]}], "analyses": [{"count": ["fee"]}]}`,
		issuer, second, abi.SumDigest(list), time.Now().AddDate(0, 0, 7).Format(time.DateOnly)), 0o600)
	runIn(t, "issuer", 0, "study open agm.json")
	runIn(t, "issuer", 0, "study aggregate agm")
	runIn(t, "second", 0, "study aggregate agm")
}

func TestMemberSignsOnlyOnRequest(t *testing.T) {
	log := recordSigners(t)
	t.Chdir(t.TempDir())
	openClubPoll(t)
	member := runIn(t, "member", 0, "role whoami")
	check := func(signed bool, code int, lines ...string) {
		for _, line := range lines {
			runIn(t, "member", code, "study "+line)
			log.expect(t, member, line, signed)
		}
	}
	check(true, 0, "list --all", "show agm --signed")
	check(true, exitRefused, "leave agm --end", "join heart club.csv --names sites.csv")
	check(false, 0, "list", "list --accept-new", "show agm", "collect")
	check(false, exitUsage, "join agm fee=yes", "join amg fee=yes", "join agm yes",
		"join agm club.csv --names sites.csv", "join agm --answer fee", "result agm@1")
	check(false, exitRefused, "join amg yes", "join amg club.csv", "show amg")
	for command := range strings.FieldsSeq("join leave collect result endorse aggregate") {
		check(false, exitRefused, command+" agm", command+" amg")
	}
	if slowtest.Asked() {
		runIn(t, "issuer", 0, "study endorse agm --yes")
		check(false, exitUsage, "join agm --answer fee=maybe --yes")
		check(false, 0, "join agm --dry-run", "join agm --answer fee=yes --yes", "list", "collect")
		check(false, exitRefused, "join agm --answer fee=no --yes", "result agm")
		check(false, 0, "leave agm")
	}

	// A node's refusal must not provoke a signed search for similar names.
	root := &cobra.Command{}
	env := cli.NewEnv(root, cli.Streams{Err: io.Discard}, "")
	root.AddCommand(&cobra.Command{
		Use: "join",
		RunE: func(*cobra.Command, []string) error {
			return &client.RPCError{Reason: "unknown_library"}
		},
	})
	env.Prepare(root)
	cli.Run(t.Context(), root, []string{"join", "agm", "--home", "member", "--quiet"})
	log.expect(t, member, "advice", false)

	call := openPage(t, "member")
	for _, request := range []string{
		"GET /view/bar", "GET /view/home", "GET /view/studies", "GET /view/studies?study=agm",
		"GET /view/studies?study=amg", "GET /view/studies?report=agm", "GET /studies/report/amg",
		"POST /studies/join", "GET /view/home?signed", "GET /view/studies?signed",
	} {
		call(request)
		log.expect(t, member, request, strings.HasSuffix(request, "signed"))
	}
}

// openPage serves the page of a home, and returns a function that sends it a request.
func openPage(t *testing.T, home string) func(request string) []byte {
	cmd := exec.CommandContext(t.Context(), "cerberus", "web", "--no-browser", "--json",
		"--home", home)
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	var page struct {
		Links []string `json:"links"`
		Key   string   `json:"key"`
	}
	if err := json.NewDecoder(out).Decode(&page); err != nil {
		t.Fatal(err)
	}
	origin, code, _ := strings.Cut(page.Links[1], "/#code=")
	call := func(request string) []byte {
		method, target, _ := strings.Cut(request, " ")
		r, _ := http.NewRequest(method, origin+target, nil)
		r.Header.Set("Cerberus-Code", code)
		r.Header.Set("Authorization", "Bearer "+page.Key)
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return body
	}
	if err := json.Unmarshal(call("POST /enter"), &page); err != nil {
		t.Fatal(err)
	}
	return call
}
