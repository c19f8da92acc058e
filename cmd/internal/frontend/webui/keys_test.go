package webui

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// restore sends a file and a passphrase as a browser does.
func (v *visitor) restore(file []byte, passphrase string) (int, string) {
	v.tb.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	part, err := form.CreateFormFile("file", "key.age")
	if err != nil {
		v.tb.Fatal(err)
	}
	_, err = part.Write(file)
	if err := errors.Join(err, form.WriteField("passphrase", passphrase), form.Close()); err != nil {
		v.tb.Fatal(err)
	}
	r := httptest.NewRequestWithContext(v.tb.Context(), http.MethodPost,
		"http://127.0.0.1:80/keys/restore", &body)
	r.Header.Set("Authorization", "Bearer "+v.key)
	r.Header.Set("Content-Type", form.FormDataContentType())
	w := httptest.NewRecorder()
	v.server.ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

const testPassphrase = "three small yellow birds"

// TestKeyBackup: a key goes into a file that its passphrase opens, and comes back after it was
// removed. No page has a passphrase.
func TestKeyBackup(t *testing.T) {
	v := newVisitor(t)
	v.server.keys.work = 10
	if err := v.server.client.NewKey(client.DefaultKey, "ckks-13"); err != nil {
		t.Fatal(err)
	}
	before, err := v.server.client.ExportKey(client.DefaultKey, "ckks-13")
	if err != nil {
		t.Fatal(err)
	}
	form := url.Values{"key": {"default"}, "params": {"ckks-13"}, "passphrase": {testPassphrase}}
	code, page := v.call("POST /keys/backup", form)
	if code != http.StatusUnprocessableEntity || strings.Contains(page, testPassphrase) {
		t.Errorf("typed once: %d, %s", code, page)
	}
	form.Set("again", testPassphrase)
	_, page = v.call("POST /keys/backup", form)
	path := regexp.MustCompile(`data-save="([^"]+)"`).FindStringSubmatch(page)
	if path == nil || strings.Contains(page, testPassphrase) {
		t.Fatalf("no backup: %s", page)
	}
	if _, page := v.call("GET /keys/backup/other", nil); !strings.Contains(page, "newer one") {
		t.Errorf("another backup: %s", page)
	}
	_, file := v.call("GET "+path[1], nil)
	if _, page := v.restore([]byte(file), testPassphrase); !strings.Contains(page, "already") {
		t.Errorf("restored over a key: %s", page)
	}
	v.call("POST /keys/remove/default/ckks-13", nil)
	if code, page := v.restore([]byte(file), "another passphrase"); code == http.StatusOK ||
		strings.Contains(page, "another passphrase") {
		t.Errorf("another passphrase: %d, %s", code, page)
	}
	if code, page := v.restore([]byte(file), testPassphrase); code != http.StatusOK {
		t.Errorf("restored: %d, %s", code, page)
	}
	after, err := v.server.client.ExportKey(client.DefaultKey, "ckks-13")
	if err != nil || !bytes.Equal(before, after) {
		t.Errorf("another key came back: %v", err)
	}
}

func TestKeyFormsTakeNoNonsense(t *testing.T) {
	v := newVisitor(t)
	if _, page := v.restore(make([]byte, bodyBytesMax), ""); !strings.Contains(page, "too large") {
		t.Errorf("a large file: %s", page)
	}
	for name, file := range map[string]string{"none": "", "a text": "hello"} {
		if code, page := v.restore([]byte(file), "x"); code != http.StatusUnprocessableEntity {
			t.Errorf("%s: %d, %s", name, code, page)
		}
	}
	change := url.Values{"code": {client.ProblemSetupChanged}, "new": {hostile}}
	for what, form := range map[string]url.Values{
		"POST /keys/backup":                     {"passphrase": {"short"}, "again": {"short"}},
		"POST /keys/restore":                    {},
		"POST /keys/remove/nobody/ckks-13":      nil,
		"POST /keys/remove/..%2F..%2Fx/ckks-13": nil,
		"POST /keys/trust":                      {"digest": {hostile}},
		"POST /keys/distrust/x":                 nil,
		"POST /keys/accept":                     change,
	} {
		code, page := v.call(what, form)
		if code == http.StatusOK && !strings.Contains(page, `role="alert"`) ||
			strings.Contains(page, "<img") {
			t.Errorf("%s: %d, %s", what, code, page)
		}
	}
}

// fakePins remembers one Brain, and the node has another one.
type fakePins struct {
	lock     client.Lock
	status   cerberusv1.GetStatusResponse
	err      error
	accepted []client.Problem
}

func (f *fakePins) Pins() (*client.Lock, error) { return &f.lock, nil }

func (f *fakePins) AcceptChange(p client.Problem) error {
	f.accepted = append(f.accepted, p)
	return nil
}

func (f *fakePins) Connect(context.Context, bool) (*cerberusv1.GetStatusResponse, error) {
	return &f.status, f.err
}

func (f *fakePins) Brains(context.Context) ([]*cerberusv1.Brain, error) {
	now := abi.SumDigest([]byte("now"))
	return []*cerberusv1.Brain{
		{Number: 3, Name: "poet", ActiveModule: now[:]}, {Number: 4, Name: "retired"},
	}, nil
}

// TestPinsChange checks that both values are shown, and that only the shown change is accepted.
func TestPinsChange(t *testing.T) {
	v := newVisitor(t)
	old, now := abi.SumDigest([]byte("old")), abi.SumDigest([]byte("now"))
	cluster := strings.Repeat("07", 32)
	pins := &fakePins{status: cerberusv1.GetStatusResponse{ClusterId: bytes.Repeat([]byte{7}, 32)}}
	pins.lock = client.Lock{
		Clusters: map[string]string{"http://node": cluster},
		Brains: map[string]abi.Digest{
			cluster + "/poet": old, cluster + "/3": now, cluster + "/retired": old, "other/poet": old,
		},
		Setups: map[string]abi.Digest{cluster: old},
	}
	v.server.keys.pins = pins
	for _, v.lang = range languages {
		_, page := v.call("GET /view/keys", nil)
		if n := strings.Count(page, "POST /keys/accept"); n != 1 ||
			!strings.Contains(page, "<code>"+old.String()) ||
			!strings.Contains(page, "<code>"+now.String()) {
			t.Errorf("%d changes: %s", n, page)
		}
		// That the cluster proves nothing any more cannot be accepted.
		if strings.Count(page, `class="changed"`) != 2 {
			t.Errorf("no proofs: %s", page)
		}
	}
	v.call("POST /keys/accept", url.Values{
		"code": {client.ProblemBrainChanged}, "brain": {"poet"}, "old": {old.String()},
		"new": {now.String()}, "other": {"x"},
	})
	want := client.Problem{Code: client.ProblemBrainChanged, Values: map[string]string{
		"brain": "poet", "old": old.String(), "new": now.String(),
	}}
	if !reflect.DeepEqual(pins.accepted, []client.Problem{want}) {
		t.Errorf("accepted %+v", pins.accepted)
	}
	v.lang = "en"
	pins.err = errors.New("no route " + hostile)
	if _, page := v.call("GET /view/keys", nil); !strings.Contains(page, "is not responding") ||
		!strings.Contains(page, "poet") || strings.Contains(page, "<img") {
		t.Errorf("no node: %s", page)
	}
	pins.err = fmt.Errorf("%w: %w", client.ErrChanged, client.Problem{
		Code: client.ProblemCertificateChanged, Values: map[string]string{"node": hostile, "new": "x"},
	})
	if _, page := v.call("GET /view/keys", nil); !strings.Contains(page, "different node responds") ||
		strings.Contains(page, "<img") {
		t.Errorf("another node: %s", page)
	}
}
