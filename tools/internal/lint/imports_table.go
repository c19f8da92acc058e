package lint

// Full paths of the libraries that the table names.
const (
	protobufLib    = "google.golang.org/protobuf/..."
	validateGen    = "buf.build/gen/go/bufbuild/protovalidate/..."
	validateLib    = "buf.build/go/protovalidate"
	connectLib     = "connectrpc.com/connect"
	lattigoLib     = "github.com/tuneinsight/lattigo/v5/..."
	wazeroLib      = "github.com/tetratelabs/wazero/..."
	gnarkLib       = "github.com/consensys/gnark/..."
	gnarkCryptoLib = "github.com/consensys/gnark-crypto/..."
	raftLib        = "github.com/hashicorp/raft/..."
	hclogLib       = "github.com/hashicorp/go-hclog"
	bboltLib       = "go.etcd.io/bbolt/..."
	secp256k1Lib   = "github.com/decred/dcrd/dcrec/secp256k1/v4/..."
	sha3Lib        = "golang.org/x/crypto/sha3"
	ageLib         = "filippo.io/age/..."
	normLib        = "golang.org/x/text/unicode/norm"
	encodingLib    = "golang.org/x/text/encoding/..."
	tlogLib        = "golang.org/x/mod/sumdb/tlog"
	termLib        = "golang.org/x/term"
	cpuLib         = "golang.org/x/sys/cpu"
	unixLib        = "golang.org/x/sys/unix"
	windowsLib     = "golang.org/x/sys/windows"
	puregoLib      = "github.com/ebitengine/purego"
	minioLib       = "github.com/minio/minio-go/v7/..."
	prometheusLib  = "github.com/prometheus/client_golang/prometheus/..."
	cobraLib       = "github.com/spf13/cobra"
	htmlLib        = "golang.org/x/net/html/..."
	flateLib       = "github.com/klauspost/compress/flate"
	zstdLib        = "github.com/klauspost/compress/zstd"
	testscriptLib  = "github.com/rogpeppe/go-internal/testscript"
	publicAPI      = "proto/gen/cerberus/v1/..."
	peerAPI        = "proto/gen/cerberus/peer/v1/..."
	raftLogAPI     = "proto/gen/cerberus/raftlog/v1"
	onnxFormat     = "proto/gen/onnx"
)

// ImportTable returns the table of docs/ARCHITECTURE.md: the packages of ours, what
// each may import of ours and of others. Arrows point up: a row names only packages
// of rows above it.
func ImportTable() []Row {
	return append(lowerRows(), upperRows()...)
}

