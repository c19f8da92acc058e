package mandate_test

import (
	"encoding/hex"
	"errors"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/mandate"
	"github.com/cerberus-host/cerberus/internal/seal"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func sealRows(t testing.TB) []row {
	return []row{
		publishSealRow(t, testKey(t, 1), cluster(), seal.List),
		{
			"/cerberus.v1.SealService/RemoveSeal", &cerberusv1.RemoveSealRequest{Name: "watch"},
			raftlogv1.CommandType_COMMAND_TYPE_REMOVE_SEAL, &raftlogv1.RemoveSeal{Name: "watch"}, nil,
		},
	}
}

// publishSealRow returns the row of a record with one part.
func publishSealRow(t testing.TB, author *identity.Key, cluster []byte, kind seal.Kind) row {
	t.Helper()
	key, err := seal.GenerateKey()
	if err != nil {
		t.Fatal(err)
	}
	id, node, date := hex.EncodeToString(cluster), testKey(t, 7), time.UnixMilli(expiryMS)
	s, _, err := seal.Seal(seal.Record{
		Cluster: id, Name: "watch", Kind: kind, Author: author.Address(), Serial: 3, Date: date,
		LastDay: date, Members: []abi.Address{node.Address()}, Subject: abi.Digest{1},
	}, seal.Contents{Secret: []byte{1}}, []seal.Recipient{key.Recipient(id, node)}, author)
	if err != nil {
		t.Fatal(err)
	}
	parts := [][]byte{fill(2, 32)}
	return row{
		"/cerberus.v1.SealService/PublishSeal",
		&cerberusv1.PublishSealRequest{Record: s.Text(), PartDigests: parts, Brain: 5},
		raftlogv1.CommandType_COMMAND_TYPE_PUBLISH_SEAL,
		&raftlogv1.PublishSeal{
			Name: "watch", Serial: 3, Record: s.Text(), SubjectDigest: s.Subject[:],
			EnvelopeDigest: s.Envelope[:], PartDigests: parts, Brain: 5,
		},
		nil,
	}
}

func TestSealMustBeTheCallersOwn(t *testing.T) {
	for name, r := range map[string]row{
		"another author":   publishSealRow(t, testKey(t, 2), cluster(), seal.List),
		"another cluster":  publishSealRow(t, testKey(t, 1), []byte("other"), seal.List),
		"Brain with parts": publishSealRow(t, testKey(t, 1), cluster(), seal.Brain),
	} {
		signed := call(t, r.procedure, "application/proto", encode(t, r.request))
		err := mandate.Check(signed, cluster(), command(t, r.kind, r.command))
		if !errors.Is(err, mandate.ErrMandate) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
