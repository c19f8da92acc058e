package host

import (
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/internal/language"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
	"github.com/cerberus-host/cerberus/host/telemetry"
)

// openLanguage creates the backend of LanguageService and registers its metrics.
func (n *Node) openLanguage(metrics *telemetry.Metrics) error {
	n.language = n.service.NewLanguage(language.Config{
		Sessions: sessions{n.vouchers}, Blobs: n.readModel, Cores: n.cores, Now: n.opts.Now,
		MemoryBytes: n.opts.Config.LanguageMemoryBytes,
	})
	stats := n.language.Stats
	const calls, callsHelp = "cerberus_language_calls_total", "Calls of language Brains by kind."
	const bytes, bytesHelp = "cerberus_language_bytes_total", "Data of those calls by direction."
	return errors.Join(
		metrics.Counter(calls, callsHelp, map[string]string{"kind": "prepare"},
			func() float64 { return float64(stats().Prepared) }),
		metrics.Counter(calls, callsHelp, map[string]string{"kind": "multiply"},
			func() float64 { return float64(stats().Multiplied) }),
		metrics.Counter(bytes, bytesHelp, map[string]string{"direction": "in"},
			func() float64 { return float64(stats().ReceivedBytes) }),
		metrics.Counter(bytes, bytesHelp, map[string]string{"direction": "out"},
			func() float64 { return float64(stats().SentBytes) }),
		metrics.Gauge("cerberus_language_streams", "Open streams of language Brains.",
			func() float64 { return float64(stats().Streams) }),
		metrics.Gauge("cerberus_language_loaded_bytes", "Memory of the loaded matrices and their hints.",
			func() float64 { return float64(stats().LoadedBytes) }),
	)
}

// readModel reads from a part of a language model, and fetches the part if this node lacks it.
func (n *Node) readModel(
	ctx context.Context, part abi.Digest, offset int64, limit int,
) (data []byte, total int64, err error) {
	return n.replicas.ReadRange(ctx, part, offset, limit, holdings.Run)
}

// sessions implements language.Sessions.
type sessions struct{ book *voucher.Book }

func (s sessions) Lookup(token []byte) (language.Session, error) {
	found, err := s.book.Lookup(token)
	return language.Session{Account: found.Account, Brain: found.Brain, Module: found.Module}, err
}

func (s sessions) Spend(ctx context.Context, token []byte, work uint64) error {
	_, err := s.book.Spend(ctx, token, work)
	return err
}