// lowerRows are the packages below the node: contracts, arithmetic, guests, state.
func lowerRows() []Row {
	return []Row{
		{Path: "abi"},
		{Path: "internal/suggest"},
		{Path: "abi/about", Ours: []string{"abi", "internal/suggest"}},
		{Path: "proto/gen/cerberus/v1", Third: []string{protobufLib, validateGen}},
		{
			Path:  "proto/gen/cerberus/v1/cerberusv1connect",
			Ours:  []string{"proto/gen/cerberus/v1"},
			Third: []string{connectLib},
		},
		{Path: "proto/gen/cerberus/raftlog/v1", Third: []string{protobufLib, validateGen}},
		{
			Path:  "proto/gen/cerberus/peer/v1",
			Ours:  []string{raftLogAPI},
			Third: []string{protobufLib, validateGen},
		},
		{
			Path:  "proto/gen/cerberus/peer/v1/peerv1connect",
			Ours:  []string{"proto/gen/cerberus/peer/v1"},
			Third: []string{connectLib},
		},
		{Path: onnxFormat, Third: []string{protobufLib}},
		{Path: "cmd/internal/author/onnx", Ours: []string{onnxFormat}, Third: []string{protobufLib}},
		{Path: "internal/recipe"},
		{Path: "internal/recipe/sample"},
		{Path: "sdk-wasm/go", Ours: []string{"sdk-wasm/go/..."}},
		{
			Path: "internal/recipe/follow", Ours: []string{"internal/recipe", "sdk-wasm/go"},
			Tests: []string{"internal/recipe/fit", "internal/recipe/sample", "sdk-wasm/braintest"},
		},
		{
			Path: "internal/recipe/guest",
			Ours: []string{"internal/recipe", "internal/recipe/follow", "sdk-wasm/go"},
		},
		{Path: "sdk-wasm/go/example/*", Ours: []string{"sdk-wasm/go"}},
		{Path: "sdk-wasm"},
		{Path: "plugins", Ours: []string{"abi"}, Tests: []string{"cmd/internal/author/toolchain"}},
		{
			Path:  "plugins/*",
			Ours:  []string{"abi", "sdk-wasm/go", "plugins/*/features", "plugins/*/scorer"},
			Tests: []string{"abi/about", "fhe/...", "internal/rows"},
		},
		{Path: "plugins/*/features"},
		{Path: "plugins/*/scorer", Ours: []string{"sdk-wasm/go", "plugins/*/features"}},
		{
			Path:  "plugins/*/layer",
			Ours:  []string{"sdk-wasm/go"},
			Tests: []string{"fhe", "internal/learn", "plugins/*/weights"},
		},
		{
			Path: "plugins/*/module",
			Ours: []string{"sdk-wasm/go", "plugins/*/layer"},
			Tests: []string{
				"fhe/...", "cmd/internal/author/toolchain", "internal/learn", "plugins/*/weights", "proofs/...",
			},
		},
		{Path: "plugins/*/weights", Ours: []string{"abi", "internal/learn", "plugins/*/layer"}},
		{
			Path: "plugins/*/train",
			Ours: []string{"abi", "internal/learn", "plugins/*/features"},
		},
		{Path: "internal/learn", Ours: []string{"abi"}},
		{Path: "library/embed", Ours: []string{"abi"}},
		{Path: "library/train/numbers", Ours: []string{"library/embed"}},
		{Path: "fhe/rns", Ours: []string{"abi"}},
		{Path: "fhe", Ours: []string{"abi", "fhe/rns"}},
		{
			Path: "internal/recipe/fit", Ours: []string{"abi", "fhe", "internal/recipe"},
			Tests: []string{"internal/recipe/sample", "internal/brainsrc"},
		},
		{Path: "fhe/encode", Ours: []string{"abi", "fhe", "fhe/rns"}},
		{
			Path:  "fhe/squeeze",
			Ours:  []string{"abi", "fhe"},
			Tests: []string{"fhe/rns", "fhe/encode", "fhe/lattigo"},
		},
		{
			Path:  "fhe/lattigo",
			Ours:  []string{"abi", "fhe", "fhe/rns", "fhe/encode"},
			Third: []string{lattigoLib},
		},
		{
			Path:  "fhe/lattigo/yardstick",
			Ours:  []string{"abi", "fhe"},
			Third: []string{lattigoLib},
		},
		{Path: "fhe/known", Ours: []string{"abi", "fhe", "fhe/rns"}},
		{Path: "fhe/fhetest", Ours: []string{
			"abi", "fhe", "fhe/rns", "fhe/known", "fhe/lattigo", "internal/slowtest",
		}},
		{Path: "internal/cores"},
		{Path: "fhe/native/kernel", Ours: []string{"fhe/rns"}, Third: []string{cpuLib}},
		{Path: "fhe/scan", Ours: []string{"fhe/rns", "fhe/native/kernel"}},
		{
			Path:  "fhe/native",
			Ours:  []string{"abi", "fhe", "fhe/rns", "fhe/native/kernel", "internal/cores"},
			Tests: []string{"fhe/..."},
		},
		{Path: "fhe/cuda/driver/kernels"},
		{Path: "fhe/cuda/stubtest", Third: []string{cpuLib}},
		{
			Path: "fhe/cuda/driver",
			Ours: []string{"fhe", "fhe/rns", "fhe/native", "fhe/cuda/driver/kernels"},
			// Only here: whoever imports it is linked dynamically.
			Third: []string{puregoLib},
			Tests: []string{"abi", "fhe/...", gnarkCryptoLib},
		},
		{
			Path: "fhe/cuda", Ours: []string{"abi", "fhe"}, Third: []string{unixLib},
			Tests: []string{"fhe/..."},
		},
		{
			Path:  "proofs/identity",
			Ours:  []string{"abi", "fhe", "fhe/rns"},
			Third: []string{gnarkCryptoLib},
			Tests: []string{"fhe/..."},
		},
		{
			Path: "proofs/opening", Ours: []string{"abi"},
			Third: []string{gnarkLib, gnarkCryptoLib, cpuLib},
		},
		{
			Path:  "proofs/protocol",
			Ours:  []string{"abi", "fhe", "fhe/rns", "proofs/identity", "proofs/opening"},
			Third: []string{gnarkCryptoLib},
			Tests: []string{"fhe/..."},
		},
		{
			Path: "proofs/prooftest",
			Ours: []string{
				"abi", "fhe", "fhe/fhetest", "fhe/lattigo", "fhe/rns", "proofs/identity",
				"proofs/keyset", "proofs/opening", "proofs/protocol",
			},
			Third: []string{gnarkCryptoLib},
		},
		{
			Path: "proofs/verifier",
			Ours: []string{
				"abi", "fhe", "fhe/rns", "proofs/identity", "proofs/opening", "proofs/protocol",
			},
			Third: []string{gnarkCryptoLib},
			Tests: []string{"fhe/...", "proofs/..."},
		},
		{
			Path: "proofs/prover",
			Ours: []string{
				"abi", "fhe", "fhe/native/kernel", "fhe/rns", "internal/cores", "proofs/identity",
				"proofs/opening", "proofs/protocol",
			},
			Third: []string{gnarkCryptoLib},
			Tests: []string{"fhe/...", "proofs/..."},
		},
		{
			Path: "proofs/keyset",
			Ours: []string{
				"abi", "fhe", "internal/cores", "proofs/identity", "proofs/opening", "proofs/protocol",
			},
			Third: []string{gnarkCryptoLib},
			Tests: []string{"fhe/...", "proofs/..."},
		},
		{
			Path:  "proofs/ceremony",
			Ours:  []string{"abi", "proofs/opening", "proofs/attest"},
			Third: []string{gnarkLib, gnarkCryptoLib},
			Tests: []string{"host/identity"},
		},
		{
			Path:  "proofs/attest",
			Ours:  []string{"abi"},
			Third: []string{secp256k1Lib, sha3Lib},
			Tests: []string{"host/identity"},
		},
		{
			Path: "proofs/bundle",
			Ours: []string{
				"abi", "fhe", "fhe/rns", "fhe/squeeze", "proofs/attest", "proofs/identity",
				"proofs/keyset", "proofs/opening", "proofs/protocol", "proofs/verifier",
			},
			Tests: []string{"fhe/...", "proofs/...", "host/identity"},
		},
		{Path: "proofs/typed", Ours: []string{"abi", "proofs/attest"}, Third: []string{sha3Lib}},
		{
			Path: "proofs/receipt", Ours: []string{"abi", "proofs/attest"}, Third: []string{tlogLib},
			Never: impure(), Tests: []string{"host/identity"},
		},
		{Path: "internal/order", Ours: []string{"abi", "proofs/typed", raftLogAPI}, Never: impure()},
		{Path: "internal/errcodes", Never: impure()},
		{Path: "internal/retry"},
		{Path: "raftstore/ledger", Ours: []string{"abi"}, Never: impure()},
		{
			Path: "raftstore/state",
			Ours: []string{
				"abi", "internal/order", "internal/errcodes", "proofs/attest", "proofs/receipt", "proofs/typed",
				"raftstore/ledger", raftLogAPI,
			},
			Third: []string{protobufLib},
			Tests: []string{"host/identity"},
			Never: impure(),
		},
		{
			Path:  "raftstore",
			Ours:  []string{"abi", "raftstore/state", raftLogAPI},
			Third: []string{raftLib, hclogLib, bboltLib, protobufLib},
		},
		{Path: "raftstore/sim", Ours: []string{"raftstore", "raftstore/state", raftLogAPI}},
		{
			Path: "raftstore/raftstoretest",
			Ours: []string{"abi", "raftstore", "raftstore/state", raftLogAPI},
		},
	}
}

