package state

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

func parseName(field, s string) *Error {
	if !abi.ValidName(s) {
		return refuse(CodeInvalidArgument, field, "%.80q is not a name of 1 to %d bytes", s,
			abi.NameBytesMax)
	}
	return nil
}

// validEngine reports whether s is the name of an engine, alone or with the way in which it
// computes: "lattigo", "native/ifma".
func validEngine(s string) bool {
	name, way, found := strings.Cut(s, "/")
	return len(s) <= abi.NameBytesMax && abi.ValidName(name) && (!found || abi.ValidName(way))
}

func parseDigest(field string, b []byte) (abi.Digest, *Error) {
	d, err := abi.DigestFromBytes(b)
	if err != nil || d.IsZero() {
		return abi.Digest{}, refuse(CodeInvalidArgument, field, "invalid digest of %d bytes", len(b))
	}
	return d, nil
}

// parseOptionalDigest reads a digest that may be absent; then it is zero.
func parseOptionalDigest(field string, b []byte) (abi.Digest, *Error) {
	if len(b) == 0 {
		return abi.Digest{}, nil
	}
	return parseDigest(field, b)
}

func parseTaskID(b []byte) (abi.TaskID, *Error) {
	if len(b) != abi.DigestBytes || isZero(b) {
		return abi.TaskID{}, refuse(CodeInvalidArgument, "task_id", "invalid task id of %d bytes",
			len(b))
	}
	return abi.TaskID(b), nil
}

func parseAddress(field string, b []byte) (abi.Address, *Error) {
	if len(b) != abi.AddressBytes {
		return abi.Address{}, refuse(CodeInvalidArgument, field, "invalid address of %d bytes", len(b))
	}
	if isZero(b) {
		return abi.Address{}, refuse(CodeInvalidArgument, field, causeZeroAddress)
	}
	return abi.Address(b), nil
}

// parseArgs reads public arguments that are sorted by name already.
func parseArgs(field string, list []*raftlogv1.Arg) (abi.Args, *Error) {
	if len(list) > ArgsMax {
		return nil, refuse(CodeInvalidArgument, field, "%d arguments, the limit is %d", len(list),
			ArgsMax)
	}
	var args abi.Args
	for _, a := range list {
		args = append(args, abi.Arg{Name: a.GetName(), Value: a.GetValue()})
	}
	sorted, err := abi.NewArgs(args)
	if err != nil || !slices.Equal(sorted, args) {
		return nil, refuse(CodeInvalidArgument, field,
			"the argument names are invalid, not sorted or not unique")
	}
	return args, nil
}

// parseNamedBlobs reads blobs that are sorted by name already.
func parseNamedBlobs(field string, list []*raftlogv1.NamedDigest, most int) ([]NamedBlob, *Error) {
	if len(list) == 0 || len(list) > most {
		return nil, refuse(CodeInvalidArgument, field, "%d blobs, expected 1 to %d", len(list),
			most)
	}
	out := make([]NamedBlob, 0, len(list))
	for i, b := range list {
		if err := parseName(field, b.GetName()); err != nil {
			return nil, err
		}
		d, err := parseDigest(field, b.GetDigest())
		if err != nil {
			return nil, err
		}
		if i > 0 && out[i-1].Name >= b.GetName() {
			return nil, refuse(CodeInvalidArgument, field, "the names are invalid, not sorted or not unique")
		}
		out = append(out, NamedBlob{b.GetName(), d})
	}
	return out, nil
}

// parseRegions reads regions that are sorted already.
func parseRegions(list []string) ([]string, *Error) {
	if len(list) > RegionsMax {
		return nil, refuse(CodeInvalidArgument, "regions", "%d regions, the limit is %d", len(list),
			RegionsMax)
	}
	if !validRegions(list) {
		return nil, refuse(CodeInvalidArgument, "regions",
			"the region names are invalid, not sorted or not unique")
	}
	return slices.Clip(slices.Clone(list)), nil
}

