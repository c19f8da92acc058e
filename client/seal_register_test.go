package client_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
)

// silentNode fails the test if the client sends anything.
type silentNode struct{ t *testing.T }

func (n silentNode) RoundTrip(r *http.Request) (*http.Response, error) {
	n.t.Errorf("the client called %s", r.URL.Path)
	return nil, errors.ErrUnsupported
}

func TestRegisterRefusesSealedBrain(t *testing.T) {
	c, err := client.New(client.Config{Node: "http://127.0.0.1:1", Transport: silentNode{t}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	b := blindtest.New(t)
	_, err = admin.New(c).Register(t.Context(), 9, b.Module, b.Model)
	if !errors.Is(err, client.ErrUsage) || !strings.Contains(err.Error(), "seal publish") {
		t.Error(err)
	}
}
