package form

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
)

const (
	// promiseMagic begins the file of promises; a CRC-32C of the rest follows, and the message.
	promiseMagic = "CBFORM01"
	// promiseHeaderBytes is the length of both.
	promiseHeaderBytes = len(promiseMagic) + crc32.Size
	// promiseBytesMax is far more than the largest promise has.
	promiseBytesMax = 64 << 10
)

// encodePromise returns the content of the file.
func encodePromise(p *peerv1.Promise) ([]byte, error) {
	body, err := proto.MarshalOptions{Deterministic: true}.Marshal(p)
	if err != nil {
		return nil, fmt.Errorf("encode promise: %w", err)
	}
	out := binary.LittleEndian.AppendUint32([]byte(promiseMagic), promiseSum(body))
	return append(out, body...), nil
}

func promiseSum(body []byte) uint32 {
	return crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli))
}

// parsePromise reads what encodePromise returns. It returns [ErrPromise].
func parsePromise(b []byte) (*peerv1.Promise, error) {
	rest, ok := bytes.CutPrefix(b, []byte(promiseMagic))
	if !ok || len(b) < promiseHeaderBytes || len(b) > promiseBytesMax {
		return nil, fmt.Errorf("%w: unrecognised format", ErrPromise)
	}
	body := rest[crc32.Size:]
	if binary.LittleEndian.Uint32(rest) != promiseSum(body) {
		return nil, fmt.Errorf("%w: checksum mismatch", ErrPromise)
	}
	p := &peerv1.Promise{}
	if err := proto.Unmarshal(body, p); err != nil {
		return nil, fmt.Errorf("%w: it is malformed", ErrPromise)
	}
	if n := len(p.GetFounder()); n != 0 && n != abi.AddressBytes {
		return nil, fmt.Errorf("%w: the founder's address is invalid", ErrPromise)
	}
	return p, nil
}

// loadPromise reads the file; without one nothing was ever promised.
func loadPromise(path string) (*peerv1.Promise, error) {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return &peerv1.Promise{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read promises: %w", err)
	}
	p, err := parsePromise(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return p, nil
}

// storePromise makes a promise durable before anybody hears of it.
func storePromise(path string, p *peerv1.Promise) error {
	b, err := encodePromise(p)
	if err != nil {
		return err
	}
	if err := atomicfile.Write(path, b, 0o600); err != nil {
		return fmt.Errorf("write promise: %w", err)
	}
	return nil
}
