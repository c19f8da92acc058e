package state

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
)

const (
	// snapshotNewest is the newest version of the canonical form that this program knows.
	snapshotNewest = snapshotClustered + Level
	// snapshotOldest is the oldest version that Decode reads.
	snapshotOldest = 1
	// snapshotAttested is the first version with attestations.
	snapshotAttested = 2
	// snapshotClustered is the first version with nodes, copies and regions. Each level of the
	// cluster has a version of its own after it, so that the version tells the level.
	snapshotClustered = 3
	// snapshotProofs is the first version with [Task.ProofVersion].
	snapshotProofs = 4
)

// snapshotMagic begins every encoded state.
const snapshotMagic = "CERBSTAT"

// levelOf returns the level of the cluster whose state has a version.
func levelOf(version uint16) int { return max(0, int(version)-snapshotClustered) }

// image is a state as sorted lists, the form that is encoded and decoded.
type image struct {
	index     Index
	nowMS     int64
	clusterID string
	policy    Policy
	setup     Setup
	totals    Totals
	accounts  []Account
	blobs     []*Blob
	brains    []*Brain
	tasks     []*Task
	requests  []request
	conducts  []*Conduct
	trial     trial
	audit     auditLog
	libraries []*Library
	network   network
	sealed    sealImage
	studies   []studyImage
	outside   outside
	standing  standing
	clusterImage
}

// Encode writes the canonical form, in the version of the cluster's level: the same state gives
// the same bytes on every machine, whichever release it runs. It ends with the SHA-256 of
// everything before.
func (f *Frozen) Encode(w io.Writer) error {
	return f.encodeAs(w, uint16(snapshotClustered+f.level))
}

// encodeAs writes a version. An older one leaves out newer fields.
func (f *Frozen) encodeAs(w io.Writer, version uint16) error {
	c := newEncoder(w, version)
	im := f.image()
	im.code(c)
	return c.finish()
}

// image sorts the tables.
func (f *Frozen) image() *image {
	im := &image{
		index: f.index, nowMS: f.nowMS, clusterID: f.clusterID, policy: f.policy,
		setup: f.setup, totals: f.totals, trial: f.trial, audit: f.audit,
		network: f.network, studies: f.studyImages(), outside: f.outside, standing: f.standing,
		accounts: sortedAccounts(f.roles),
		blobs:    make([]*Blob, 0, len(f.blobs)),
		brains:   make([]*Brain, 0, len(f.brains)),
		tasks:    make([]*Task, 0, len(f.tasks)),
		requests: f.requests.all(),
		conducts: make([]*Conduct, 0, len(f.conducts)), clusterImage: f.clusterImage(),
		sealed: sealImage{slices.SortedFunc(maps.Values(f.seals), compareSeals), f.removedSeals},
	}
	for _, b := range f.blobs {
		im.blobs = append(im.blobs, b)
	}
	for _, b := range f.brains {
		im.brains = append(im.brains, b)
	}
	for _, t := range f.tasks {
		im.tasks = append(im.tasks, t)
	}
	for _, k := range f.conducts {
		im.conducts = append(im.conducts, k)
	}
	for _, l := range f.libraries {
		im.libraries = append(im.libraries, l)
	}
	slices.SortFunc(im.libraries, compareLibraries)
	slices.SortFunc(im.blobs, compareBlobs)
	slices.SortFunc(im.brains, compareBrains)
	slices.SortFunc(im.tasks, compareTasks)
	slices.SortFunc(im.requests, compareRequests)
	slices.SortFunc(im.conducts, compareConducts)
	return im
}

func compareAccounts(a, b Account) int { return bytes.Compare(a.Address[:], b.Address[:]) }
func compareBlobs(a, b *Blob) int      { return bytes.Compare(a.Digest[:], b.Digest[:]) }
func compareBrains(a, b *Brain) int    { return cmp.Compare(a.ID, b.ID) }
func compareConducts(a, b *Conduct) int {
	return bytes.Compare(a.Address[:], b.Address[:])
}
func compareTasks(a, b *Task) int { return cmp.Compare(a.SubmitIndex, b.SubmitIndex) }

func compareRequests(a, b request) int {
	return cmp.Or(bytes.Compare(a.key.signer[:], b.key.signer[:]),
		bytes.Compare(a.key.nonce(), b.key.nonce()))
}

