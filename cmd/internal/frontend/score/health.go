package score

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect"
	"connectrpc.com/grpchealth"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1/scorev1connect"
)

// The codes of the reasons that the server finds by itself.
const (
	reasonStarting    = "starting"
	reasonStopping    = "stopping"
	reasonUnreachable = "unreachable"
	reasonReplies     = "replies_unavailable"
	reasonRepliesFull = "replies_full"
	reasonRecord      = "record_unavailable"
	reasonWithdrawn   = "withdrawn"
	reasonOther       = "failure"
)

// A reason explains a failed probe to a caller without the key. Its text is constant, because
// errors contain amounts, addresses and the words of nodes.
type reason struct {
	code, text string
	// aliases are the codes of further errors with this reason.
	aliases []string
	// reopens reports that each check with this result opens the model again.
	reopens bool
	// remedy is that of a call that fails for this reason.
	remedy remedy
	// shared reports that the cause lies in what all replicas use: the vendor's nodes, the store, the
	// quota or the account. Other causes follow from one process's flags, version, clock or spending.
	shared bool
}

// reasonOf classifies the error of an unready server.
func reasonOf(err error) reason {
	code := codeOf(err)
	if isOutage(err) {
		code = reasonUnreachable
	} else if errors.Is(err, client.ErrNotPinned) {
		code = reasonWithdrawn
	}

	return reasonWithCode(code)
}

func reasonWithCode(code string) reason {
	for _, r := range reasons() {
		if r.code == code || slices.Contains(r.aliases, code) {
			return r
		}
	}
	return reason{code: reasonOther, text: "the server's log has the cause"}
}

func reasons() []reason {
	own := func(code, text string) reason {
		return reason{code: code, text: text, remedy: tryElsewhere}
	}
	outage := func(code, text string, aliases ...string) reason {
		return reason{code: code, text: text, aliases: aliases, remedy: awaitRecovery, shared: true}
	}
	spent := func(code, text string, aliases ...string) reason {
		return reason{code: code, text: text, aliases: aliases, remedy: giveUp, shared: true}
	}

	return []reason{
		{code: reasonStarting, text: "the models are not open yet", remedy: awaitStart},
		own(reasonStopping, "the server is shutting down"),
		own("permission_denied", "the identity is wrong, or its role was revoked"),
		own("signature_expired", "the clock differs from the cluster's"),
		own(gateway.CodeBudget, "the server's budget is spent"),
		own(client.ProblemPrice, "the price exceeds the limit"),
		own("loss_limit", "too many payments have bought no answer"),
		own(reasonRecord, "the directory of --record is full or cannot be written"),
		{code: "seal_expired", text: "the model's seal has expired", reopens: true, remedy: tryElsewhere},
		{
			code: client.ProblemSigner, text: "no --signer is a member of the model's seal", reopens: true,
			remedy: tryElsewhere,
		},
		{
			code: reasonWithdrawn, text: "the model or its version is not offered", reopens: true,
			remedy: tryElsewhere,
			aliases: []string{
				"unknown_seal", "seal_replaced", "unknown_module", "module_not_active",
				gateway.CodeUnknownBrain, gateway.CodeModule, client.ProblemBrainChanged,
			},
		},

		outage(reasonUnreachable, "too few nodes respond", "member_absent"),
		outage(gateway.CodeDiskFull, "the nodes' disks are full"),
		outage(gateway.CodeStorageQuota, "the identity's storage quota is full"),
		outage(reasonReplies, "the store of --replies is unavailable"),
		outage(reasonRepliesFull, "the store of --replies is full"),

		spent(quotaUsedUp, "the identity has no quota left"),
		spent("too_few_units", "the account has too few units"),
		spent("budget_spent", "the account's monthly work budget is spent"),
		spent(gateway.CodeAllowance, "the allowance is spent or has ended", "allowance_spent"),
	}
}

// isShared reports whether an error would equally stop every other replica with this identity.
func isShared(err error) bool {
	return !isOwnDespiteCode(err) && (reasonOf(err).shared || isVendorBusy(err))
}

// codeOf returns the stable code of an error, which may be empty.
func codeOf(err error) string { return statusOf(err).Meta().Get(codeHeader) }

func unavailablef(code, format string, args ...any) error {
	return withCode(code, errorf(connect.CodeUnavailable, format, args...))
}

// checkRunning returns an error unless the server has started and is not stopping.
func (s *Server) checkRunning() error {
	if s.stopping.Load() {
		return unavailablef(reasonStopping, "the server is finishing its last calls")
	}
	return s.startup.err()
}

// modelFaults returns the results of the latest checks of m, each nil or the error that one row
// would get. The most fundamental one is first.
func (s *Server) modelFaults(m *model) []error {
	faults := m.lastCondition().faults(s.config.Now())

	price, quota := m.terms()
	if quota != nil && *quota == 0 {
		faults = append(faults, m.quotaError(0, 1))
	}
	faults = append(faults, s.checkRecord(m))
	return append(faults, s.config.Gateway.CheckBudget(price, m.brain.QuestionsMin()))
}

