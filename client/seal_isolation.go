package client

import (
	"fmt"

	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/internal/planmem"
)

// ownKeyBytesMax bounds the evaluation keys that each stream of an isolated Brain generates and
// uploads. That many take about 0.2 s of CPU time, and 1.3 s at 100 Mbit/s.
const ownKeyBytesMax = 16 << 20

// OwnKeys reports whether [OpenOptions.Isolated] gives each question and stream its own CKKS keys.
// Only the rows of one stream can then expose each other.
func (b *Brain) OwnKeys() bool { return b.traits.ownKeys }

// hasSmallKeys reports whether each stream can have its own keys.
func (s *sealedBrain) hasSmallKeys() bool {
	return s.plans.RenewsKeys() && s.plans.KeyBytes() <= ownKeyBytesMax
}

// isolate applies [OpenOptions.Isolated] to a sealed Brain that has been loaded.
func (b *Brain) isolate(name string, opts OpenOptions) error {
	s := b.sealed
	switch {
	case !opts.Isolated:
		return nil

	case s.garbles():
		s.mode = GarbledAlways
		b.pinGarbled(name)
		return nil

	case s.hasSmallKeys():
		s.ownKeys = true
		return nil
	}

	fix := "ask its author for exact trees with garbled rows (`cerberus brain import --sealed --garbled`)"
	if s.garbled != nil {
		fix = "omit --garbled=never"
	}
	return fmt.Errorf("%w: the keys of %s have %d MB, too much for each call to get its own, and a "+
		"result under a shared key can expose other callers' rows; %s, or pass --confidential-results "+
		"if no result can reach the vendor or the public", ErrUsage, b.name,
		planmem.Megabytes(s.plans.KeyBytes()), fix)
}

// pinGarbled notes that an isolated Brain has relied on the garbled rows of a name.
func (b *Brain) pinGarbled(name string) {
	// A store that has pinned the record may be read-only by now, which must not stop a server.
	_ = connection.UpdateTable(b.client.conn, connection.SealsFile,
		func(pins map[string]seals.Pin) (bool, error) {
			key := b.Cluster() + "/" + name
			pin := pins[key]
			changed := !pin.Garbled

			pin.Garbled = true
			pins[key] = pin
			return changed, nil
		})
}

// refuseWithdrawal refuses a Brain without garbled rows if [Brain.pinGarbled] has noted its name.
// Under any other protocol the rows of one call can expose each other, which the author must not
// bring about by a release.
func (b *Brain) refuseWithdrawal(name string) error {
	c := b.client
	c.conn.PinsMu.Lock()
	defer c.conn.PinsMu.Unlock()

	pins, err := connection.ReadTable[seals.Pin](c.conn.Store, connection.SealsFile)
	if err != nil || !pins[b.Cluster()+"/"+name].Garbled {
		return err
	}
	return fmt.Errorf("%w: %s was served with garbled rows, but this version has none; ask its author "+
		"to restore them, or pass --garbled=auto to accept that a result can expose the other rows of "+
		"its call", ErrRefused, name)
}