// Decode reads the output of [Frozen.Encode], to the end of r. It returns ErrSnapshot for
// corruption, wrong order, trailing bytes and broken invariants, and returns read errors unchanged.
// Memory use grows with the bytes read, not with the lengths that they declare. Decode also reads
// versions 1 and 2, with defaults for missing fields: no task of version 1 requests a proof, and in
// both versions every address with the node role holds every blob. For a level above [Level] the
// error also matches ErrLevel.
func Decode(r io.Reader) (*State, error) {
	c := newDecoder(r)
	im := &image{network: newNetwork(), outside: newOutside(), standing: newStanding()}
	im.code(c)
	if err := c.finish(); err != nil {
		return nil, err
	}
	im.checkOrder(c)
	if c.err != nil {
		return nil, c.err
	}
	s := New()
	s.index, s.nowMS, s.clusterID, s.policy = im.index, im.nowMS, im.clusterID, im.policy
	s.setup, s.totals, s.trial, s.audit = im.setup, im.totals, im.trial, im.audit
	s.network, s.outside, s.level = im.network, im.outside, levelOf(c.version)
	s.standing = im.standing
	for _, k := range im.conducts {
		s.conducts[k.Address] = k
	}
	for _, a := range im.accounts {
		s.roles[a.Address] = a.Roles
	}
	for _, b := range im.blobs {
		s.blobs[b.Digest] = b
	}
	for _, b := range im.brains {
		s.brains[b.ID] = b
	}
	for _, t := range im.tasks {
		s.tasks[t.ID] = t
	}
	for i := range im.requests {
		s.requests.add(&im.requests[i])
	}
	for _, l := range im.libraries {
		s.libraries[l.Name] = l
	}
	for _, x := range im.sealed.seals {
		s.seals[x.Name] = x
	}
	s.removedSeals = im.sealed.removed
	s.restoreStudies(im.studies)
	im.restore(s)
	if c.version < snapshotClustered {
		s.adoptNodes()
	}
	if len(s.tasks) != len(im.tasks) || len(s.studies) != len(im.studies) {
		c.failf("duplicate task id or study")
		return nil, c.err
	}
	s.rebuild()
	if err := s.Check(); err != nil {
		return nil, err
	}
	return s, nil
}

// PrefixBytes is how much of an encoded state [EncodedLevel] needs.
const PrefixBytes = len(snapshotMagic) + 2

// EncodedLevel returns the level of the cluster from the first bytes of an encoded state. It may
// be above [Level]; then [Decode] refuses the state with ErrLevel.
func EncodedLevel(prefix [PrefixBytes]byte) (int, error) {
	version := binary.BigEndian.Uint16(prefix[len(snapshotMagic):])
	if string(prefix[:len(snapshotMagic)]) != snapshotMagic || version < snapshotOldest {
		return 0, fmt.Errorf("%w: the header is invalid", ErrSnapshot)
	}
	return levelOf(version), nil
}

// checkOrder refuses lists that are not strictly ascending.
func (im *image) checkOrder(c *coder) {
	ascending(c, "accounts", im.accounts, compareAccounts)
	ascending(c, "blobs", im.blobs, compareBlobs)
	ascending(c, "brains", im.brains, compareBrains)
	ascending(c, "tasks", im.tasks, compareTasks)
	ascending(c, "requests", im.requests, compareRequests)
	ascending(c, "conducts", im.conducts, compareConducts)
	ascending(c, "libraries", im.libraries, compareLibraries)
	ascending(c, "seals", im.sealed.seals, compareSeals)
	ascending(c, "studies", im.studies, compareStudyImages)
	im.clusterImage.checkOrder(c)
}

func ascending[T any](c *coder, name string, v []T, compare func(a, b T) int) {
	for i := 1; i < len(v); i++ {
		if compare(v[i-1], v[i]) >= 0 {
			c.failf("the %s are not in order", name)
			return
		}
	}
}

