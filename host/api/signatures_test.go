package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/cerberus-host/cerberus/abi"
)

// signedProcedures are the calls that must be signed.
func signedProcedures() []string {
	return []string{
		"/cerberus.v1.NodeService/SetRole", "/cerberus.v1.NodeService/AddToken",
		"/cerberus.v1.NodeService/RemoveNode", "/cerberus.v1.NodeService/TransferLeadership",
		"/cerberus.v1.NodeService/CreateBackup", "/cerberus.v1.NodeService/RestoreBackup",
		"/cerberus.v1.NodeService/RaiseLevel", "/cerberus.v1.NodeService/SetPolicy",
		"/cerberus.v1.NodeService/ListAuditRecords",
		"/cerberus.v1.BlobService/StartUpload", "/cerberus.v1.BlobService/PutChunk",
		"/cerberus.v1.BlobService/CommitUpload", "/cerberus.v1.BlobService/RevokeBlob",
		"/cerberus.v1.BrainService/RegisterModule", "/cerberus.v1.BrainService/ActivateModule",
		"/cerberus.v1.BrainService/RetireBrain", "/cerberus.v1.BrainService/SetBrainQuorum",
		"/cerberus.v1.TaskService/SubmitTask", "/cerberus.v1.TaskService/GetTask",
		"/cerberus.v1.TaskService/WatchTask", "/cerberus.v1.TaskService/CancelTask",
		"/cerberus.v1.TaskService/ListTasks", "/cerberus.v1.TaskService/RemoveTask",
		"/cerberus.v1.TaskService/GetPlacement", "/cerberus.v1.TaskService/ConfirmTasks",
		"/cerberus.v1.LibraryService/PublishLibrary", "/cerberus.v1.LibraryService/RemoveLibrary",
		"/cerberus.v1.LibraryService/GetLibrary", "/cerberus.v1.LibraryService/Scan",
		"/cerberus.v1.SealService/PublishSeal", "/cerberus.v1.SealService/RemoveSeal",
		"/cerberus.v1.MemberService/GetRecipient", "/cerberus.v1.MemberService/ConfirmSeal",
		"/cerberus.v1.MemberService/GetQuota", "/cerberus.v1.MemberService/Evaluate",
		"/cerberus.v1.MemberService/Run",
		"/cerberus.v1.StudyService/OpenStudy", "/cerberus.v1.StudyService/EndorseStudy",
		"/cerberus.v1.StudyService/AcceptStudy", "/cerberus.v1.StudyService/Contribute",
		"/cerberus.v1.StudyService/Withdraw", "/cerberus.v1.StudyService/CheckStudy",
		"/cerberus.v1.StudyService/GiveShare", "/cerberus.v1.StudyService/EndStudy",
		"/cerberus.v1.StudyService/ReadStudyBlob",
		"/cerberus.v1.LanguageService/LoadMatrices",
		"/cerberus.v1.DebugService/GetProfile", "/cerberus.v1.DebugService/GetDiagnostics",
		"/cerberus.v1.TimeService/SetTime", "/cerberus.v1.TimeService/LiftBan",
		"/cerberus.v1.ExamService/RecordScore", "/cerberus.v1.ExamService/EndExam",
		"/cerberus.v1.CheckpointService/GetReceiptHashes", "/cerberus.v1.CheckpointService/ReclaimBrain",
		"/cerberus.v1.PoolService/SetPool", "/cerberus.v1.PoolService/SetPoolStake",
		"/cerberus.v1.PoolService/SetBrainMembers", "/cerberus.v1.WorkerService/Poll",
		"/cerberus.v1.WorkerService/Fetch", "/cerberus.v1.WorkerService/Report",
		"/cerberus.v1.VoucherService/Pay", "/cerberus.v1.VoucherService/CloseSession",
		"/cerberus.v1.AccountService/GetAccount",
		"/cerberus.v1.AccountService/ListAccounts",
		"/cerberus.v1.AccountService/ListReceipts",
		"/cerberus.v1.AccountService/GetReceipt",
		"/cerberus.v1.AccountService/SetBudget",
		"/cerberus.v1.AccountService/EraseNames",
		"/cerberus.v1.NetworkService/SetNetwork",
		"/cerberus.v1.NetworkService/IssueUnits",
		"/cerberus.v1.NetworkService/CorrectUnits",
	}
}

// procedure is a call of the public API.
type procedure struct {
	path    string
	streams bool
}