// faults is modelFaults for the server, and for the model with a name or for all if it is empty.
// Like all probes, it uses no network.
func (s *Server) faults(name string) []error {
	if err := s.checkRunning(); err != nil {
		return []error{err}
	}

	var faults []error
	for _, m := range s.models {
		if name == "" || name == m.Name {
			faults = append(faults, s.modelFaults(m)...)
		}
	}
	return append(faults, s.checkReplies())
}

// checkReady returns nil if a call could succeed.
func (s *Server) checkReady(name string) error { return cmp.Or(s.faults(name)...) }

// checkReplica returns an error if another replica could do better than this one. It looks past
// shared faults, which could otherwise hide one of its own.
func (s *Server) checkReplica(name string) error {
	// Until a call could have succeeded, a wrong address or payer looks like a shared fault.
	if s.checkReadyOnce() != nil {
		return s.checkReady(name)
	}

	for _, err := range s.faults(name) {
		if err != nil && !isShared(err) {
			return err
		}
	}
	return nil
}

// checkReadyOnce returns nil from the first time that a call could succeed until the shutdown.
func (s *Server) checkReadyOnce() error {
	if s.wasReady.Load() {
		return s.checkRunning()
	}

	err := s.checkReady("")
	if err == nil {
		s.wasReady.Store(true)
	}
	return err
}

// noteReadiness logs the models that are not ready, and their recovery.
func (s *Server) noteReadiness() {
	if s.stopping.Load() {
		return
	}
	_ = s.checkReadyOnce() // A success counts even if no probe sees it.

	for _, m := range s.models {
		err := cmp.Or(s.modelFaults(m)...)
		if err == nil {
			if m.loggedUnready.Swap(false) {
				s.config.Log.Info("a model is ready again", "model", m.Name)
			}
			continue
		}

		const message = "a model is not ready"
		if code := reasonOf(err).code; s.logDue(message, m.Name, code) {
			m.loggedUnready.Store(true)
			s.config.Log.Warn(message, "model", m.Name, "code", code, "error", statusOf(err).Message())
		}
	}
}

// addProbes adds the health checks that both listeners have.
func (s *Server) addProbes(mux *http.ServeMux) {
	mux.HandleFunc("GET /ping", s.pingStarted)
	mux.HandleFunc("GET /readyz", s.readyz)
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, r *http.Request) {
		s.writeProbe(w, r, nil)
	})
}

// pingStarted is [Server.ping] once the keys are ready.
func (s *Server) pingStarted(w http.ResponseWriter, r *http.Request) {
	if err := cmp.Or(s.startup.wait(r.Context()), s.checkRunning()); err != nil {
		s.writeProbe(w, r, err)
		return
	}
	s.ping(w, r)
}

func (s *Server) readyz(w http.ResponseWriter, r *http.Request) {
	switch name := r.PathValue("model"); {
	case name != "" && !slices.Contains(s.names(), name):
		http.NotFound(w, r)
	case r.URL.Query().Has("once"):
		s.writeProbe(w, r, s.checkReadyOnce())
	case r.URL.Query().Has("replica"):
		s.writeProbe(w, r, s.checkReplica(name))
	default:
		s.writeProbe(w, r, s.checkReady(name))
	}
}

// writeProbe answers a health check. Only a caller with the key gets the error's own message.
func (s *Server) writeProbe(w http.ResponseWriter, r *http.Request, err error) {
	if err == nil {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		fmt.Fprintln(w, "ok")
		return
	}

	why := reasonOf(err)
	text := why.code + ": " + why.text
	if s.authorized(r) {
		text += "\n" + statusOf(err).Message()
	}
	w.Header().Set(codeHeader, why.code)
	http.Error(w, text, http.StatusServiceUnavailable)
}

// grpcHealth offers each probe as a service of gRPC's health protocol.
type grpcHealth struct{ server *Server }

// Check implements [grpchealth.Checker].
func (h grpcHealth) Check(
	ctx context.Context, req *grpchealth.CheckRequest,
) (*grpchealth.CheckResponse, error) {
	var serving bool
	switch req.Service {
	case "", scorev1connect.ScoreServiceName:
		serving = h.server.startup.wait(ctx) == nil
	case "livez":
		serving = true
	case "readyz":
		serving = h.server.checkReady("") == nil
	case "readyz-once":
		serving = h.server.checkReadyOnce() == nil
	case "readyz-replica":
		serving = h.server.checkReplica("") == nil
	default:
		return nil, errorf(connect.CodeNotFound, "unknown service %.80q", req.Service)
	}

	if !serving {
		return &grpchealth.CheckResponse{Status: grpchealth.StatusNotServing}, nil
	}
	return &grpchealth.CheckResponse{Status: grpchealth.StatusServing}, nil
}

// Watch implements [grpchealth.Watcher] by polling. The handler sends only changes.
func (grpcHealth) Watch(
	ctx context.Context, _ *grpchealth.CheckRequest, onChange func(),
) (stop func(), _ error) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		for retry.Sleep(ctx, time.Second) == nil {
			onChange()
		}
	}()
	return cancel, nil
}