func (im *image) code(c *coder) {
	magic := []byte(snapshotMagic)
	c.fixed(magic)
	c.u16(&c.version)
	switch {
	case c.err != nil:
	case string(magic) != snapshotMagic || c.version < snapshotOldest:
		c.failf("not a state of version %d to %d", snapshotOldest, snapshotNewest)
	case c.version > snapshotNewest:
		c.failf("%w", CheckLevel(levelOf(c.version)))
	}
	c.index(&im.index)
	c.time(&im.nowMS)
	c.str(&im.clusterID, abi.NameBytesMax)
	codePolicy(c, &im.policy)
	list(c, &im.accounts, AccountsMax, codeAccount)
	list(c, &im.blobs, BlobsMax, pointer(codeBlob))
	list(c, &im.brains, abi.BrainsMax, pointer(codeBrain))
	list(c, &im.tasks, TasksMax, pointer(codeTask))
	list(c, &im.requests, RequestsMax, codeRequest)
	if c.version >= snapshotAttested {
		codeSetup(c, &im.setup)
		codeTotals(c, &im.totals)
		list(c, &im.conducts, ConductsMax, pointer(codeConduct))
	}
	if c.version >= snapshotClustered {
		im.clusterImage.code(c)
	}
	im.audit.code(c)
	if c.version >= snapshotLibraries {
		list(c, &im.libraries, LibrariesMax, pointer(codeLibrary))
	}
	im.network.code(c)
	im.trial.code(c)
	pools := c.version >= snapshotPools && (!im.outside.empty() || !im.standing.empty())
	im.sealed.code(c, len(im.studies) > 0 || pools)
	codeStudies(c, &im.studies, pools)
	im.outside.code(c, pools)
	im.standing.code(c)
}

// pointer makes the function of a record serve a list of pointers to it.
func pointer[T any](code func(*coder, *T)) func(*coder, **T) {
	return func(c *coder, v **T) {
		if *v == nil {
			*v = new(T)
		}
		code(c, *v)
	}
}

func codePolicy(c *coder, p *Policy) {
	c.u32(&p.LiveTasksPerClientMax)
	c.u32(&p.LiveTasksMax)
	c.u32(&p.AttemptsMax)
	c.u64(&p.BlobBytesPerOwnerMax)
	c.boolean(&p.OpenClients)
	d := defaultPolicy()
	switch {
	case c.version >= snapshotAttested:
		codeProofPolicy(c, p)
	case c.reading:
		p.VerdictQuorum, p.ProofAttemptsMax = d.VerdictQuorum, d.ProofAttemptsMax
		p.ProofDeadlineMS, p.VerdictDeadlineMS = d.ProofDeadlineMS, d.VerdictDeadlineMS
	}
	switch {
	case c.version >= snapshotClustered:
		c.u32(&p.BlobCopies)
	case c.reading:
		p.BlobCopies = d.BlobCopies
	}
	switch {
	case c.version >= snapshotWaits:
		c.time(&p.QueueDeadlineMS)
	case c.reading:
		p.QueueDeadlineMS = d.QueueDeadlineMS
	}
}

func codeAccount(c *coder, a *Account) {
	c.fixed(a.Address[:])
	c.u8((*uint8)(&a.Roles))
}

func codeBlob(c *coder, b *Blob) {
	c.fixed(b.Digest[:])
	c.u64(&b.SizeBytes)
	c.u16((*uint16)(&b.Kinds))
	c.fixed(b.Owner[:])
	c.time(&b.ExpiresMS)
	c.time(&b.CommittedMS)
	if c.version >= snapshotClustered {
		list(c, &b.Holders, HoldersMax, codeAddress)
		codeRegions(c, &b.Regions)
		c.boolean(&b.revoked)
	}
}

func codeBrain(c *coder, b *Brain) {
	c.u16((*uint16)(&b.ID))
	c.str(&b.Name, abi.NameBytesMax)
	c.fixed(b.Author[:])
	c.boolean(&b.Retired)
	c.index(&b.ChangeIndex)
	list(c, &b.Versions, VersionsMax, codeVersion)
	if c.version >= snapshotClustered {
		c.u32(&b.Quorum)
	}
}

func codeVersion(c *coder, v *Version) {
	c.fixed(v.Module[:])
	c.fixed(v.Manifest[:])
	c.fixed(v.Model[:])
	c.str(&v.Params, abi.NameBytesMax)
	c.str(&v.Name, abi.NameBytesMax)
	c.fixed(v.Author[:])
	c.u8((*uint8)(&v.State))
	c.time(&v.RegisteredMS)
	c.index(&v.RegisterIndex)
	list(c, &v.Variants, variantsMax(levelOf(c.version)), codeVariant)
	if c.version >= snapshotLanguage {
		list(c, &v.ModelParts, partsMax, func(c *coder, d *abi.Digest) { c.fixed(d[:]) })
	}
}