// allProcedures finds the calls of every service of the public API.
func allProcedures() []procedure {
	var list []procedure
	protoregistry.GlobalFiles.RangeFilesByPackage("cerberus.v1",
		func(file protoreflect.FileDescriptor) bool {
			for i := range file.Services().Len() {
				service := file.Services().Get(i)
				for j := range service.Methods().Len() {
					m := service.Methods().Get(j)
					list = append(list, procedure{
						"/" + string(service.FullName()) + "/" + string(m.Name()), m.IsStreamingServer(),
					})
				}
			}
			return true
		})
	return list
}

// anonymously calls a procedure whose handler does nothing but answer, and says whether the call
// reached it.
func anonymously(t *testing.T, p procedure) (reached bool) {
	t.Helper()
	interceptors := connect.WithInterceptors(signatures{})
	var handler http.Handler = connect.NewUnaryHandler(p.path,
		func(context.Context, *connect.Request[emptypb.Empty]) (
			*connect.Response[emptypb.Empty], error,
		) {
			reached = true
			return connect.NewResponse(&emptypb.Empty{}), nil
		}, interceptors)
	contentType, body := "application/json", "{}"
	if p.streams {
		handler = connect.NewServerStreamHandler(p.path, func(context.Context,
			*connect.Request[emptypb.Empty], *connect.ServerStream[emptypb.Empty],
		) error {
			reached = true
			return nil
		}, interceptors)
		contentType, body = "application/connect+json", "\x00\x00\x00\x00\x02{}"
	}
	r := httptest.NewRequest(http.MethodPost, p.path, strings.NewReader(body))
	r.Header.Set("Content-Type", contentType)
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, r)
	if !reached && !strings.Contains(w.Body.String(), "must be signed") {
		t.Errorf("%s: %d %s", p.path, w.Code, w.Body)
	}
	return reached
}

// TestEveryCallIsSignedOrOpen: whoever adds a call decides who may make it.
func TestEveryCallIsSignedOrOpen(t *testing.T) {
	all := allProcedures()
	if len(all) != len(signedProcedures())+len(openProcedures()) {
		t.Errorf("there are %d calls, and %d in both lists", len(all),
			len(signedProcedures())+len(openProcedures()))
	}
	for _, p := range all {
		open := slices.Contains(openProcedures(), p.path)
		if open == slices.Contains(signedProcedures(), p.path) {
			t.Errorf("%s must be in one of two lists: openProcedures if everybody may call it, else "+
				"signedProcedures", p.path)
		}
		if reached := anonymously(t, p); reached != open {
			t.Errorf("%s without a signature reached its handler: %t", p.path, reached)
		}
	}
}

// TestDenialNamesTheSigner: a signature over the wrong bytes recovers to another address, and only
// that address reveals the mistake.
func TestDenialNamesTheSigner(t *testing.T) {
	signer := abi.Address{0xab, 1}
	named := "not yours; the call was signed by " + signer.String()
	for _, c := range []struct {
		caller        abi.Address
		reason        Reason
		message, want string
	}{
		{signer, PermissionDenied, "not yours", named},
		{signer, PermissionDenied, signer.String() + " lacks a role", signer.String() + " lacks a role"},
		{signer, UnknownTask, "no task", "no task"},
		{abi.Address{}, PermissionDenied, "not yours", "not yours"},
	} {
		const path = "/cerberus.v1.BlobService/StatBlob"
		interceptors := connect.WithInterceptors(&errorInterceptor{}, signatures{})
		refusal := &Error{Reason: c.reason, Message: c.message}
		unary := connect.NewUnaryHandler(path, func(context.Context, *connect.Request[emptypb.Empty]) (
			*connect.Response[emptypb.Empty], error,
		) {
			return nil, refusal
		}, interceptors)
		stream := connect.NewServerStreamHandler(path, func(context.Context,
			*connect.Request[emptypb.Empty], *connect.ServerStream[emptypb.Empty],
		) error {
			return refusal
		}, interceptors)
		for _, call := range []struct {
			handler           http.Handler
			contentType, body string
		}{
			{unary, "application/json", "{}"},
			{stream, "application/connect+json", "\x00\x00\x00\x00\x02{}"},
		} {
			ctx := WithCaller(t.Context(), Caller{Address: c.caller})
			r := httptest.NewRequestWithContext(ctx, http.MethodPost, path, strings.NewReader(call.body))
			r.Header.Set("Content-Type", call.contentType)
			w := httptest.NewRecorder()
			call.handler.ServeHTTP(w, r)
			if !strings.Contains(w.Body.String(), `"message":"`+c.want+`"`) {
				t.Errorf("%s: got %s, want the message %q", call.contentType, w.Body, c.want)
			}
		}
	}
}
