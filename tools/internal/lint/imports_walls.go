package lint

// Walls returns what no row can say: what must not be reached through others.
func Walls() []Wall {
	return []Wall{
		{From: "abi", To: protobufLib, Why: "guests compile the contract"},
		{From: "client", To: "raftstore/...", Why: "a client holds no cluster state"},
		{From: "client", To: raftLib, Why: "a client holds no cluster state"},
		{From: "client", To: bboltLib, Why: "a client holds no cluster state"},
		{From: "plugins/...", To: wazeroLib, Why: "a Brain builds a computation, it never runs one"},
		{From: "sdk-wasm/...", To: wazeroLib, Why: "authors test without a sandbox"},
		{From: "fhe", To: lattigoLib, Why: "one package alone knows the FHE library"},
		{From: "fhe/squeeze", To: lattigoLib, Why: "one package alone knows the FHE library"},
		{From: "cmd/cerberus", To: puregoLib, Why: "it is linked statically; cmd/cerberus-gpu is not"},
		{From: "raftstore/...", To: wazeroLib, Why: "applying a log entry runs no guest"},
		{From: "raftstore/...", To: lattigoLib, Why: "applying a log entry computes nothing encrypted"},
		{From: "plugins/...", To: lattigoLib, Why: "a Brain builds a computation, it never runs one"},
		{From: "host/validator", To: "fhe/lattigo", Why: "whoever validates believes no kernel"},
		{From: "host/validator", To: "proofs/prover", Why: "a verifier is small"},
		{From: "proofs/verifier", To: "proofs/prover", Why: "a verifier is small"},
		{From: "proofs/verifier", To: lattigoLib, Why: "whoever validates believes no kernel"},
		{From: "host/api", To: "raftstore/...", Why: "handlers declare the interfaces that they need"},
	}
}
