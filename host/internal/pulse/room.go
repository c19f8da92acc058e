package pulse

import "github.com/cerberus-host/cerberus/abi"

// OthersWant returns the bytes that other nodes ask the leader to free on their disks. The wish of
// a node that has fallen silent lapses, because pruning would not reach its disk.
func (p *Pulse) OthersWant() map[abi.Address]int64 {
	p.mu.Lock()
	defer p.mu.Unlock()

	wanted := make(map[abi.Address]int64)
	for node, last := range p.heard {
		bytes := last.health.GetRoomWantedBytes()
		if bytes > 0 && p.Now().Sub(last.at) < p.SilenceMax/2 {
			wanted[node] = bytes
		}
	}
	return wanted
}