func codeVariant(c *coder, v *Variant) {
	codeArgs(c, &v.Args)
	c.fixed(v.Program[:])
	c.fixed(v.Plan[:])
	list(c, &v.Constants, ConstantsMax, func(c *coder, d *abi.Digest) { c.fixed(d[:]) })
	c.boolean(&v.NeedsKeys)
	if c.version >= snapshotNetwork {
		c.u64(&v.Work)
	}
}

func codeArgs(c *coder, args *abi.Args) {
	list(c, (*[]abi.Arg)(args), ArgsMax, func(c *coder, a *abi.Arg) {
		c.str(&a.Name, abi.NameBytesMax)
		c.str(&a.Value, abi.NameBytesMax)
	})
}

func codeNamedBlob(c *coder, b *NamedBlob) {
	c.str(&b.Name, abi.NameBytesMax)
	c.fixed(b.Digest[:])
}

func codeTask(c *coder, t *Task) {
	c.fixed(t.ID[:])
	c.u16((*uint16)(&t.Brain))
	c.fixed(t.Module[:])
	c.fixed(t.Program[:])
	c.fixed(t.Plan[:])
	codeArgs(c, &t.Args)
	list(c, &t.Inputs, abi.InputsMax, codeNamedBlob)
	c.fixed(t.KeySet[:])
	c.fixed(t.Client[:])
	c.str(&t.IdempotencyKey, IdempotencyKeyBytesMax)
	c.u8((*uint8)(&t.State))
	c.u32(&t.Attempts)
	codeLease(c, &t.Lease)
	codeFailure(c, &t.Failure)
	c.time(&t.SubmittedMS)
	c.time(&t.LeasedMS)
	c.time(&t.EndedMS)
	c.index(&t.SubmitIndex)
	c.index(&t.ChangeIndex)
	codeResult(c, &t.Result)
	if c.version >= snapshotAttested {
		codeAttestation(c, &t.Attestation)
	}
	if c.version >= snapshotClustered {
		codeRegions(c, &t.Regions)
	}
	if c.version >= snapshotProofs {
		c.u32(&t.ProofVersion)
	}
	if c.version >= snapshotNetwork {
		codeCharge(c, &t.Charge)
		codeBooking(c, &t.Booking)
	}
	if c.version >= snapshotPromises {
		c.boolean(&t.ProofLater)
		c.boolean(&t.Detached)
		c.boolean(&t.Confirmed)
	}
	if c.version >= snapshotClustered+level.BoundedStorage && t.Confirmed {
		c.time(&t.ConfirmedMS)
		if t.Attestation.OfProof() {
			c.boolean(&t.ProofReleased)
		}
	}
}

func codeResult(c *coder, r *Result) {
	list(c, &r.Outputs, abi.OutputsMax, codeNamedBlob)
	list(c, &r.Timings, TimingsMax, codeTiming)
	list(c, &r.Counters, CountersMax, func(c *coder, x *Counter) {
		c.str(&x.Name, abi.NameBytesMax)
		c.u64(&x.Value)
	})
	c.str(&r.Engine, abi.NameBytesMax)
}

func codeTiming(c *coder, x *Timing) {
	c.str(&x.Name, abi.NameBytesMax)
	c.u64(&x.Micros)
}

func codeLease(c *coder, l *Lease) {
	c.fixed(l.Node[:])
	c.index(&l.Fence)
	c.time(&l.DeadlineMS)
}

func codeFailure(c *coder, f *Failure) {
	c.u8((*uint8)(&f.Code))
	c.str(&f.Message, FailureBytesMax)
}

func codeRequest(c *coder, r *request) {
	c.fixed(r.key.signer[:])
	nonce := string(r.key.nonce())
	c.str(&nonce, NonceBytesMax)
	r.key = newRequestKey(r.key.signer, []byte(nonce))
	c.fixed(r.digest[:])
	c.time(&r.expiryMS)
	c.index(&r.response.Index)
	c.u16((*uint16)(&r.response.Code))
	c.str(&r.response.Field, abi.NameBytesMax)
	c.u16((*uint16)(&r.response.Brain))
	c.fixed(r.response.Task[:])
	c.index(&r.response.Fence)
	c.u32(&r.response.Count)
	c.boolean(&r.response.Existing)
}
