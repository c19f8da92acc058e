package client

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/served"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// trouble makes an error happen, and says what its problem has to tell.
type trouble struct {
	happen func(t *testing.T, c *Client) error
	kind   error
	values map[string]string
}

// again has a pin made for one, and compared with two.
func again(one, two error) error { return errors.Join(one, two) }

func troubles(t *testing.T) map[string]trouble {
	t.Helper()
	key, setup := setupKey(t)
	one, two := abi.SumDigest([]byte("1")), abi.SumDigest([]byte("2"))
	node := abi.Address{1}
	return map[string]trouble{
		ProblemBrainChanged: {func(_ *testing.T, c *Client) error {
			return again(c.conn.PinModule(clusterA, "exam", one, false),
				c.conn.PinModule(clusterA, "exam", two, false))
		}, ErrChanged, map[string]string{"brain": "exam", "old": one.String(), "new": two.String()}},
		ProblemClusterChanged: {func(_ *testing.T, c *Client) error {
			return again(c.conn.PinCluster("a", false), c.conn.PinCluster("b", false))
		}, ErrChanged, map[string]string{"node": "http://node", "old": "a", "new": "b"}},
		ProblemSetupChanged: {func(_ *testing.T, c *Client) error {
			return again(c.conn.PinSetup(clusterA, one, false),
				c.conn.PinSetup(clusterA, abi.Digest{}, false))
		}, ErrChanged, map[string]string{"old": one.String()}},
		ProblemCertificateChanged: {func(_ *testing.T, c *Client) error {
			err := again(c.conn.PinNode("https://n", transport.ByAuthority), c.conn.PinNode("https://n", "0x1"))
			return base.WrapRPC("ask", connect.NewError(connect.CodeUnavailable, fmt.Errorf("dial: %w", err)))
		}, ErrChanged, map[string]string{"node": "https://n", "old": "authority", "new": "0x1"}},
		ProblemLibraryChanged: {func(_ *testing.T, c *Client) error {
			l := &served.Table{Conn: c.conn, Record: served.Record{Name: "law", Author: node, Serial: 2}}
			err := l.Pin(false)
			l.Record.Serial = 1
			return again(err, l.Pin(false))
		}, ErrChanged, map[string]string{"library": "law"}},
		ProblemOneNode: {func(_ *testing.T, c *Client) error {
			l := &served.Table{Conn: c.conn, Record: served.Record{Name: "law"}}
			l.Nodes = []*served.Node{{URL: "http://n"}, {}}
			err := l.Pin(false)
			l.Nodes = l.Nodes[:1]
			return again(err, l.Pin(false))
		}, ErrRefused, map[string]string{"library": "law", "node": "http://n"}},
		ProblemSigner: {func(*testing.T, *Client) error {
			record := new(seal.Signed)
			record.Name = "risk"
			return members.Signers{node}.Check(record)
		}, ErrRefused, map[string]string{"seal": "risk"}},
		ProblemSetupUntrusted: {func(_ *testing.T, c *Client) error {
			_, err := c.trustedSetup(one, nil, true)
			return err
		}, ErrSetup, map[string]string{"digest": one.String()}},
		ProblemDevelopmentSetup: {func(t *testing.T, c *Client) error {
			if _, err := c.TrustSetup(key); err != nil {
				t.Fatal(err)
			}
			_, err := c.trustedSetup(setup, nil, false)
			return err
		}, ErrSetup, map[string]string{"digest": setup.String(), "kind": "development"}},
		ProblemProof: {func(*testing.T, *Client) error {
			_, err := parseBundle([]byte("no bundle"))
			return err
		}, ErrAttestation, nil},
		ProblemUnproven: {func(*testing.T, *Client) error {
			return hasProof(new(cerberusv1.Task))
		}, ErrUnproven, nil},
		ProblemMisdescribed: {func(_ *testing.T, c *Client) error {
			c.described.add(one, []byte("{}"), nil)
			return c.described.check("exam", one, []byte("\x00asm\x01\x00\x00\x00"))
		}, ErrVerification, map[string]string{"brain": "exam"}},
		ProblemPrice: {func(*testing.T, *Client) error {
			return (&Brain{name: "exam", price: "0.05"}).agreed()
		}, ErrPrice, map[string]string{"brain": "exam", "price": "0.05", "allowed": "0"}},
		ProblemNoKey: {func(_ *testing.T, c *Client) error {
			_, err := c.ExportKey("work", "ckks-14")
			return err
		}, ErrMissing, map[string]string{"key": "work", "params": "ckks-14"}},
	}
}