func validRegions(list []string) bool {
	return sortedNames(list, func(r string) string { return r })
}

// parseNode reads and validates a node's record.
func parseNode(field string, m *raftlogv1.NodeRecord) (NodeRecord, *Error) {
	who, err := parseAddress(field, m.GetAddress())
	if err != nil {
		return NodeRecord{}, err
	}
	r := NodeRecord{
		Address: who, Endpoint: m.GetEndpoint(), Voter: m.GetVoter(), Miner: m.GetMiner(),
		Validator: m.GetValidator(), Region: m.GetRegion(),
	}
	if r.Endpoint != "" && !validEndpoint(r.Endpoint) {
		return r, refuse(CodeInvalidArgument, field, "%.80q is not HOST:PORT of at most %d bytes",
			r.Endpoint, EndpointBytesMax)
	}
	if r.Region == "" && len(m.GetRegionSignature()) == 0 {
		return r, nil
	}
	if err := parseName(field, r.Region); err != nil {
		return r, err
	}
	if len(m.GetRegionSignature()) != SignatureBytes || isZero(m.GetRegionSignature()) {
		return r, refuse(CodeInvalidArgument, field, "invalid region signature of %d bytes",
			len(m.GetRegionSignature()))
	}
	r.RegionSignature = [SignatureBytes]byte(m.GetRegionSignature())
	return r, nil
}

// validEndpoint reports whether s is HOST:PORT: a name or an address, an IPv6 one in brackets, and
// a decimal port. It does not check that the endpoint is reachable.
func validEndpoint(s string) bool {
	i := strings.LastIndexByte(s, ':')
	if i <= 0 || len(s) > EndpointBytesMax {
		return false
	}
	host, port := s[:i], s[i+1:]
	if inner, ok := strings.CutPrefix(host, "["); ok {
		if host, ok = strings.CutSuffix(inner, "]"); !ok || host == "" {
			return false
		}
	} else if strings.ContainsRune(host, ':') {
		return false
	}
	for _, b := range []byte(host) {
		if (b < 'a' || b > 'z') && (b < 'A' || b > 'Z') && (b < '0' || b > '9') &&
			!strings.ContainsRune("-._:%", rune(b)) {
			return false
		}
	}
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n > 0 && strconv.FormatUint(n, 10) == port
}

func parseLimit(limit uint32) (int, *Error) {
	if limit == 0 || limit > BatchMax {
		return 0, refuse(CodeInvalidArgument, "limit", "%d is not between 1 and %d", limit, BatchMax)
	}
	return int(limit), nil
}

// hold finds a blob that was committed as a kind.
func (s *State) hold(field string, d abi.Digest, kind BlobKind) *Error {
	b, ok := s.blobs[d]
	switch {
	case ok && b.revoked:
		return refuse(CodeBlobRevoked, field, "%s was revoked", d)
	case !ok || !b.Kinds.Has(kind):
		return refuse(CodeUnknownBlob, field, "no %s with digest %s is committed", kind, d)
	}
	return nil
}

// holdPublic is hold for a blob that every node needs, which must not be bound to regions.
func (s *State) holdPublic(field string, d abi.Digest, kind BlobKind) *Error {
	if err := s.hold(field, d, kind); err != nil {
		return err
	}
	if regions := s.blobs[d].Regions; len(regions) > 0 {
		return refuse(CodeWrongRegion, field, "the %s is bound to %q", kind, regions)
	}
	return nil
}

// holdWithin is hold for a task's output, which must be bound to the task's regions.
func (s *State) holdWithin(field string, d abi.Digest, kind BlobKind, regions []string) *Error {
	if err := s.hold(field, d, kind); err != nil {
		return err
	}
	if b := s.blobs[d]; !within(b.Regions, regions) {
		return refuse(CodeWrongRegion, field, "%s may only be stored in %q, but the task is bound to %q",
			d, b.Regions, regions)
	}
	return nil
}
