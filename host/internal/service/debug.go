package service

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"runtime"
	"runtime/pprof"
	"time"

	"github.com/cerberus-host/cerberus/host/api"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	cpuProfileSecondsDefault = 10
	// debugLeaderTimeout is how long a debug call waits for the current roles.
	debugLeaderTimeout = 2 * time.Second
)

// Debug returns the backend of DebugService. diagnose collects the node's diagnostics.
func (s *Service) Debug(
	diagnose func() (*cerberusv1.GetDiagnosticsResponse, error),
) cerberusv1connect.DebugServiceHandler {
	return debugBackend{s.base, diagnose}
}

type debugBackend struct {
	*base

	diagnose func() (*cerberusv1.GetDiagnosticsResponse, error)
}

// authorize admits admins and logs the call. Without a leader it uses this node's own state, which
// may still list an admin whose role was revoked since.
func (b debugBackend) authorize(ctx context.Context, caller api.Caller, what string) error {
	if err := b.once(caller); err != nil {
		return err
	}
	if b.Raft.Ready() {
		limited, cancel := context.WithTimeout(ctx, debugLeaderTimeout)
		defer cancel()
		// It only brings the state up to date. Its failure leaves the state as it is.
		_ = b.Raft.Read(limited, func(*state.View) error { return nil })
	}
	err := b.Raft.ReadStale(func(v *state.View) error { return need(v, caller, state.RoleAdmin) })
	if err != nil {
		return refusal(err)
	}
	b.Log.InfoContext(ctx, "an admin requested debug data", "admin", caller.Address, "data", what)
	return nil
}

// GetDiagnostics implements DebugService.
func (b debugBackend) GetDiagnostics(
	ctx context.Context, _ *cerberusv1.GetDiagnosticsRequest,
) (*cerberusv1.GetDiagnosticsResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.authorize(ctx, caller, "diagnostics"); err != nil {
		return nil, err
	}
	return b.diagnose()
}

// GetProfile implements DebugService.
func (b debugBackend) GetProfile(
	ctx context.Context, req *cerberusv1.GetProfileRequest,
) (*cerberusv1.GetProfileResponse, error) {
	caller := api.CallerFrom(ctx)
	err := b.authorize(ctx, caller, req.GetKind().String())
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	switch req.GetKind() {
	case cerberusv1.ProfileKind_PROFILE_KIND_CPU:
		seconds := cmp.Or(req.GetSeconds(), cpuProfileSecondsDefault)
		err = profileCPU(ctx, &out, time.Duration(seconds)*time.Second)
	case cerberusv1.ProfileKind_PROFILE_KIND_HEAP:
		runtime.GC() // the profile describes the heap as of the last collection
		err = pprof.Lookup("heap").WriteTo(&out, 0)
	default:
		err = pprof.Lookup("goroutine").WriteTo(&out, 0)
	}
	if err != nil {
		return nil, err
	}
	self := b.Self()
	return &cerberusv1.GetProfileResponse{Node: self[:], Profile: out.Bytes()}, nil
}

func profileCPU(ctx context.Context, w io.Writer, d time.Duration) error {
	if pprof.StartCPUProfile(w) != nil {
		return api.Refuse(api.Busy, "", "another CPU profile is being taken")
	}
	defer pprof.StopCPUProfile()
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return refusal(ctx.Err())
	}
}