// requestTroubles are those of a request to a Brain that takes cholesterol.
func requestTroubles(t *testing.T) map[string]trouble {
	t.Helper()
	texts, err := about.Parse([]byte(`{"about":1,"languages":{"en":{"inputs":{"chol":` +
		`{"unit":"mg/dl","min":50,"max":600,"other_units":{"mmol/l":38.67}}}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	b := &Brain{texts: texts, manifest: &abi.Manifest{
		Request: []abi.Field{{Name: "chol", Type: abi.FieldNumber}},
	}}
	return map[string]trouble{
		ProblemRange: {func(*testing.T, *Client) error {
			_, err := b.PublicArguments([]byte(`{"chol":7.4}`))
			return err
		}, ErrUsage, map[string]string{
			"field": "chol", "value": "7.4", "min": "50", "max": "600", "limits": "50 to 600",
			"unit": "mg/dl", "other_unit": "mmol/l", "write": "286.2",
		}},
		ProblemRequest: {func(*testing.T, *Client) error {
			_, err := b.PublicArguments([]byte(`{}`))
			return err
		}, ErrUsage, map[string]string{"field": "chol", "reason": "is missing"}},
		ProblemInput: {func(*testing.T, *Client) error {
			_, err := b.ReadRows(strings.NewReader("name,cholesterol\nAnn,200\n"), RowOptions{})
			return err
		}, ErrUsage, map[string]string{
			"kind": "near_column", "line": "1", "column": "6", "name": "cholesterol", "field": "chol",
		}},
		ProblemDeclined: {func(*testing.T, *Client) error {
			return b.encodeError(&hostcall.DeclinedError{Reason: "write\x1b English"})
		}, ErrUsage, map[string]string{"reason": "write\uFFFD English"}},
	}
}

// outerTroubles are those of nodes and disks.
func outerTroubles() map[string]trouble {
	return map[string]trouble{
		ProblemUnreachable: {func(t *testing.T, _ *Client) error {
			c, err := New(Config{Node: "http://127.0.0.1:1"})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			_, err = c.Connect(t.Context(), false)
			return err
		}, ErrUnreachable, nil},
		ProblemRefused: {func(t *testing.T, _ *Client) error {
			return raiseLevel(t.Context(), new(statusNode).dial(t))
		}, ErrRefused, map[string]string{
			"message": "the node is too old for this", "fix": "Install a newer cerberus there",
		}},
		ProblemWithheld: {func(*testing.T, *Client) error {
			b := &Brain{manifest: &abi.Manifest{Outputs: []abi.Output{{Name: "y", Bound: 1}}}}
			return b.checkScores(scores{"y": {2}}, nil)
		}, ErrRefused, nil},
		ProblemStore: {func(t *testing.T, _ *Client) error {
			dir, err := NewDirStore(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir.Root(), receiptFolder), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			return pinnerIn(dir).writeReceipt(&Receipt{Task: "1"})
		}, nil, map[string]string{"file": "receipts/1.json"}},
	}
}

// TestProblems makes every problem that the package names happen.
func TestProblems(t *testing.T) {
	all := troubles(t)
	maps.Copy(all, requestTroubles(t))
	maps.Copy(all, outerTroubles())
	for code := range problemCodes(t) {
		want, ok := all[code]
		if !ok {
			t.Errorf("nothing makes %q happen", code)
			continue
		}
		err := want.happen(t, pinner())
		var got Problem
		var same *Problem
		if !errors.As(err, &got) || !errors.As(err, &same) || got.Code != code || same.Code != code {
			t.Errorf("%s: %q in %v", code, got.Code, err)
		}
		if want.kind != nil && !errors.Is(err, want.kind) {
			t.Errorf("%s: %v is no %v", code, err, want.kind)
		}
		if want.values != nil && !maps.Equal(got.Values, want.values) {
			t.Errorf("%s: %q", code, got.Values)
		}
	}
	if _, err := pinner().conn.Store.Read("x"); errors.As(err, new(Problem)) {
		t.Error("a file that is not there is a problem")
	}
}

// problemCodes reads the constants of problem.go.
func problemCodes(t *testing.T) map[string]bool {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "problem.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	codes := make(map[string]bool)
	ast.Inspect(file, func(n ast.Node) bool {
		decl, ok := n.(*ast.GenDecl)
		if !ok || decl.Tok != token.CONST {
			return true
		}
		ast.Inspect(decl, func(n ast.Node) bool {
			if text, ok := n.(*ast.BasicLit); ok {
				code, err := strconv.Unquote(text.Value)
				codes[code] = err == nil
			}
			return true
		})
		return false
	})
	if len(codes) == 0 {
		t.Fatal("no constants")
	}
	return codes
}
