package peer

import (
	"context"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore"
)

// place is where a node was found that is not where the log has it.
type place struct {
	endpoint string
	// instead is where the log had it when it was first called there. When the log has it elsewhere,
	// the node itself has said so since.
	instead string
}

// Look discovers which nodes listen at the endpoints, and dials them there from now on. It is for a
// cluster whose nodes have all moved: recording a new endpoint in the log needs a majority, which
// could not form otherwise. Nodes authenticate by their keys, so a stranger's endpoint does no
// harm.
func (p *Peers) Look(ctx context.Context, endpoints []string) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	var all sync.WaitGroup
	for _, endpoint := range endpoints {
		all.Go(func() {
			who, err := p.cfg.Dialer.Ask(ctx, endpoint)
			if err != nil || who == p.cfg.Dialer.Certificates.Address() {
				return // it may come later, or be another machine's address by now
			}
			p.mu.Lock()
			defer p.mu.Unlock()
			if p.places[who].endpoint != endpoint {
				p.places[who] = place{endpoint: endpoint}
			}
		})
	}
	all.Wait()
}

// where returns a member with the endpoint at which it is called.
func (p *Peers) where(to raftstore.Member) raftstore.Member {
	p.mu.Lock()
	defer p.mu.Unlock()
	found, ok := p.places[to.Address]
	switch {
	case !ok:
		return to
	case found.instead == "":
		found.instead = to.Endpoint
		p.places[to.Address] = found
	case found.instead != to.Endpoint:
		delete(p.places, to.Address)
		return to
	}
	to.Endpoint = found.endpoint
	return to
}

// missed forgets where a node was found, because it is not there any more.
func (p *Peers) missed(who abi.Address) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.places, who)
}
