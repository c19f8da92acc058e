package bench

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/internal/study/credential/credentialtest"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// pollSenders is the number of people who send their ballots at a time.
const pollSenders = 12

// ballotMeter adds up the ballots that were sent.
type ballotMeter struct {
	// payload has the bytes of their messages, and wire all bytes of their connections.
	payload, wire atomic.Int64
}

func (m *ballotMeter) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return meteredConn{conn, &m.wire}, nil
}

// sendBallots sends the ballots of all people but the first, to each node in turn.
func (p *poll) sendBallots(ctx context.Context) error {
	policy, err := credential.ParsePolicy(p.study.Log.Endorsement.Policy)
	if err != nil {
		return err
	}
	var meter ballotMeter
	transport := &http.Transport{DialContext: meter.dial, MaxIdleConnsPerHost: pollSenders}
	defer transport.CloseIdleConnections()
	var parents []*client.Client
	for _, node := range p.nodes {
		c, err := client.New(client.Config{Node: node, Now: p.now, Transport: transport})
		if err != nil {
			return err
		}
		p.clients, parents = append(p.clients, c), append(parents, c)
	}
	took, err := timed(func() error {
		ctx, stop := context.WithCancelCause(ctx)
		defer stop(nil)
		var senders sync.WaitGroup
		for sender := range pollSenders {
			senders.Go(func() {
				for i := sender; i < len(p.secrets) && ctx.Err() == nil; i += pollSenders {
					if i%1000 == 0 {
						p.sayf("sending ballot %d of %d", i+1, p.size)
					}
					if err := p.sendBallot(ctx, parents[i%len(parents)], policy, i, &meter); err != nil {
						stop(err)
					}
				}
			})
		}
		senders.Wait()
		return context.Cause(ctx)
	})
	if err != nil {
		return err
	}
	n := float64(len(p.secrets))
	p.add("a ballot", float64(meter.payload.Load())/n/1e3, "KB", "<= 7 KB", fmt.Sprintf(
		"%d questions, %d aggregators; with credential, commitments and signature",
		pollQuestions, pollAggregators))
	p.add("a ballot on the wire", float64(meter.wire.Load())/n/1e3, "KB", "",
		"the calls for the node's status and the ballot, in both directions, with HTTP headers")
	p.add("ballots made and recorded", n/took.Seconds(), "1/s", "", fmt.Sprintf("%d nodes in this "+
		"process; the credentials of %d people were simulated with the issuer's tau instead of proved, "+
		"and nodes and aggregators verified them as usual", pollNodes, len(p.secrets)))
	return nil
}

func (p *poll) sendBallot(
	ctx context.Context, parent *client.Client, policy *credential.Policy, i int, meter *ballotMeter,
) error {
	st, secret := p.study, p.secrets[i]
	choices, err := st.File.Choices(pollAnswers(i + 1))
	if err != nil {
		return err
	}
	account, simulated := secret.Account(st.Digest), credentialtest.Simulate(policy, secret, st.Digest)
	m, blob, err := st.Ballot(account, &st.Log, choices,
		protocol.Credential{Nullifier: simulated.Nullifier, Proof: simulated.Proof})
	if err != nil {
		return err
	}
	c, err := parent.WithIdentity(account)
	if err != nil {
		return err
	}
	defer c.Close()
	req := &cerberusv1.ContributeRequest{
		Study: m.Study[:], Data: blob, Commitments: m.Commitments, Nullifier: m.Nullifier[:],
		Signature: m.Signature[:],
	}
	meter.payload.Add(int64(proto.Size(req)))
	return c.Contribute(ctx, req)
}
