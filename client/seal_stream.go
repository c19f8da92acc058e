package client

import (
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/garbled"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/client/internal/seals"
)

// A sealedStream is the [jobPlanner] of a sealed Brain. It connects the paid exchange to the
// Brain's protocols, and converts between their types and the public ones.
type sealedStream struct {
	brain    *Brain
	exchange *exchange.Stream
	keys     *ckks.Table
}

// newSealedStream returns the planner for a table. Its journal, controls and history may be nil.
func (b *Brain) newSealedStream(
	table Stream, log *journal.Journal, controls []control, history *exchange.History,
) *sealedStream {
	c := b.client
	source := c.newSealSource(b.sealed.seal)
	source.brain = b.sealed
	cfg := exchange.Config{
		Config: seals.MembersConfig(c.conn, source, b.wallet), Name: b.name, Price: b.price,
		Renew: source.renew, CheckAlone: b.checkAlone,
		OneNode: b.sealed.oneNode, Signers: b.sealed.signers,
		Rows: table.Count, Together: table.Together, Memory: c.recentFreeMemory(),
		Journal: log, History: history, ProxyWait: &b.sealed.proxyWait, Withdrawn: table.Withdrawn,
	}
	cfg.AnswerMemory = c.answerMemory(cfg.Seal.Terms().Record.Author, cfg.Memory)
	if table.OnQuote != nil {
		cfg.Together = false // A signature covers a whole call, so a quote would need its other rows.
	}
	if controls != nil {
		_, size := b.sealed.plans.BlockSize()
		cfg.Controls = exchange.NewControls(len(controls), size, table.Count)
	}

	encryption := b.ckksConfig(table.Count, controls)
	encryption.Memory = cfg.Memory
	encryption.Journal = log
	if session := table.Session; session != nil {
		cfg.Session = session.exchange
		if session.exchange.Prepared() {
			encryption.Prepared = session.keys
		}
	}

	switch {
	case table.failsOver():
		cfg.Roster = table.Session.roster
	case cfg.Session.Prepared():
		// The streams of a server would otherwise all begin at the same two members.
		cfg.Order = table.Session.roster.Order(cfg.Seal.Terms().Record)
	}

	keys := ckks.NewTable(encryption)
	cfg.Protocols = b.protocols(keys, controls, table.OnQuote != nil)
	return &sealedStream{brain: b, exchange: exchange.NewStream(cfg), keys: keys}
}

// answerMemory returns the memory that all Brains and versions of an author share. Each author has
// its own, so that members who stall hold up no other author's calls.
func (c *Client) answerMemory(author abi.Address, available int64) *exchange.AnswerMemory {
	const sizeMin, sizeMax = 128 << 20, 1 << 30
	size := min(max(available/4, sizeMin), sizeMax)

	stored, _ := c.answerMemories.LoadOrStore(author, exchange.NewAnswerMemory(size))
	memory, _ := stored.(*exchange.AnswerMemory)
	return memory
}

// ckksConfig describes a table of the sealed Brain to its CKKS protocols.
func (b *Brain) ckksConfig(rows int, controls []control) ckks.Config {
	c := b.client
	_, onDisk := c.config.Store.(*DirStore)

	return ckks.Config{
		Env: &c.conn.Env, Keyring: c.keyring, Blobs: c.conn.Blobs, FreeMemory: c.freeMemory,
		Brain: sealedGuest{b, controls}, Name: b.name, Module: &b.sealed.plans, Digest: b.module,
		Analysis: b.analysis(), KeyName: b.keyName, KeepKeys: c.keepKeys,
		// A job brings its identity along, and may get a new directory for each run.
		DurableStore: onDisk && c.config.Identity == nil,
		Rows:         rows, Controls: len(controls), OwnKeys: b.sealed.ownKeys,
	}
}

func (s *sealedStream) window() int { return s.exchange.Window() }

func (s *sealedStream) pause(ctx context.Context) { s.exchange.AwaitUpload(ctx) }

func (s *sealedStream) lookahead(context.Context, *streamRow) (int, error) {
	return s.exchange.Lookahead(), nil
}

