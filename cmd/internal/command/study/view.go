package study

import (
	"cmp"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/internal/study"
)

// studyView is a study as the commands print it.
type studyView struct {
	Ref     string     `json:"ref"`
	Name    string     `json:"name"`
	Digest  abi.Digest `json:"digest"`
	Purpose string     `json:"purpose"`
	// Kind is "sites" or "people".
	Kind     string      `json:"kind"`
	Owner    abi.Address `json:"owner"`
	Issuer   abi.Address `json:"issuer,omitzero"`
	Ends     time.Time   `json:"ends"`
	Pay      string      `json:"pay"`
	Held     string      `json:"held"`
	Releases []string    `json:"releases"`
	// State is "running", "complete" or "ended". Status adds the cause or the missing parties.
	State  string `json:"state"`
	Status string `json:"status"`
	// Contributions is the node's count, without the withdrawn ones.
	Contributions uint32      `json:"contributions"`
	Parties       []partyView `json:"parties"`

	file *study.Study
}

// partyView has the steps of a site or an aggregator.
type partyView struct {
	Address     abi.Address `json:"address"`
	Name        string      `json:"name,omitempty"`
	You         bool        `json:"you"`
	Accepted    bool        `json:"accepted"`
	Contributed bool        `json:"contributed"`
	Checked     bool        `json:"checked"`
	Shared      bool        `json:"shared"`
}

func viewStudy(s *party.Session, st *party.Study, known party.Names) *studyView {
	node := st.Node.GetStudy()
	now := s.Now()
	v := &studyView{
		Ref: st.Ref(), Name: st.File.Name, Digest: st.Digest, Purpose: st.File.Purpose, Kind: "sites",
		Owner: st.Opening.Owner, Issuer: st.File.Issuer, Ends: st.File.Ends, Pay: st.File.Pay.String(),
		Held: cmp.Or(node.GetHeld(), "0"), Releases: st.File.Releases(), State: st.State(now),
		Status: st.Status(now, known), file: st.File,
		Contributions: node.GetContributions() - min(node.GetWithdrawn(), node.GetContributions()),
	}

	if st.File.People() {
		v.Kind = "people"
	}

	for _, who := range st.File.Aggregators {
		v.Parties = append(v.Parties, partyView{
			Address: who, Name: known[who], You: who == s.Client.Address(), Accepted: st.Accepted(who),
			Contributed: st.Contributed(who), Checked: st.Checked(who), Shared: st.Shared(who),
		})
	}

	return v
}
