package publish

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/seal"
)

const (
	authoredSample    = "testdata/formats/v1/seal-terms.json"
	historySample     = "testdata/formats/v1/seal-history.json"
	pendingSample     = "testdata/formats/v1/seal-pending.json"
	ordersSample      = "testdata/formats/v1/seal-orders.json"
	movesSample       = "testdata/formats/v1/seal-moves.json"
	sealPinsSample    = "testdata/formats/v1/seals.lock"
	sealModulesSample = "testdata/formats/v1/seals-modules.lock"
)

// The samples were written once, and every later version has to read all their fields.
func TestStoredSealFormats(t *testing.T) {
	quotas := seal.Quotas{Accounts: map[abi.Address]uint64{{1}: 10}, Anybody: 3}
	newest := map[abi.Address]seals.SeenRecord{{1}: {Serial: 7, Record: abi.Digest{4}}}
	module := seals.SeenModule{Members: []abi.Address{{6}}, Several: true}
	for path, c := range map[string]struct{ want, got any }{
		authoredSample: {&authored{
			Format: authoredFormat, Serial: 8,
			Published: &publishedSeal{
				sealSubject: sealSubject{seal.List, abi.Digest{2}, []abi.Digest{{3}}, 13, false},
				Serial:      7, Record: abi.Digest{4}, Secret: abi.Digest{8}, SecretID: abi.Digest{5},
				Quotas: quotas, Valid: time.Hour,
				Recipients: []seal.Recipient{{Member: abi.Address{6}, Text: "age1pq1", Signature: []byte{7}}},
			},
		}, new(authored)},
		pendingSample: {&authored{
			Format:  authoredFormat,
			Pending: &publishedSeal{VersionOf: "risk", Renewable: true, Orders: []string{"A-1"}},
		}, new(authored)},
		ordersSample: {&orderBook{Format: authoredFormat, ReadMS: 9, Orders: map[string]storedOrder{
			"A-1": {abi.Address{1}, "5 questions to risk, order A-1", true, "0.05", new(uint64(3))},
		}}, new(orderBook)},
		movesSample: {&authored{
			Format: authoredFormat,
			Published: &publishedSeal{Moves: map[abi.Address]movedQuota{{1}: {
				To: abi.Address{2}, Quota: 10, Granted: 6, ClosedMS: 9, Done: true,
				Spent: map[abi.Address]spentShare{{6}: {Questions: 4, Confirmed: true}},
			}}},
		}, new(authored)},
		historySample: {&secretHistory{
			Format: authoredFormat, Holders: []abi.Address{{6}}, AllowCopy: true,
			Granted: map[abi.Address]seal.Quotas{{6}: quotas},
		}, new(secretHistory)},
		sealPinsSample: {map[string]seals.Pin{
			"cluster/watch": {
				Author: abi.Address{1}, Newest: newest,
				Several: true,
			},
		}, new(map[string]seals.Pin)},
		sealModulesSample: {map[string]seals.Pin{
			"cluster/risk": {
				Author: abi.Address{1}, Newest: newest,
				Modules:      map[abi.Digest]seals.SeenModule{{5}: module},
				LatestModule: abi.Digest{5},
			},
		}, new(map[string]seals.Pin)},
	} {
		want, err := json.MarshalIndent(c.want, "", "  ")
		if err != nil {
			t.Fatal(err)
		}
		if goldentest.Missing(path) {
			goldentest.Equal(t, path, string(want)+"\n", "")
		}
		stored, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(stored, c.got)
		}
		got, _ := json.MarshalIndent(c.got, "", "  ") //nolint:errchkjson // it is compared
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s is read as %s, %v", path, got, err)
		}
	}
}

// FuzzSealStore uses any bytes as an author's terms, a secret's history and the pins.
func FuzzSealStore(f *testing.F) {
	for _, path := range []string{authoredSample, movesSample, historySample, sealPinsSample} {
		sample, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(sample)
	}
	f.Add([]byte(`{"cluster/watch": null}`))
	record := &seal.Signed{Record: seal.Record{
		Cluster: "cluster", Name: "watch", Author: abi.Address{1}, Serial: 9,
		Members: []abi.Address{{6}},
	}}
	f.Fuzz(func(t *testing.T, data []byte) {
		c := &Client{conn: &connection.Conn{Env: base.Env{Store: new(base.MemStore)}}}
		if err := c.conn.Store.Write(connection.SealsFile, data); err != nil {
			t.Fatal(err)
		}
		if a := new(authored); c.readSealFile(connection.SealsFile, a, &a.Format) == nil &&
			a.Published != nil &&
			len(a.Published.members()) != len(a.Published.Recipients) {
			t.Error("a recipient has no member")
		}
		if h := new(secretHistory); c.readSealFile(connection.SealsFile, h, &h.Format) == nil &&
			h.grant(&record.Record, seal.Quotas{Anybody: 1}, 13, false) == nil && !h.AllowCopy &&
			h.Granted[record.Members[0]].Anybody == 0 {
			t.Error("a share was not recorded")
		}
		if seals.Remember(c.conn, record, client.SealOptions{}) != nil {
			return
		}
		older := *record
		older.Serial--
		if seals.Remember(c.conn, &older, client.SealOptions{AcceptNew: true}) == nil {
			t.Error("a lower serial was accepted")
		}
	})
}

// A node that keeps its key in a new cluster counts from zero there.
func TestInheritedGrantsOfSameMember(t *testing.T) {
	const inputs = 100
	record := &seal.Record{Members: []abi.Address{{6}}}
	var old, h secretHistory
	if err := old.grant(record, seal.Quotas{Anybody: 60}, inputs, false); err != nil {
		t.Fatal(err)
	}
	h.inherit("old", &old)
	if err := h.grant(record, seal.Quotas{Anybody: 41}, inputs, false); !errors.Is(err,
		client.ErrUsage) {
		t.Errorf("grant of 60 and 41 answers = %v, want ErrUsage", err)
	}
	h.inherit("old", &old)
	if err := h.grant(record, seal.Quotas{Anybody: 40}, inputs, false); err != nil {
		t.Errorf("grant of 60 and 40 answers = %v", err)
	}
}
