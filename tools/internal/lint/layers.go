package lint

// Layers returns the layers of docs/ARCHITECTURE.md as space-separated package patterns. A package
// belongs to the first layer that matches it, and imports only its own layer and earlier ones.
func Layers() []string {
	return []string{
		"abi/... proto/...",
		"fhe/...",
		"proofs/...",
		"library/...",
		"raftstore/...",
		"host/...",
		"client/...",
		"sdk-wasm/...",
		"plugins/...",
		"cmd/internal/...",
		"cmd/...",
		"test/... tools/... examples/...",
	}
}

// ImporterOrder returns the stages of the importer, as docs/ARCHITECTURE.md lists them.
func ImporterOrder() Order {
	return Order{
		Dir: "cmd/internal/author/importer",
		Stages: []string{
			"num", "show", "spec", "graph", "inputs", "split", "judge", "report", "draft", "examine",
			"ensemble", "exact network terms",
		},
	}
}

// ClientOrder returns the order of the client's packages, as docs/ARCHITECTURE.md lists them.
func ClientOrder() Order {
	return Order{
		Dir: "client/internal",
		Stages: []string{
			"base keycount reasons language/answer language/enrol language/supply",
			"effort retry", "transport", "connection keyring voucher", "members served language",
			"journal seals", "exchange libraries lists", "codec", "ckks garbled",
		},
	}
}

const (
	cliPackages     = "cmd/internal/cli/..."
	commandPackages = "cmd/internal/command/*"
)

const (
	protobufLib = "google.golang.org/protobuf/..."
	lattigoLib  = "github.com/tuneinsight/lattigo/v5/..."
	wazeroLib   = "github.com/tetratelabs/wazero/..."
	raftLib     = "github.com/hashicorp/raft/..."
	bboltLib    = "go.etcd.io/bbolt/..."
	puregoLib   = "github.com/ebitengine/purego"
)

// Walls returns the dependencies that are forbidden even through other packages. Rules about direct
// imports are in the depguard section of .golangci.yml.
func Walls() []Wall {
	const (
		stateless = "a client holds no cluster state"
		records   = "a Brain records a computation and never executes it"
		oneFHE    = "only fhe/lattigo uses the FHE library"
		noKernel  = "verification must not trust an FHE kernel"
		small     = "a verifier must stay small"
		payments  = "the paid exchange knows no encryption"
		shared    = "every layer may import internal"
		apart     = "commands share code through cli or the package that owns its subject"
		noFlags   = "a package that owns a subject knows no command line"
	)
	return []Wall{
		{From: "abi", To: protobufLib, Why: "a guest may compile the contract"},
		{From: "client", To: "raftstore/...", Why: stateless},
		{From: "client", To: raftLib, Why: stateless},
		{From: "client", To: bboltLib, Why: stateless},
		{From: "client/internal/exchange", To: "fhe/...", Why: payments},
		{From: "client/internal/exchange", To: "internal/seal/face", Why: payments},
		{From: "client/internal/exchange", To: "internal/seal/blind", Why: payments},
		{From: "client/internal/exchange", To: "client/internal/keyring", Why: payments},
		{From: "plugins/...", To: wazeroLib, Why: records},
		{From: "plugins/...", To: lattigoLib, Why: records},
		{From: "sdk-wasm/...", To: wazeroLib, Why: "authors test without a sandbox"},
		{From: "fhe", To: lattigoLib, Why: oneFHE},
		{From: "fhe/squeeze", To: lattigoLib, Why: oneFHE},
		{From: "library/...", To: "proofs/...", Why: "searches are not attested"},
		{From: "cmd/cerberus", To: puregoLib, Why: "it is linked statically; cmd/cerberus-gpu is not"},
		{From: "cmd/internal/...", To: commandPackages, Why: apart},
		{
			From: "cmd/internal/...", Except: cliPackages + " cmd/internal/command/...",
			To: cliPackages, Why: noFlags,
		},
		{From: "raftstore/...", To: wazeroLib, Why: "applying a log entry runs no guest"},
		{From: "raftstore/...", To: lattigoLib, Why: "applying a log entry runs no FHE operation"},
		{From: "host/validator", To: "fhe/lattigo", Why: noKernel},
		{From: "host/validator", To: "proofs/prover", Why: small},
		{From: "proofs/verifier", To: "proofs/prover", Why: small},
		{From: "proofs/verifier", To: lattigoLib, Why: noKernel},
		{From: "host/api", To: "raftstore/...", Why: "it authenticates calls, and the services hold the state"},
		{From: "internal/...", To: "client/...", Why: shared},
		{From: "internal/...", To: "raftstore/...", Why: shared},
	}
}
