package logcmd

import (
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// SetTime returns the part of the command that the admin signs.
func SetTime(req *cerberusv1.SetTimeRequest) *raftlogv1.SetTime {
	return &raftlogv1.SetTime{
		TimeMs: req.GetTimeMs(), FromMs: req.GetFromMs(), Corrections: req.GetCorrections(),
	}
}

// LiftBan returns the command that a request asks for.
func LiftBan(req *cerberusv1.LiftBanRequest) *raftlogv1.LiftBan {
	return &raftlogv1.LiftBan{Node: req.GetNode()}
}
