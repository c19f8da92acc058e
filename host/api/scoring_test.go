package api_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1/scorev1connect"
)

func TestCallsForServeAreToldWhereToGo(t *testing.T) {
	s := serve(t, &backend{}, nil)

	for path, explained := range map[string]bool{
		scorev1connect.ScoreServiceScoreProcedure:    true,
		scorev1connect.ScoreServiceDescribeProcedure: true,
		scorev1connect.ProofServiceGetProofProcedure: true,
		"/invocations":             true,
		"/models/risk/invocations": true,
		"/other":                   false,
	} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.URL+path,
			strings.NewReader("{}"))
		if err != nil {
			t.Fatal(err)
		}
		resp, err := s.Client().Do(req)
		if err != nil {
			t.Fatal(err)
		}

		body, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil || resp.StatusCode != http.StatusNotFound ||
			strings.Contains(string(body), "cerberus serve") != explained {
			t.Errorf("%s: got %s %s, %v", path, resp.Status, body, err)
		}
	}
}
