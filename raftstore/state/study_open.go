package state

import (
	"bytes"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/order"
	statement "github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// An effect is the change that a command makes after all its checks have passed. It cannot fail.
// The nil effect means that the state already records the command.
type effect func()

// staged returns the handler of a command whose checks are separate from its effect, so that
// [View.CheckStudyCommand] can run the checks alone.
func staged[M any](prepare func(*call, M) (effect, *Error)) func(*call, M) *Error {
	return func(c *call, m M) *Error {
		apply, err := prepare(c, m)
		switch {
		case err != nil:
			return err
		case apply == nil:
			c.resp.Existing = true
		case !c.dryRun:
			apply()
		}
		return nil
	}
}

// verifyStatement returns the signature of a statement, or refuses it.
func verifyStatement(m statement.Statement, signature []byte) (attest.Signature, *Error) {
	if err := statement.Verify(m, signature); err != nil {
		return attest.Signature{}, refuse(CodeNotSigned, "signature", "%s", err)
	}
	return attest.Signature(signature), nil
}

// putStudy stores the new record of a study.
func (c *call) putStudy(x *Study) {
	c.studies[x.Study] = x
	c.emit(Event{Kind: EventStudy, Blob: x.Study})
}

// openStudy records a study and sets its pay aside.
func (c *call) openStudy(m *raftlogv1.OpenStudy) (effect, *Error) {
	if err := c.need(RoleClient); err != nil {
		return nil, err
	}
	x, err := parseStudy(c.clusterID, c.signer, m)
	if err != nil {
		return nil, err
	}
	if x.Signature, err = verifyStatement(&x.Opening, m.GetSignature()); err != nil {
		return nil, err
	}
	if old, ok := c.studies[x.Study]; ok {
		if old.Digest() != x.Digest() {
			return nil, refuse(CodeStudyConflict, "nonce", "study %s has other terms", x.Study)
		}
		return nil, nil
	}
	if x.EndsMS <= c.nowMS || x.EndsMS > min(c.nowMS+StudyAheadMaxMS, timeMaxMS-StudyGraceMS) {
		return nil, refuse(CodeInvalidArgument, "ends_ms",
			"the study must end in the future, and within %d days", StudyAheadMaxMS/ledger.DayMS)
	}
	if err := c.checkStudyRoom(x); err != nil {
		return nil, err
	}
	if x.Fee, x.Held, err = c.studyCost(&x.Terms); err != nil {
		return nil, err
	}
	if err := c.checkStudyOrder(x, m); err != nil {
		return nil, err
	}
	return func() {
		x.OpenedMS = c.nowMS
		c.network.books.move(x.Held, place{potFree, x.Owner}, place{potOpen, x.Owner})
		c.putStudy(x)
		c.indexStudy(x)
	}, nil
}

// parseStudy reads an opening, but does not verify its signatures.
func parseStudy(cluster string, owner abi.Address, m *raftlogv1.OpenStudy) (*Study, *Error) {
	x := &Study{
		File: bytes.Clone(m.GetFile()), Nonce: bytes.Clone(m.GetNonce()),
		ReaderKey: bytes.Clone(m.GetReaderKey()),
	}
	x.Opening = statement.Opening{
		Study: statement.StudyDigest(cluster, owner, x.ReaderKey, x.Nonce, x.File), Owner: owner,
		Terms: statement.Terms{
			Name: m.GetName(), EndsMS: m.GetEndsMs(), Pay: m.GetPay(), Minimum: m.GetMinimum(),
			Most: m.GetMost(),
		},
	}
	if len(m.GetIssuer()) > 0 {
		var err *Error
		if x.Issuer, err = parseAddress("issuer", m.GetIssuer()); err != nil {
			return nil, err
		}
	}
	for _, b := range m.GetAggregators() {
		who, err := parseAddress("aggregators", b)
		if err != nil {
			return nil, err
		}
		x.Aggregators = append(x.Aggregators, who)
	}
	if err := x.checkOpening(); err != nil {
		return nil, err
	}
	x.Parties = make([]StudyParty, len(x.Aggregators))
	return x, nil
}

// checkOpening refuses a study that exceeds a limit, or whose terms contradict each other.
func (x *Study) checkOpening() *Error {
	least, most := statement.SitesMin, statement.SitesMax
	if x.People() {
		least, most = statement.AggregatorsMin, statement.AggregatorsMax
	}
	switch n := len(x.Aggregators); {
	case n < least || n > most:
		return refuse(CodeInvalidArgument, "aggregators", "%d addresses, expected %d to %d", n, least,
			most)
	case len(slices.Compact(slices.SortedFunc(slices.Values(x.Aggregators), compareAddresses))) < n:
		return refuse(CodeInvalidArgument, "aggregators", "the list has duplicates")
	case len(x.Nonce) != statement.NonceBytes:
		return refuse(CodeInvalidArgument, "nonce", "%d bytes, expected %d", len(x.Nonce),
			statement.NonceBytes)
	case !x.People() && (x.Minimum != 0 || x.Most != 0):
		return refuse(CodeInvalidArgument, "minimum", "a study of sites needs all of its sites")
	case x.People() &&
		(x.Minimum < statement.PeopleMin || x.Most < x.Minimum || x.Most > statement.PeopleMax):
		return refuse(CodeInvalidArgument, "minimum", "%d to %d people is not a range within %d to %d",
			x.Minimum, x.Most, statement.PeopleMin, statement.PeopleMax)
	}
	if err := parseName("name", x.Name); err != nil {
		return err
	}
	if err := checkLength("file", x.File, statement.FileBytesMax); err != nil {
		return err
	}
	return checkLength("reader_key", x.ReaderKey, statement.KeyBytesMax)
}

// checkLength refuses a field that is empty or longer than limit.
func checkLength(field string, b []byte, limit int) *Error {
	if len(b) == 0 || len(b) > limit {
		return refuse(CodeInvalidArgument, field, "%d bytes, expected 1 to %d", len(b), limit)
	}
	return nil
}

// checkStudyRoom refuses a new study unless the tables have room for all its contributions.
func (s *State) checkStudyRoom(x *Study) *Error {
	seats, ownSeats, own := x.Seats(), x.Seats(), 0
	for _, other := range s.studies {
		n := other.Contributions
		if other.EndedMS == 0 {
			n = other.Seats()
		}
		if seats += n; other.Owner == x.Owner {
			ownSeats, own = ownSeats+n, own+1
		}
	}
	switch {
	case own >= StudiesPerOwnerMax:
		return refuse(CodeStudyLimit, "", "%s has %d studies", x.Owner, own)
	case len(s.studies) >= s.share(x.Owner, StudiesMax):
		return refuse(CodeStudyLimit, "", "the cluster has %d studies", len(s.studies))
	case ownSeats > ContributionsPerOwnerMax:
		return refuse(CodeStudyLimit, "most",
			"the studies of %s could have %d contributions, the limit is %d", x.Owner, ownSeats,
			ContributionsPerOwnerMax)
	case seats > s.share(x.Owner, ContributionsMax):
		return refuse(CodeStudyLimit, "most", "the cluster's studies could have %d contributions", seats)
	}
	return nil
}

// studyCost returns the fund's part of one pay, and the amount to set aside for all contributors.
func (s *State) studyCost(t *statement.Terms) (fee, total uint64, err *Error) {
	switch {
	case t.Pay == 0:
		return 0, 0, nil
	case !s.network.terms.Transfers:
		return 0, 0, refuse(CodeNoUnits, "pay", causeStudyPay+", which the terms %q do not allow",
			s.network.terms.PresetName())
	case t.Pay < ledger.Unit:
		// As with transfers, dust would fill the table of accounts.
		return 0, 0, refuse(CodeInvalidArgument, "pay", "the pay must be 0 or at least 1 unit")
	}
	fee = ledger.StudyFee(t.Pay, s.network.terms)
	total, ok := order.Times(uint64(t.Seats()), t.Pay+fee)
	if t.Pay > UnitsMax || !ok {
		return 0, 0, refuse(CodeInvalidArgument, "pay", "the pay of all contributors exceeds the supply")
	}
	return fee, total, nil
}

// checkStudyOrder refuses a study whose owner has not signed its cost, or cannot cover it.
func (c *call) checkStudyOrder(x *Study, m *raftlogv1.OpenStudy) *Error {
	if x.Held == 0 {
		return nil
	}
	err := c.checkSigned(x.order(m), m.GetOrderSignature(), NonceBytesMin, callPauseMS)
	switch {
	case err != nil:
		return err
	case x.Held > m.GetMaxCost():
		return refuse(CodePriceRose, "max_cost", "the study sets %s units aside, the order allows %s",
			typed.Amount(x.Held), typed.Amount(m.GetMaxCost()))
	case c.network.books.has(place{potFree, x.Owner}) < x.Held:
		return c.tooFew(x.Owner, x.Held)
	}
	return nil
}

// order returns the typed data with which the owner allows the cost of the study that m opens.
func (x *Study) order(m *raftlogv1.OpenStudy) *typed.OpenStudy {
	return &typed.OpenStudy{
		Name: x.Name, Pay: typed.Amount(x.Pay), MaxCost: typed.Amount(m.GetMaxCost()),
		Opening: x.Digest(),
	}
}

func (s *State) findStudy(b []byte) (*Study, *Error) {
	d, err := parseDigest("study", b)
	if err != nil {
		return nil, err
	}
	x, ok := s.studies[d]
	if !ok {
		return nil, refuse(CodeUnknownStudy, "study", "no study has digest %s", d)
	}
	return x, nil
}

// findParty returns a study and the signer's position among its aggregators.
func (c *call) findParty(study []byte) (*Study, int, *Error) {
	x, err := c.findStudy(study)
	if err != nil {
		return nil, 0, err
	}
	i := slices.Index(x.Aggregators, c.signer)
	if i < 0 {
		return nil, 0, refuse(CodePermissionDenied, "signer", causeNoParty+": %s", c.signer)
	}
	return x, i, nil
}

// needPhase refuses a step that belongs to another phase than the study's.
func (s *State) needPhase(x *Study, want StudyPhase) *Error {
	switch phase := x.Phase(s.nowMS); {
	case phase >= StudyComplete || x.expired(s.nowMS):
		return refuse(CodeStudyClosed, "study", "study %q has ended", x.Name)
	case phase > want || (phase <= StudyCollecting && s.nowMS >= x.EndsMS):
		return refuse(CodeStudyClosed, "study", "the end date of study %q has passed", x.Name)
	case phase < want:
		return refuse(CodeStudyPhase, "study", "study %q waits for %s", x.Name, x.awaited(phase))
	}
	return nil
}

// awaited names the event that ends a phase.
func (x *Study) awaited(phase StudyPhase) string {
	switch {
	case phase == StudyChecking:
		return "the checks of all aggregators"
	case phase == StudyCollecting && x.People():
		return "its end date"
	case phase == StudyCollecting:
		return "the contributions of all sites"
	case x.People():
		return "the issuer's endorsement and the keys of all aggregators"
	}
	return "the keys of all sites"
}

// endorseStudy records the issuer's consent, and keeps its list of members alive.
func (c *call) endorseStudy(m *raftlogv1.EndorseStudy) (effect, *Error) {
	x, err := c.findStudy(m.GetStudy())
	if err != nil {
		return nil, err
	}
	if c.signer != x.Issuer {
		return nil, refuse(CodePermissionDenied, "signer", causeNoParty+": %s is not the issuer",
			c.signer)
	}
	e := StudyEndorsement{Policy: bytes.Clone(m.GetPolicy())}
	if e.Members, err = parseDigest("members_digest", m.GetMembersDigest()); err != nil {
		return nil, err
	}
	if err := checkLength("policy", e.Policy, statement.PolicyBytesMax); err != nil {
		return nil, err
	}
	e.Signature, err = verifyStatement(&statement.Endorsement{
		Study: x.Study, Issuer: c.signer, Members: e.Members, Policy: e.Policy,
	}, m.GetSignature())
	switch old := &x.Endorsement; {
	case err != nil:
		return nil, err
	case old.Members == e.Members && bytes.Equal(old.Policy, e.Policy):
		return nil, nil
	case x.endorsed():
		return nil, refuse(CodeStudyConflict, "policy", "study %q has another endorsement", x.Name)
	}
	if err := c.needPhase(x, StudyAccepting); err != nil {
		return nil, err
	}
	if err := c.holdPublic("members_digest", e.Members, BlobMembers); err != nil {
		return nil, err
	}
	return func() {
		next := *x
		next.Endorsement = e
		c.countReference(e.Members, 1, 1)
		c.putStudy(&next)
	}, nil
}

// acceptStudy records an aggregator's keys, which cannot be replaced.
func (c *call) acceptStudy(m *raftlogv1.AcceptStudy) (effect, *Error) {
	x, i, err := c.findParty(m.GetStudy())
	if err != nil {
		return nil, err
	}
	p := StudyParty{Key: bytes.Clone(m.GetKey()), ReaderKey: bytes.Clone(m.GetReaderKey())}
	if err := checkLength("key", p.Key, statement.KeyBytesMax); err != nil {
		return nil, err
	}
	if err := checkLength("reader_key", p.ReaderKey, statement.KeyBytesMax); err != nil {
		return nil, err
	}
	p.AcceptSignature, err = verifyStatement(&statement.Acceptance{
		Study: x.Study, Aggregator: c.signer, Key: p.Key, ReaderKey: p.ReaderKey,
	}, m.GetSignature())
	switch old := &x.Parties[i]; {
	case err != nil:
		return nil, err
	case bytes.Equal(old.Key, p.Key) && bytes.Equal(old.ReaderKey, p.ReaderKey):
		return nil, nil
	case old.Accepted():
		return nil, refuse(CodeStudyConflict, "key", "%s has accepted with other keys", c.signer)
	}
	if err := c.needPhase(x, StudyAccepting); err != nil {
		return nil, err
	}
	return func() { c.putStudy(x.withParty(i, &p)) }, nil
}
