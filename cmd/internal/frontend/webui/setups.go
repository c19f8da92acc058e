package webui

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

// setupsView are the setups whose proofs the person believes.
type setupsView struct {
	List []setupView
	// Cluster is the digest of the cluster's setup, if the person does not trust it; empty also if no
	// node answers.
	Cluster string
	// Trials tells that trial setups count until the program ends.
	Trials bool
	// Typed is the user's input, and Problem the translation key of its validation error.
	Typed, Problem string
}

// setupView is a trusted setup.
type setupView struct{ client.Setup }

// Made is the key of a text about who made it.
func (s setupView) Made() string {
	switch s.Kind {
	case "":
		return "keys.made-unknown"
	case "development":
		return "keys.made-trial"
	case "operator":
		return "keys.made-operator"
	case "ceremony":
		return "keys.made-together"
	default:
		return "keys.made-openly"
	}
}

func (s *Server) viewSetups(n node) (out setupsView, err error) {
	list, err := s.client.Setups()
	if err != nil {
		return out, err
	}
	out.Trials = s.gateway().AllowsDevelopmentSetup()
	if d, err := abi.DigestFromBytes(n.status.GetSetup().GetDigest()); err == nil {
		out.Cluster = d.String()
	}
	for _, setup := range list {
		out.List = append(out.List, setupView{setup})
		if setup.Digest.String() == out.Cluster {
			out.Cluster = ""
		}
	}
	return out, nil
}

// trustSetup trusts a setup by a digest that the user obtained out of band.
func (s *Server) trustSetup(v *visit) (part, error) {
	typed := strings.TrimSpace(v.PostFormValue("digest"))
	d, wrong := abi.ParseDigest(typed)
	if wrong == nil {
		if err := s.client.TrustSetupDigest(d); err != nil {
			return part{}, err
		}
	}
	out, err := s.viewSetups(s.askNode(v.Context()))
	if wrong == nil || err != nil {
		return part{template: "setups", data: out}, err
	}
	out.Typed, out.Problem = abi.Printable(typed, saidBytesMax), "keys.no-digest"
	return part{template: "setups", data: out, status: http.StatusUnprocessableEntity}, nil
}

// allowTrials has trial setups count until the program ends.
func (s *Server) allowTrials(v *visit) (part, error) {
	s.gateway().AllowDevelopmentSetup()
	out, err := s.viewSetups(s.askNode(v.Context()))
	return part{template: "setups", data: out}, err
}

// removeSetup ends the trust in a setup.
func (s *Server) removeSetup(v *visit) (part, error) {
	d, err := abi.ParseDigest(v.PathValue("digest"))
	if err != nil {
		return part{}, fmt.Errorf("%w: %w", client.ErrUsage, err)
	}
	if err := s.client.RemoveSetup(d); err != nil {
		return part{}, err
	}
	out, err := s.viewSetups(s.askNode(v.Context()))
	return part{template: "setups", data: out}, err
}