func (s *sealedStream) plan(ctx context.Context, rows []*streamRow, busy bool) (int, job, error) {
	offered := make([]exchange.Row, len(rows))
	for i, row := range rows {
		offered[i] = exchange.Row{Index: row.index, Request: row.request}
	}

	planned, err := s.exchange.Plan(ctx, offered, busy)
	if err != nil {
		return 0, nil, err
	}

	return planned.Len(), func(ctx context.Context) ([]part, error) {
		answers, err := planned.Run(ctx)

		var parts []part
		rest := offered[:planned.Len()]
		for _, answer := range answers {
			last := answer.Rows()[len(answer.Rows())-1].Index
			n := 1 + slices.IndexFunc(rest, func(row exchange.Row) bool { return row.Index == last })
			parts = append(parts, s.partFor(rest[:n], answer))
			rest = rest[n:]
		}
		if err == nil {
			parts = append(parts, skip(len(rest)))
		}
		return parts, err
	}, nil
}

// partFor returns the part for some rows, of which those that an answer lacks were withdrawn.
func (s *sealedStream) partFor(rows []exchange.Row, answer *exchange.Answer) part {
	return func(ctx context.Context) ([]RowAnswer, error) {
		opened, err := s.open(ctx, answer)
		if err != nil {
			return nil, err
		}

		answered, next := answer.Rows(), 0
		all := make([]RowAnswer, len(rows))
		for i, row := range rows {
			if row.Index != answered[next].Index {
				all[i].Err = ErrNotAsked
				continue
			}
			all[i] = opened[next]
			next++
		}
		return all, nil
	}
}

// open returns the answers to the rows of a block.
func (s *sealedStream) open(ctx context.Context, answer *exchange.Answer) ([]RowAnswer, error) {
	outcome, err := answer.Open(ctx)
	if err != nil {
		return nil, err
	}

	replies := &Replies{Result: s.result(outcome), List: make([]Reply, len(outcome.Replies))}
	answers := make([]RowAnswer, len(outcome.Replies))
	for i := range answers {
		reply, _ := outcome.Replies[i].(sealedReply)
		replies.List[i] = reply.Reply
		replies.Cost = outcome.Costs[i].Charge(s.brain.wallet)

		row := replies.of(i)
		answers[i] = RowAnswer{Result: row.result, Err: row.err, Cost: replies.Cost}
		if reply.quote != nil {
			s.brain.completeQuote(reply.quote, reply.Reply)
			answers[i].quote = reply.quote
		}
	}

	first, _ := outcome.Replies[0].(sealedReply)
	answers[0].Controls = len(first.controls)
	for _, c := range first.controls {
		answers[0].ControlIndices = append(answers[0].ControlIndices, c.index)
	}
	return answers, nil
}

// result returns the part of a result that all rows of a block share.
func (s *sealedStream) result(outcome *exchange.Outcome) Result {
	b, stats := s.brain, outcome.Stats
	protocol := ProtocolCKKS
	if outcome.Protocol == garbled.Name {
		protocol = ProtocolGarbled
	}

	return Result{
		Brain: b.name, Module: b.module, Version: b.manifest.Version, PublicArguments: argsMap(nil),
		RenewsKeys: new(b.RenewsKeys()), Protocol: protocol, ClientOnly: b.clientOnlyFor(nil),
		Attestation: Attestation{
			State: AttestationMembers, Members: outcome.Signers, Signer: outcome.Required,
		},
		Bytes: Bytes{
			Upload: stats.UploadBytes, Keys: stats.KeyBytes, Download: stats.DownloadBytes,
		},
		Timings: Timings{
			Queue: stats.Queue, Encode: stats.Encode, Keygen: stats.Keygen, Encrypt: stats.Encrypt,
			Upload: stats.Upload, Execute: stats.Execute, Attest: stats.Attest, Decrypt: stats.Decrypt,
			Total: stats.Total,
		},
	}
}

func (s *sealedStream) close(ctx context.Context) {
	s.keys.Close(ctx)
	s.exchange.Close()
}
