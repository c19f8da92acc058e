package protocol

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/secagg"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

const (
	// ResultMagic begins a result file of any version.
	ResultMagic = "cerberus study result "
	// ResultBytesMax bounds a result file.
	ResultBytesMax = 16 << 20
)

// A Result is a sum that was verified against the signed commitments. The numbers may still be
// impossible, because sites prove nothing about theirs: [study.Study.Solve] checks that.
type Result struct {
	Study *Study
	// Sums has the study's numbers, without the blinding.
	Sums fr.Vector
	// Contributors are the sites or people in the sums.
	Contributors []abi.Address
	// Refused is the number of people that an aggregator refused.
	Refused int

	file []byte
}

// Bytes returns the result file. All readers of a study get the same bytes.
func (r *Result) Bytes() []byte { return r.file }

// IsResult reports whether a file that begins with head is a result file.
func IsResult(head []byte) bool { return bytes.HasPrefix(head, []byte(ResultMagic)) }

// resultFile has the fields of a result file. Sites have no endorsement and no checks.
type resultFile struct {
	cluster       string
	opening       Opening
	endorsement   Endorsement
	contributions []Contribution
	checks        []Check
	// tallies are in the order of the aggregators.
	tallies []attest.Signature
	// sum has the blinding and the numbers.
	sum []byte
}

func (f *resultFile) fields(c *codec) {
	c.text("cluster", &f.cluster, clusterBytesMax)
	f.opening.fields(c)
	sequence(c, "contributions", &f.contributions, signed.PeopleMax, (*Contribution).fields)
	if f.opening.People() {
		f.endorsement.fields(c)
		sequence(c, "checks", &f.checks, signed.AggregatorsMax, (*Check).fields)
	}
	sequence(c, "tallies", &f.tallies, signed.SitesMax,
		func(s *attest.Signature, c *codec) { c.fixed(s[:]) })
	c.bytes("sum", &f.sum, (1+study.NumbersMax)*fr.Bytes)
}

// Result is a reader's step, with the reader key of the owner or of an aggregator. It needs the
// whole log and the blobs of the shares. A wrong share gives a [*FaultError] with [ErrShare].
func (s *Study) Result(reader Key, log *Log, blobs Blobs) (*Result, error) {
	position, err := s.readerPosition(reader, log)
	if err != nil {
		return nil, err
	}
	counted, err := s.verifyCounted(log)
	if err != nil {
		return nil, err
	}
	shares, tallies, err := s.unseal(reader, position, log, blobs)
	if err != nil {
		return nil, err
	}
	if err := s.verifyTallies(counted, tallies); err != nil {
		return nil, err
	}
	sum, commitments := s.scheme.NewSum(), commitmentsOf(counted)
	for _, share := range shares {
		sum.Add(sum, share)
	}
	if err := s.scheme.VerifySum(commitments, sum); err != nil {
		return nil, s.blame(commitments, shares, err)
	}
	f := resultFile{
		cluster: s.Cluster, opening: s.Opening, contributions: counted,
		tallies: tallies, sum: secagg.AppendVector(nil, sum),
	}
	if s.File.People() {
		f.endorsement, f.contributions = *log.Endorsement, log.Contributions
		if f.checks, err = s.checks(log); err != nil {
			return nil, err
		}
	}
	file, err := marshal("result", f.fields)
	if err != nil {
		return nil, err
	}
	return s.result(log, counted, sum, file), nil
}

// VerifyResult verifies a result file without a cluster. It shows that the listed addresses signed
// contributions to this study, that all aggregators summed that list, and that these are its sums.
// That people were members, and made one choice in each table, is the aggregators' word.
func VerifyResult(file []byte) (*Result, error) {
	r, err := verifyResult(file)
	if err != nil {
		// The cause is only text: a damaged file is no study that waits, and accuses no party.
		return nil, fmt.Errorf("%w: %s", ErrResult, describe(err))
	}
	return r, nil
}

// describe words the error of a step for a file, which comes from no node.
func describe(err error) string {
	if w, ok := errors.AsType[*WaitingError](err); ok {
		return fmt.Sprintf("it lacks the %s of %s", w.For, w.Parties[0])
	}
	return strings.NewReplacer(ErrLog.Error()+": ", "", ErrFormat.Error()+": result: ", "").
		Replace(err.Error())
}