// impure are the packages of the standard library through which a machine's state
// could enter the replicated one.
func impure() []string {
	return []string{"crypto/rand", "math/rand", "math/rand/v2", "net", "net/http", "os", "time"}
}

// upperRows are the node, its client and the programs.
func upperRows() []Row {
	return []Row{
		{Path: "host/wasmtest", Ours: []string{"abi"}},
		{Path: "internal/ingest", Third: []string{normLib}},
		{Path: "cmd/internal/rag", Ours: []string{"abi"}},
		{Path: "cmd/internal/keybackup", Ours: []string{"internal/ingest"}, Third: []string{ageLib}},
		{Path: "internal/brainsrc", Ours: []string{"abi", "fhe"}},
		{
			Path: "library", Ours: []string{"abi", "fhe/scan", "library/embed"},
			Third: []string{flateLib},
		},
		{
			Path: "library/extract", Ours: []string{"abi", "internal/ingest", "library"},
			Third: []string{htmlLib},
		},
		{Path: "internal/rows", Ours: []string{
			"abi", "abi/about", "internal/ingest", "internal/suggest",
		}},
		{Path: "host/admit/wasm"},
		{
			Path: "internal/recipe/pack", Ours: []string{"abi", "host/admit/wasm", "internal/recipe"},
			Tests: []string{"cmd/internal/author/toolchain", "internal/recipe/sample"},
		},
		{
			Path:  "host/admit/meter",
			Ours:  []string{"abi", "host/admit/wasm"},
			Tests: []string{"host/admit", "host/admit/validate", wazeroLib},
		},
		{Path: "host/admit/validate", Ours: []string{"host/admit/wasm"}, Tests: []string{wazeroLib}},
		{
			Path: "host/admit",
			Ours: []string{
				"abi", "host/admit/wasm", "host/admit/validate", "host/admit/meter",
			},
			Tests: []string{wazeroLib},
		},
		{Path: "host/hostcall", Ours: []string{"abi", "fhe", "host/admit", "internal/ingest"}},
		{
			Path: "host/runtime",
			Ours: []string{
				"abi", "fhe", "host/admit", "host/admit/meter", "host/admit/wasm", "host/hostcall",
			},
			Third: []string{wazeroLib},
		},
		{
			Path: "internal/nativerun", Ours: []string{"abi", "fhe", "host/hostcall", "sdk-wasm/go"},
		},
		{
			Path: "sdk-wasm/braintest",
			Ours: []string{
				"sdk-wasm/go", "abi", "abi/about", "fhe", "host/hostcall", "internal/nativerun",
				"internal/ingest", "internal/brainsrc",
			},
		},
		{Path: "host/blob", Ours: []string{"abi"}, Third: []string{windowsLib}},
		{Path: "host/blobtest", Ours: []string{"host/blob"}},
		{
			Path:  "host/holdings",
			Ours:  []string{"abi", "host/blob", "proofs/attest"},
			Tests: []string{"host/blobtest"},
		},
		{
			Path:  "host/bucket",
			Ours:  []string{"abi", "host/blob"},
			Third: []string{minioLib},
			Tests: []string{"host/replica"},
		},
		{
			Path:  "host/replica",
			Ours:  []string{"abi", "host/blob", "host/holdings", "internal/retry", "proofs/attest"},
			Tests: []string{"host/blobtest", "host/identity"},
		},
		{
			Path: "host/identity", Ours: []string{"abi", "internal/ingest"},
			Third: []string{secp256k1Lib, sha3Lib},
		},
		{Path: "host/port", Ours: []string{"abi", "host/identity"}},
		{
			Path:  "internal/logcmd",
			Ours:  []string{"abi", "proofs/typed", publicAPI, raftLogAPI},
			Third: []string{protobufLib},
		},
		{
			Path: "host/mandate",
			Ours: []string{
				"abi", "host/blob", "host/identity", "internal/logcmd", publicAPI, raftLogAPI,
			},
			Third: []string{protobufLib},
		},
		{
			Path: "host/peer",
			Ours: []string{
				"abi", "host/identity", "host/mandate", "host/port", "proofs/attest", peerAPI, raftLogAPI,
				"raftstore", "raftstore/state",
			},
			Third: []string{
				connectLib, "connectrpc.com/validate", validateLib, protobufLib,
			},
			Tests: []string{"proofs/typed", publicAPI},
		},
		{
			Path: "host/form",
			Ours: []string{
				"abi", "host/identity", "host/peer", "internal/ingest", "proofs/attest", peerAPI, raftLogAPI,
				"raftstore", "raftstore/state",
			},
			Third: []string{protobufLib},
			Tests: []string{"host/port"},
		},
		{Path: "host/library", Ours: []string{"abi", "fhe/scan", "library"}},
		{Path: "host/config", Ours: []string{"abi", "internal/ingest", "proofs/typed"}},
		{Path: "host/telemetry", Third: []string{prometheusLib}},
		{
			Path: "host/registry",
			Ours: []string{"abi", "fhe", "fhe/squeeze", "host/runtime", "host/blob"},
		},
		{Path: "host/page", Ours: []string{"abi"}},
		{
			Path: "host/logbook",
			Ours: []string{
				"abi", "host/identity", "host/peer", "internal/retry", "proofs/attest", raftLogAPI,
				"raftstore", "raftstore/state",
			},
		},
		{
			Path: "host/catalog",
			Ours: []string{
				"abi", "host/identity", "host/logbook", "host/peer", "host/replica", "proofs/attest",
				raftLogAPI, "raftstore/state",
			},
		},
		{
			Path: "host/pulse",
			Ours: []string{
				"abi", "host/logbook", "host/peer", peerAPI, raftLogAPI, "raftstore", "raftstore/state",
			},
		},
		{
			Path: "host/chores",
			Ours: []string{
				"abi", "host/blob", "host/logbook", "host/replica", raftLogAPI, "raftstore",
				"raftstore/state",
			},
		},
		{
			Path: "host/receipts",
			Ours: []string{
				"abi", "host/identity", "host/logbook", "internal/retry", "proofs/attest",
				"proofs/receipt", raftLogAPI, "raftstore/state",
			},
		},
		{
			Path: "host/challenge",
			Ours: []string{
				"abi", "fhe", "fhe/encode", "fhe/rns", "fhe/squeeze", "host/logbook", "internal/retry",
				"raftstore/state", raftLogAPI,
			},
			Tests: []string{"fhe/...", "raftstore/..."},
		},
		{
			Path: "host/engines",
			Ours: []string{
				"fhe/...", "host/challenge", "host/config", "host/telemetry", "internal/cores",
				"proofs/opening",
			},
		},
		{Path: "host/miner/sched", Ours: []string{"abi"}},
		{
			Path: "host/miner/worker",
			Ours: []string{
				"abi", "fhe", "host/runtime", "host/blob", "host/registry", "internal/cores",
				"proofs/attest", "proofs/bundle", "proofs/identity", "proofs/keyset", "proofs/prover",
			},
		},
		{
			Path: "host/miner",
			Ours: []string{
				"abi", "fhe", "host/blob", "host/catalog", "host/holdings", "host/logbook",
				"host/miner/sched", "host/miner/worker", "host/registry", "host/replica",
				"host/telemetry", "internal/cores", "proofs/attest", "proofs/identity",
				"proofs/keyset", "proofs/opening", "proofs/prover", raftLogAPI, "raftstore/state",
			},
		},
		{
			Path: "host/validator",
			Ours: []string{
				"abi", "fhe", "host/logbook", "host/registry", "host/telemetry", "proofs/attest",
				"proofs/bundle", "proofs/identity", "proofs/keyset", "proofs/opening", raftLogAPI,
				"raftstore/state",
			},
			Tests: []string{"fhe/...", "host/...", "proofs/..."},
		},
		{
			Path: "host/api",
			Ours: []string{"abi", publicAPI, "internal/errcodes"},
			Third: []string{
				connectLib, "connectrpc.com/validate", "connectrpc.com/grpchealth",
				"connectrpc.com/grpcreflect", validateLib, validateGen, protobufLib,
			},
		},
		{
			Path: "host/service",
			Ours: []string{
				"abi", publicAPI, raftLogAPI, "host/api", "host/blob", "host/catalog", "host/holdings",
				"host/identity", "host/library", "host/logbook", "host/miner/worker",
				"host/page", "host/peer", "host/pulse", "host/receipts", "host/registry",
				"host/replica", "host/runtime", "host/telemetry", "internal/logcmd",
				"internal/retry", "library", "proofs/attest", "proofs/bundle", "proofs/receipt",
				"proofs/opening", "proofs/typed", "raftstore", "raftstore/ledger", "raftstore/state",
			},
		},
		{
			Path: "host/gauges",
			Ours: []string{
				"abi", "host/blob", "host/logbook", "host/miner", "host/port", "host/pulse",
				"host/replica", "host/telemetry", "raftstore", "raftstore/state",
			},
		},
		{
			Path: "host",
			Ours: []string{
				"abi", publicAPI, raftLogAPI, peerAPI, "fhe/...", "host/...", "internal/cores",
				"internal/retry", "proofs/...", "raftstore/...",
			},
			Third: []string{connectLib},
			Tests: []string{
				protobufLib, "client", "internal/logcmd", "internal/ingest", "library/...",
			},
		},
		{
			Path: "host/hosttest",
			Ours: []string{"abi", publicAPI, "fhe/...", "host/...", "proofs/opening"},
		},
		{
			Path: "client",
			Ours: []string{
				"abi", "abi/about", publicAPI, "fhe", "fhe/encode", "fhe/lattigo", "fhe/native",
				"fhe/scan", "fhe/squeeze", "library", "library/embed",
				// The sandbox and the keys are on both sides of a question. A client has nothing else
				// of a node.
				"host/admit", "host/runtime", "host/hostcall", "host/identity",
				"internal/logcmd", "internal/ingest", "internal/order", "internal/rows",
				"proofs/attest", "proofs/bundle",
				"proofs/keyset", "proofs/opening", "proofs/receipt", "proofs/typed",
			},
			Third: []string{connectLib, protobufLib, unixLib},
			Tests: []string{"host/...", "proofs/..."},
		},
		{Path: "cmd/cerberus", Ours: []string{
			"abi", "abi/about", publicAPI, "fhe/...", "host/...", "client", "raftstore/...", "plugins/...",
			"proofs/...", "sdk-wasm/...", "internal/...", "library/...",
		}, Third: []string{cobraLib, termLib, connectLib}, Tests: []string{
			testscriptLib, protobufLib,
		}},
		{Path: "cmd/cerberus-wasm", Ours: []string{"client"}},
		{Path: "cmd/internal/billing", Ours: []string{
			"abi", publicAPI, "client", "cmd/internal/csvask", "proofs/typed",
		}},
		{Path: "cmd/internal/webui", Ours: []string{
			"abi", "abi/about", publicAPI, "client", "cmd/internal/rag", "cmd/internal/billing",
			"internal/ingest", "cmd/internal/keybackup", "internal/rows", "cmd/internal/csvask", "library/...",
			"proofs/receipt", "proofs/typed",
		}, Third: []string{encodingLib}, Tests: []string{"host/..."}},
		{Path: "cmd/internal/csvask", Ours: []string{"client", "host/runtime", "internal/ingest"}},
		{Path: "cmd/cerberus-gpu", Ours: []string{"fhe", "fhe/cuda", "fhe/cuda/driver"}},
		{Path: "tools/abigen", Ours: []string{"abi"}},
		{Path: "internal/benchfile"},
		{Path: "cmd/internal/author/toolchain", Ours: []string{
			"abi", "abi/about", "fhe/...", "host/...", "internal/ingest", "internal/rows",
			"internal/nativerun", "internal/recipe/...", "internal/brainsrc", "sdk-wasm/...",
		}, Tests: []string{"cmd/internal/compileonce"}},
		{Path: "cmd/internal/author/importer", Ours: []string{
			"abi", "abi/about", "fhe/...", "internal/ingest", "cmd/internal/author/toolchain", "cmd/internal/author/onnx",
			"internal/recipe/...", "internal/rows",
		}, Tests: []string{onnxFormat, protobufLib, "internal/learn", "sdk-wasm/braintest"}},
		{
			Path: "cmd/internal/bench/rangecircuit", Ours: []string{"fhe", "fhe/rns"},
			Third: []string{gnarkLib, gnarkCryptoLib},
		},
		{Path: "cmd/internal/bench/proofcase", Ours: []string{
			"abi", "fhe", "proofs/identity", "proofs/opening", "proofs/verifier",
		}, Tests: []string{"fhe/...", "proofs/..."}},
		{Path: "cmd/internal/bench/jsverify", Ours: []string{"cmd/internal/bench/proofcase"}},
		{Path: "internal/oldbuild"},
		{Path: "cmd/internal/bench", Ours: []string{
			"abi", publicAPI, raftLogAPI, peerAPI, "fhe/...", "host/...", "client", "raftstore/...",
			"plugins/...", "proofs/...", "sdk-wasm/...", "internal/cores", "internal/oldbuild",
			"internal/benchfile", "cmd/internal/author/importer", "cmd/internal/author/toolchain", "cmd/internal/bench/rangecircuit",
			"cmd/internal/bench/proofcase", "cmd/internal/bench/hostile/...", "library", "library/embed",
		}, Third: []string{gnarkCryptoLib, protobufLib, wazeroLib}},
		{Path: "cmd/internal/bench/hostile", Ours: []string{"abi", "host/wasmtest"}, Tests: []string{
			"host/...", "cmd/internal/bench/hostile/trial", raftLib, hclogLib,
		}},
		{Path: "cmd/internal/bench/hostile/trial", Ours: []string{
			"abi", "host/hostcall", "host/runtime", "cmd/internal/bench/hostile",
		}},
		{Path: "cmd/internal/bench/hostile/table", Ours: []string{
			"abi", "host/runtime", "cmd/internal/bench/hostile", "cmd/internal/bench/hostile/trial",
		}},
		{Path: "internal/demo", Ours: []string{"abi", "client", "internal/benchfile", "proofs/opening"}},
		{Path: "test/simulate", Third: []string{wazeroLib}},
		{Path: "test/simulate/guest", Ours: []string{
			"abi", "host/miner/sched", "proofs/attest", "proofs/receipt", "raftstore/...", raftLogAPI,
		}, Third: []string{protobufLib, secp256k1Lib, tlogLib}},
		{Path: "tools/release"},
		{Path: "tools/internal/apilist"},
		{Path: "internal/goldentest"},
		{Path: "internal/slowtest"},
		{Path: "cmd/internal/compileonce", Ours: []string{"host/runtime"}},
		{Path: "tools/internal/apilist/rules", Third: []string{protobufLib, validateGen, validateLib}},
		{Path: "tools/api", Ours: []string{"tools/internal/apilist"}},
		{Path: "tools/internal/lint", Tests: []string{"tools/internal/apilist/...", publicAPI, protobufLib}},
		{Path: "internal/fixtures", Third: []string{zstdLib}},
		{Path: "test/upgrade", Ours: []string{
			"client", "host/identity", "internal/oldbuild", "internal/fixtures",
		}},
	}
}
