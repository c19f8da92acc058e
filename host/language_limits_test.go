package host_test

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/language"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
	"github.com/cerberus-host/cerberus/internal/language/talk"
)

func languageLimits() []limit {
	return []limit{
		{"parts of a model", abi.ModelPartsMax},
		{"one part", bytesOf(abi.ModelBytesMax)},
		{"slots of the context", abi.ContextMax},
		{"tokens of the vocabulary", abi.VectorLengthMax},
		{"text of one token", bytesOf(abi.TokenTextBytesMax)},
		{"matrix products of a graph", graph.ProductsMax},
		{"lookups of a graph", graph.EmbedsMax},
		{"numbers in all values and constants of a graph", graph.NumbersMax},
		{"rows of a matrix", abi.VectorLengthMax},
		{"columns of a matrix", graph.ColumnsMax},
		{"size of an attention head", graph.HeadSizeMax},
		{"vectors of one call", mask.Batch},
		{"data of one frame", bytesOf(talk.FrameBytes)},
		{"streams, including those without a session", api.WatchesMaxDefault},
		{"streams with a session", language.StreamsMax},
		{"streams of one account", language.StreamsPerAccountMax},
		{"buffers of all calls in progress; a larger call runs alone", bytesOf(language.BufferBytesMax)},
		{"buffers of one account's calls, likewise", bytesOf(language.BufferBytesPerAccountMax)},
		{"time until the first call of a stream", language.HeaderTimeout},
		{"idle time of a stream, and duration of each step of a call", language.StreamTimeout},
		{"sessions of a node; half as many for addresses without a role", voucher.SessionsMax},
		{"sessions of one payer at a node", voucher.AccountSessionsMax},
		{"the same with a role, until the node has three quarters of its sessions", voucher.RoleSessionsMax},
		{"duration of a session", voucher.Lifetime},
	}
}