func verifyResult(file []byte) (*Result, error) {
	if len(file) > ResultBytesMax {
		return nil, fmt.Errorf("%w: result: it has more than %d bytes", ErrFormat, ResultBytesMax)
	}
	var f resultFile
	if err := unmarshal("result", file, &f, (*resultFile).fields); err != nil {
		return nil, err
	}
	s, err := Load(f.cluster, f.opening)
	if err != nil {
		return nil, err
	}
	log := &Log{Endorsement: &f.endorsement, Contributions: f.contributions, Checks: f.checks}
	counted, err := s.verifyCounted(log)
	if err != nil {
		return nil, err
	}
	if err := s.verifyTallies(counted, f.tallies); err != nil {
		return nil, err
	}
	sum, err := secagg.ParseVector(f.sum)
	if err == nil {
		err = s.scheme.VerifySum(commitmentsOf(counted), sum)
	}
	if err != nil {
		return nil, fmt.Errorf("its sums: %w", err)
	}
	return s.result(log, counted, sum, file), nil
}

func (s *Study) result(log *Log, counted []Contribution, sum fr.Vector, file []byte) *Result {
	r := &Result{Study: s, Sums: sum[1:], Refused: len(log.Contributions) - len(counted), file: file}
	for i := range counted {
		r.Contributors = append(r.Contributors, counted[i].Contributor)
	}
	return r
}

// readerPosition returns the position of a key among those to which shares are sealed.
func (s *Study) readerPosition(reader Key, log *Log) (int, error) {
	keys, err := s.publicKeys(log)
	if err != nil {
		return 0, err
	}
	public := reader.Public()
	if bytes.Equal(public, s.Opening.ReaderKey) {
		return 0, nil
	}
	i := slices.IndexFunc(keys.acceptances,
		func(a Acceptance) bool { return bytes.Equal(a.ReaderKey, public) })
	if i < 0 {
		return 0, ErrNotReader
	}
	return 1 + i, nil
}

// verifyCounted verifies everything that decides which contributions are in the sum.
func (s *Study) verifyCounted(log *Log) ([]Contribution, error) {
	if s.File.People() {
		if err := s.Endorsed(log); err != nil {
			return nil, err
		}
	}
	counted, err := s.Counted(log)
	if err != nil {
		return nil, err
	}
	if err := s.checkMinimum(counted); err != nil {
		return nil, err
	}
	if err := s.verifyList(log.Contributions); err != nil {
		return nil, err
	}
	return counted, nil
}

// unseal returns each aggregator's share and its signature of the tally.
func (s *Study) unseal(
	reader Key, position int, log *Log, blobs Blobs,
) ([]fr.Vector, []attest.Signature, error) {
	messages, err := fromEach(s, "share", log.Shares)
	if err != nil {
		return nil, nil, err
	}
	shares, tallies := make([]fr.Vector, len(messages)), make([]attest.Signature, len(messages))
	for i, m := range messages {
		if err := s.verify("share", m.Study, &m.Share, m.Signature); err != nil {
			return nil, nil, err
		}
		blob, err := blobs.read(m.Blob)
		if err != nil {
			return nil, nil, err
		}
		var sealed []byte
		if tallies[i], sealed, err = splitShare(blob); err == nil {
			shares[i], err = s.scheme.Unseal(i, position, 1+len(messages), reader, sealed)
		}
		if err != nil {
			return nil, nil, &FaultError{m.Aggregator, fmt.Errorf("%w: %w", ErrShare, err)}
		}
	}
	return shares, tallies, nil
}

// verifyTallies checks that each aggregator summed these contributions. A failure is no
// [FaultError]: the aggregator may have been shown another list.
func (s *Study) verifyTallies(counted []Contribution, tallies []attest.Signature) error {
	if len(tallies) != len(s.File.Aggregators) {
		return fmt.Errorf("%w: %d of %d aggregators signed the list",
			ErrLog, len(tallies), len(s.File.Aggregators))
	}
	list := s.listDigest(counted)
	for i, aggregator := range s.File.Aggregators {
		if signed.Verify(&tally{aggregator, list}, tallies[i][:]) != nil {
			return fmt.Errorf("%w: the share of %s is not for these contributions", ErrLog, aggregator)
		}
	}
	return nil
}

// blame names each aggregator whose share does not match the commitments to its masks.
func (s *Study) blame(list []secagg.Contribution, shares []fr.Vector, cause error) error {
	var faults []error
	for i, share := range shares {
		if err := s.scheme.VerifyShare(list, i, share); errors.Is(err, secagg.ErrSum) {
			faults = append(faults, &FaultError{s.File.Aggregators[i], fmt.Errorf("%w: %w", ErrShare, err)})
		}
	}
	if len(faults) == 0 {
		return fmt.Errorf("%w: %w", ErrResult, cause)
	}
	return errors.Join(faults...)
}

func commitmentsOf(list []Contribution) []secagg.Contribution {
	commitments := make([]secagg.Contribution, len(list))
	for i := range list {
		commitments[i] = list[i].masked(nil)
	}
	return commitments
}
