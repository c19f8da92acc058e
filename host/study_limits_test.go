package host_test

import (
	"time"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/study/ballot"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

func studyLimits() []limit {
	return []limit{
		{"sites of a study", signed.SitesMax},
		{"aggregators of a study of people", signed.AggregatorsMax},
		{"people in a study", signed.PeopleMax},
		{"sums in a site's contribution", study.NumbersMax},
		{"sums in a person's contribution", study.BallotNumbersMax},
		{"coefficients of a regression", study.CoefficientsMax},
		{"members in an issuer's list", credential.MembersMax},
		{"an issuer's list", bytesOf(credential.ListBytesMax)},
		{"a study file", bytesOf(signed.FileBytesMax)},
		{"a contribution or a share", bytesOf(api.StudyBlobBytesMax)},
		{"credentials that wait for verification at one node", ballot.QueueMax},
		{"studies of a cluster, including ended ones that are kept", state.StudiesMax},
		{"studies of one owner", state.StudiesPerOwnerMax},
		{"contributions to all studies", state.ContributionsMax},
		{"contributions to the studies of one owner", state.ContributionsPerOwnerMax},
		{"time until a study's end date", state.StudyAheadMaxMS * time.Millisecond},
		{"time for checks and shares after the end date", state.StudyGraceMS * time.Millisecond},
		{"retention of contributions after a study", state.ContributionKeptMS * time.Millisecond},
		{"retention of an ended study and its shares", state.StudyKeptMS * time.Millisecond},
	}
}
