package mandate_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/mandate"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const expiryMS = 1_800_000_000_000

func cluster() []byte { return []byte("cluster") }

func testKey(t testing.TB, b byte) *identity.Key {
	t.Helper()
	k, err := identity.GenerateKey(bytes.NewReader(bytes.Repeat([]byte{b, 3, 5}, 400)))
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// fill returns n bytes.
func fill(b byte, n int) []byte { return bytes.Repeat([]byte{b}, n) }

// row is a call that a client makes, and the command that a node makes of it.
type row struct {
	procedure string
	request   proto.Message
	kind      raftlogv1.CommandType
	command   proto.Message
	// open are the fields that do not follow from the request.
	open []protoreflect.Name
}

func rows(t testing.TB) []row {
	return slices.Concat(nodeRows(), blobRows(t), brainRows(t), taskRows(t), libraryRows(),
		networkRows(), sealRows(t), studyRows(), studyBlobRows(t))
}

func nodeRows() []row {
	return []row{
		{
			"/cerberus.v1.NodeService/SetRole",
			&cerberusv1.SetRoleRequest{Address: fill(1, 20), Role: 2, Grant: true},
			raftlogv1.CommandType_COMMAND_TYPE_SET_ROLE,
			&raftlogv1.SetRole{Address: fill(1, 20), Role: 2, Grant: true}, nil,
		},
		{
			"/cerberus.v1.NodeService/AddToken",
			&cerberusv1.AddTokenRequest{SecretDigest: fill(1, 32), LifeMs: 5000, Miner: true},
			raftlogv1.CommandType_COMMAND_TYPE_ADD_TOKEN,
			&raftlogv1.AddToken{SecretDigest: fill(1, 32), ExpiresMs: expiryMS + 5000, Miner: true}, nil,
		},
		{
			"/cerberus.v1.NodeService/SetPolicy",
			&cerberusv1.SetPolicyRequest{OpenToClients: new(false), AttemptsMax: new(uint32(4))},
			raftlogv1.CommandType_COMMAND_TYPE_SET_POLICY,
			&raftlogv1.SetPolicy{Policy: &raftlogv1.Policy{AttemptsMax: 4}, Changed: []uint32{3, 5}}, nil,
		},
		{
			"/cerberus.v1.NodeService/CreateBackup", &cerberusv1.CreateBackupRequest{},
			raftlogv1.CommandType_COMMAND_TYPE_NOTE_ACTION, &raftlogv1.NoteAction{Action: 1}, nil,
		},
		{
			"/cerberus.v1.NodeService/RestoreBackup",
			&cerberusv1.RestoreBackupRequest{Digest: fill(1, 32)},
			raftlogv1.CommandType_COMMAND_TYPE_NOTE_ACTION,
			&raftlogv1.NoteAction{Action: 2, Subject: fill(1, 32)}, nil,
		},
		{
			"/cerberus.v1.NodeService/TransferLeadership",
			&cerberusv1.TransferLeadershipRequest{Address: fill(1, 20)},
			raftlogv1.CommandType_COMMAND_TYPE_NOTE_ACTION,
			&raftlogv1.NoteAction{Action: 3, Subject: fill(1, 20)}, nil,
		},
		{
			"/cerberus.v1.NodeService/RemoveNode", &cerberusv1.RemoveNodeRequest{Address: fill(1, 20)},
			raftlogv1.CommandType_COMMAND_TYPE_REMOVE_NODE,
			&raftlogv1.RemoveNode{Address: fill(1, 20)}, nil,
		},
	}
}

func blobRows(t testing.TB) []row {
	client := testKey(t, 1).Address()
	up := blob.Upload{Digest: abi.Digest(fill(1, 32)), Bytes: 77, Kind: 4, Owner: client}
	id := up.ID()
	return []row{
		{
			"/cerberus.v1.BlobService/CommitUpload", &cerberusv1.CommitUploadRequest{
				UploadId: id[:], Regions: []string{"north"},
			},
			raftlogv1.CommandType_COMMAND_TYPE_COMMIT_BLOB,
			&raftlogv1.CommitBlob{
				Digest: up.Digest[:], SizeBytes: 77, Kind: 4, Owner: client[:], ExpiresMs: 12,
				Holders: [][]byte{fill(1, 20)}, Regions: []string{"north"},
			},
			[]protoreflect.Name{"expires_ms", "holders"},
		},
		{
			"/cerberus.v1.BlobService/RevokeBlob", &cerberusv1.RevokeBlobRequest{Digest: fill(1, 32)},
			raftlogv1.CommandType_COMMAND_TYPE_REVOKE_BLOB,
			&raftlogv1.RevokeBlob{Digest: fill(1, 32)}, nil,
		},
	}
}

func brainRows(t testing.TB) []row {
	client := testKey(t, 1).Address()
	return []row{
		{
			"/cerberus.v1.BrainService/RegisterModule",
			&cerberusv1.RegisterModuleRequest{Brain: 7, ModuleDigest: fill(1, 32)},
			raftlogv1.CommandType_COMMAND_TYPE_REGISTER_MODULE,
			&raftlogv1.RegisterModule{
				Brain: 7, ModuleDigest: fill(1, 32), Author: client[:], Name: "mood",
			},
			[]protoreflect.Name{
				"name", "manifest_digest", "model_digest", "model_parts", "params", "variants", "version",
			},
		},
		{
			"/cerberus.v1.BrainService/ActivateModule",
			&cerberusv1.ActivateModuleRequest{Brain: 7, ModuleDigest: fill(1, 32)},
			raftlogv1.CommandType_COMMAND_TYPE_ACTIVATE_MODULE,
			&raftlogv1.ActivateModule{Brain: 7, ModuleDigest: fill(1, 32)}, nil,
		},
		{
			"/cerberus.v1.BrainService/RetireBrain", &cerberusv1.RetireBrainRequest{Brain: 7},
			raftlogv1.CommandType_COMMAND_TYPE_RETIRE_BRAIN, &raftlogv1.RetireBrain{Brain: 7}, nil,
		},
		{
			"/cerberus.v1.BrainService/SetBrainQuorum",
			&cerberusv1.SetBrainQuorumRequest{Brain: 7, VerdictQuorum: 3},
			raftlogv1.CommandType_COMMAND_TYPE_SET_BRAIN_QUORUM,
			&raftlogv1.SetBrainQuorum{Brain: 7, VerdictQuorum: 3}, nil,
		},
	}
}

func taskRows(t testing.TB) []row {
	client := testKey(t, 1).Address()
	task := logcmd.TaskID(cluster(), client, fill(9, 16))
	return []row{
		{
			"/cerberus.v1.TaskService/SubmitTask",
			&cerberusv1.SubmitTaskRequest{
				Brain: 7, ModuleDigest: fill(1, 32), PlanDigest: fill(2, 32),
				Arguments: []*cerberusv1.Argument{{Name: "b", Value: "1"}, {Name: "a", Value: "2"}},
				Inputs: []*cerberusv1.NamedBlob{
					{Name: "y", Digest: fill(3, 32), Bytes: 5}, {Name: "x", Digest: fill(4, 32)},
				},
				KeySet: fill(5, 32), IdempotencyKey: fill(9, 16), Attestation: 2,
				SetupDigest: fill(6, 32), Regions: []string{"south", "north"}, ProofVersion: 2,
				MaxPrice: "0.05", Payer: fill(7, 20),
			},
			raftlogv1.CommandType_COMMAND_TYPE_SUBMIT_TASK,
			&raftlogv1.SubmitTask{
				TaskId: task[:], Brain: 7, ModuleDigest: fill(1, 32), PlanDigest: fill(2, 32),
				Args: []*raftlogv1.Arg{{Name: "a", Value: "2"}, {Name: "b", Value: "1"}},
				Inputs: []*raftlogv1.NamedDigest{
					{Name: "x", Digest: fill(4, 32)}, {Name: "y", Digest: fill(3, 32)},
				},
				KeysetDigest: fill(5, 32), Client: client[:], IdempotencyKey: fill(9, 16), Attestation: 2,
				SetupDigest: fill(6, 32), Regions: []string{"north", "south"}, ProofVersion: 2,
				MaxPrice: 50_000, Payer: fill(7, 20), OrderSignature: fill(8, 65),
			},
			[]protoreflect.Name{"order_signature"},
		},
		{
			"/cerberus.v1.TaskService/CancelTask", &cerberusv1.CancelTaskRequest{Id: fill(1, 32)},
			raftlogv1.CommandType_COMMAND_TYPE_CANCEL_TASK,
			&raftlogv1.CancelTask{TaskId: fill(1, 32)}, nil,
		},
		{
			"/cerberus.v1.TaskService/RemoveTask", &cerberusv1.RemoveTaskRequest{Id: fill(1, 32)},
			raftlogv1.CommandType_COMMAND_TYPE_REMOVE_TASK,
			&raftlogv1.RemoveTask{TaskId: fill(1, 32)}, nil,
		},
	}
}

func networkRows() []row {
	return []row{
		{
			"/cerberus.v1.AccountService/SetBudget",
			&cerberusv1.SetBudgetRequest{Address: fill(1, 20), Payer: fill(2, 20), MonthlyWork: 9},
			raftlogv1.CommandType_COMMAND_TYPE_SET_BUDGET,
			&raftlogv1.SetBudget{Address: fill(1, 20), Payer: fill(2, 20), MonthlyWork: 9}, nil,
		},
		{
			"/cerberus.v1.AccountService/EraseNames", &cerberusv1.EraseNamesRequest{Address: fill(1, 20)},
			raftlogv1.CommandType_COMMAND_TYPE_ERASE_NAMES,
			&raftlogv1.EraseNames{Address: fill(1, 20)}, nil,
		},
		{
			"/cerberus.v1.NetworkService/SetNetwork",
			&cerberusv1.SetNetworkRequest{Terms: &cerberusv1.Terms{
				PaidOn: 2, MinerShare: 80, ValidatorShare: 8, OwnerShare: 10, FundShare: 2,
				BondPrices: 10, Licences: true, Transfers: true,
			}},
			raftlogv1.CommandType_COMMAND_TYPE_SET_NETWORK,
			&raftlogv1.SetNetwork{Terms: &raftlogv1.Terms{
				PaidOn: 2, MinerShare: 80, ValidatorShare: 8, OwnerShare: 10, FundShare: 2,
				BondPrices: 10, Licences: true, Transfers: true,
			}}, nil,
		},
		{
			"/cerberus.v1.NetworkService/IssueUnits",
			&cerberusv1.IssueUnitsRequest{To: fill(1, 20), Amount: "12.5", Note: "start", FromFund: true},
			raftlogv1.CommandType_COMMAND_TYPE_ISSUE_UNITS,
			&raftlogv1.IssueUnits{To: fill(1, 20), Amount: 12_500_000, Note: "start", FromFund: true}, nil,
		},
		{
			"/cerberus.v1.NetworkService/CorrectUnits",
			&cerberusv1.CorrectUnitsRequest{
				Receipt: 7, To: fill(1, 20), Note: "a false proof", Takings: []*cerberusv1.Taking{
					{From: fill(3, 20), Amount: "1"}, {From: fill(2, 20), Amount: "0.5"},
				},
			},
			raftlogv1.CommandType_COMMAND_TYPE_CORRECT_UNITS,
			&raftlogv1.CorrectUnits{
				Receipt: 7, To: fill(1, 20), Note: "a false proof", Takings: []*raftlogv1.Taking{
					{From: fill(2, 20), Amount: 500_000}, {From: fill(3, 20), Amount: 1_000_000},
				},
			}, nil,
		},
	}
}

func libraryRows() []row {
	return []row{
		{
			"/cerberus.v1.LibraryService/PublishLibrary",
			&cerberusv1.PublishLibraryRequest{Name: "handbook", Serial: 3, HeaderDigest: fill(1, 32)},
			raftlogv1.CommandType_COMMAND_TYPE_PUBLISH_LIBRARY,
			&raftlogv1.PublishLibrary{
				Name: "handbook", Serial: 3, HeaderDigest: fill(1, 32), PartDigests: [][]byte{fill(2, 32)},
			},
			[]protoreflect.Name{"part_digests"},
		},
		{
			"/cerberus.v1.LibraryService/RemoveLibrary", &cerberusv1.RemoveLibraryRequest{Name: "handbook"},
			raftlogv1.CommandType_COMMAND_TYPE_REMOVE_LIBRARY,
			&raftlogv1.RemoveLibrary{Name: "handbook"}, nil,
		},
	}
}

func encode(t testing.TB, m proto.Message) []byte {
	t.Helper()
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// call signs a body as a client does.
func call(t testing.TB, procedure, contentType string, body []byte) identity.Call {
	t.Helper()
	signed := testKey(t, 1).SignRequest(identity.Request{
		Procedure: procedure, ContentType: contentType, Body: abi.SumDigest(body),
		Cluster: cluster(), Nonce: identity.Nonce{1, 2, 3}, ExpiryMS: expiryMS,
	})
	return identity.Call{
		Procedure: procedure, ContentType: contentType, Body: body, Signature: signed.String(),
	}
}

// command puts a body in the envelope that the client's signature allows.
func command(t testing.TB, kind raftlogv1.CommandType, body proto.Message) *raftlogv1.Command {
	t.Helper()
	client, nonce := testKey(t, 1).Address(), identity.Nonce{1, 2, 3}
	return &raftlogv1.Command{
		Type: kind, Body: encode(t, body),
		Request: &raftlogv1.Request{Signer: client[:], Nonce: nonce[:], ExpiryMs: expiryMS},
	}
}

func TestCommandFollowsFromTheCall(t *testing.T) {
	for _, r := range rows(t) {
		signed := call(t, r.procedure, "application/proto", encode(t, r.request))
		if err := mandate.Check(signed, cluster(), command(t, r.kind, r.command)); err != nil {
			t.Errorf("%s: %v", r.procedure, err)
		}
	}
}

// TestNewerFieldsMayBeAbsent: clusters of lower levels have no such fields.
func TestNewerFieldsMayBeAbsent(t *testing.T) {
	r := taskRows(t)[0]
	task, ok := r.command.(*raftlogv1.SubmitTask)
	if !ok {
		t.Fatalf("the first row is %T", r.command)
	}
	task.ProofVersion, task.MaxPrice, task.Payer, task.OrderSignature = 0, 0, nil, nil
	signed := call(t, r.procedure, "application/proto", encode(t, r.request))
	if err := mandate.Check(signed, cluster(), command(t, r.kind, task)); err != nil {
		t.Error(err)
	}
}

// A node that changes anything that the client decided about is found out.
func TestEveryFieldIsHeldToTheCall(t *testing.T) {
	for _, r := range rows(t) {
		signed := call(t, r.procedure, "application/proto", encode(t, r.request))
		fields := r.command.ProtoReflect().Descriptor().Fields()
		for i := range fields.Len() {
			f := fields.Get(i)
			forged := proto.Clone(r.command)
			alter(forged.ProtoReflect(), f)
			err := mandate.Check(signed, cluster(), command(t, r.kind, forged))
			if open := slices.Contains(r.open, f.Name()); open != (err == nil) ||
				(!open && !errors.Is(err, mandate.ErrMandate)) {
				t.Errorf("%s: %s may be changed: %t, got %v", r.procedure, f.Name(), open, err)
			}
		}
		unknown := proto.Clone(r.command)
		unknown.ProtoReflect().SetUnknown([]byte{0xf8, 0x3f, 1}) // field 1023
		err := mandate.Check(signed, cluster(), command(t, r.kind, unknown))
		if !errors.Is(err, mandate.ErrMandate) {
			t.Errorf("%s: a field of a newer version: %v", r.procedure, err)
		}
	}
}

// alter gives a field another value than it has.
func alter(m protoreflect.Message, f protoreflect.FieldDescriptor) {
	switch {
	case f.IsList() && f.Message() != nil:
		list := m.Mutable(f).List()
		list.Append(list.NewElement())
	case f.IsList() && f.Kind() == protoreflect.BytesKind:
		m.Mutable(f).List().Append(protoreflect.ValueOfBytes([]byte{1}))
	case f.IsList() && f.Kind() == protoreflect.Uint32Kind:
		m.Mutable(f).List().Append(protoreflect.ValueOfUint32(9))
	case f.IsList():
		m.Mutable(f).List().Append(protoreflect.ValueOfString("elsewhere"))
	case f.Message() != nil:
		inner := m.Mutable(f).Message()
		alter(inner, inner.Descriptor().Fields().Get(0))
	case f.Kind() == protoreflect.BytesKind:
		changed := append(bytes.Clone(m.Get(f).Bytes()), 0)
		changed[0]++
		m.Set(f, protoreflect.ValueOfBytes(changed[:max(1, len(changed)-1)]))
	case f.Kind() == protoreflect.StringKind:
		m.Set(f, protoreflect.ValueOfString(m.Get(f).String()+"x"))
	case f.Kind() == protoreflect.BoolKind:
		m.Set(f, protoreflect.ValueOfBool(!m.Get(f).Bool()))
	case f.Kind() == protoreflect.EnumKind:
		m.Set(f, protoreflect.ValueOfEnum(m.Get(f).Enum()+1))
	case f.Kind() == protoreflect.Uint32Kind:
		m.Set(f, protoreflect.ValueOfUint32(uint32(m.Get(f).Uint()+1)))
	case f.Kind() == protoreflect.Uint64Kind:
		m.Set(f, protoreflect.ValueOfUint64(m.Get(f).Uint()+1))
	default:
		m.Set(f, protoreflect.ValueOfInt64(m.Get(f).Int()+1))
	}
}

func TestRequestIsTheSignedOne(t *testing.T) {
	r := rows(t)[0]
	body := encode(t, r.request)
	good := call(t, r.procedure, "application/proto", body)
	for name, change := range map[string]func(*identity.Call, *raftlogv1.Command){
		"signer":  func(_ *identity.Call, c *raftlogv1.Command) { c.Request.Signer = fill(1, 20) },
		"nonce":   func(_ *identity.Call, c *raftlogv1.Command) { c.Request.Nonce = fill(1, 16) },
		"expiry":  func(_ *identity.Call, c *raftlogv1.Command) { c.Request.ExpiryMs++ },
		"missing": func(_ *identity.Call, c *raftlogv1.Command) { c.Request = nil },
		"type": func(_ *identity.Call, c *raftlogv1.Command) {
			c.Type = raftlogv1.CommandType_COMMAND_TYPE_SET_POLICY
		},
		"body":           func(_ *identity.Call, c *raftlogv1.Command) { c.Body = []byte{0xff} },
		"procedure":      func(s *identity.Call, _ *raftlogv1.Command) { s.Procedure += "s" },
		"signed body":    func(s *identity.Call, _ *raftlogv1.Command) { s.Body = body[1:] },
		"content type":   func(s *identity.Call, _ *raftlogv1.Command) { s.ContentType = "application/json" },
		"no signature":   func(s *identity.Call, _ *raftlogv1.Command) { s.Signature = "" },
		"another's call": func(s *identity.Call, _ *raftlogv1.Command) { *s = otherCall(t, r.procedure, body) },
	} {
		forged, cmd := good, command(t, r.kind, r.command)
		change(&forged, cmd)
		if err := mandate.Check(forged, cluster(), cmd); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if err := mandate.Check(good, []byte("other"), command(t, r.kind, r.command)); err == nil {
		t.Error("a call for another cluster is accepted")
	}
}

func otherCall(t *testing.T, procedure string, body []byte) identity.Call {
	t.Helper()
	signed := testKey(t, 2).SignRequest(identity.Request{
		Procedure: procedure, ContentType: "application/proto", Body: abi.SumDigest(body),
		Cluster: cluster(), Nonce: identity.Nonce{1, 2, 3}, ExpiryMS: expiryMS,
	})
	return identity.Call{
		Procedure: procedure, ContentType: "application/proto", Body: body,
		Signature: signed.String(),
	}
}

// Clients speak several protocols; the signature covers the body as each of them sends it.
func TestEveryProtocolIsRead(t *testing.T) {
	r := rows(t)[0]
	binaryBody := encode(t, r.request)
	jsonBody, err := protojson.Marshal(r.request)
	if err != nil {
		t.Fatal(err)
	}
	framed := func(flags byte, b []byte) []byte {
		return append(binary.BigEndian.AppendUint32([]byte{flags}, uint32(len(b))), b...)
	}
	for _, c := range []struct {
		contentType string
		body        []byte
		ok          bool
	}{
		{"application/proto", binaryBody, true},
		{"application/json", jsonBody, true},
		{"application/json; charset=utf-8", jsonBody, true},
		{"application/grpc", framed(0, binaryBody), true},
		{"application/grpc-web+json", framed(0, jsonBody), true},
		{"application/grpc+proto", framed(1, binaryBody), false},
		{"application/grpc", framed(0, binaryBody)[:9], false},
		{"application/grpc", append(framed(0, binaryBody), 0), false},
		{"application/grpc", nil, false},
		{"application/json", binaryBody, false},
		{"text/plain", binaryBody, false},
		{"", binaryBody, false},
	} {
		signed := call(t, r.procedure, c.contentType, c.body)
		err := mandate.Check(signed, cluster(), command(t, r.kind, r.command))
		if (err == nil) != c.ok {
			t.Errorf("%q with %d bytes: %v", c.contentType, len(c.body), err)
		}
	}
}

// A call that names no limit is good for no command: one without numbers of fields replaces the
// whole policy.
func TestPolicyWithoutLimits(t *testing.T) {
	const procedure = "/cerberus.v1.NodeService/SetPolicy"
	signed := call(t, procedure, "application/proto", nil)
	for _, body := range []*raftlogv1.SetPolicy{{}, {Policy: &raftlogv1.Policy{}}} {
		cmd := command(t, raftlogv1.CommandType_COMMAND_TYPE_SET_POLICY, body)
		if err := mandate.Check(signed, cluster(), cmd); !errors.Is(err, mandate.ErrMandate) {
			t.Errorf("%v: %v", body, err)
		}
	}
}

// A token may not outlive what the admin signed.
func TestTokenLife(t *testing.T) {
	r := rows(t)[1]
	signed := call(t, r.procedure, "application/proto", encode(t, r.request))
	for ms, ok := range map[int64]bool{expiryMS: true, expiryMS + 5000: true, expiryMS + 5001: false} {
		token := proto.Clone(r.command).(*raftlogv1.AddToken)
		token.ExpiresMs = ms
		if err := mandate.Check(signed, cluster(), command(t, r.kind, token)); (err == nil) != ok {
			t.Errorf("until %d: %v", ms, err)
		}
	}
}

// FuzzCheck looks for a command that passes without being the one that the client asked for.
func FuzzCheck(f *testing.F) {
	r := rows(f)[0]
	signed := call(f, r.procedure, "application/proto", encode(f, r.request))
	good := command(f, r.kind, r.command)
	f.Add(encode(f, good))
	f.Fuzz(func(t *testing.T, raw []byte) {
		cmd := &raftlogv1.Command{}
		if proto.Unmarshal(raw, cmd) != nil || mandate.Check(signed, cluster(), cmd) != nil {
			return
		}
		got := &raftlogv1.SetRole{}
		if err := proto.Unmarshal(cmd.GetBody(), got); err != nil || !proto.Equal(got, r.command) {
			t.Fatalf("%v passes", got)
		}
	})
}
