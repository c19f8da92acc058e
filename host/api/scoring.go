package api

import "net/http"

// explainScoring tells the callers that mistake a node for `cerberus serve` where to go. The status
// is that of any unknown path, which Connect and gRPC report as unimplemented.
func explainScoring(mux *http.ServeMux) {
	explain := func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "404 page not found: this is a node, which takes only encrypted rows; run "+
			"`cerberus serve NAME --node THIS_NODE` on your own machine, and send this call to the "+
			"address that it prints", http.StatusNotFound)
	}

	mux.HandleFunc("/cerberus.score.v1.ScoreService/", explain)
	mux.HandleFunc("/cerberus.score.v1.ProofService/", explain)
	mux.HandleFunc("/invocations", explain)
	mux.HandleFunc("/models/{model}/invocations", explain)
}
