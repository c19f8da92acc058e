package state

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	statement "github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

// snapshotStudies is the first snapshot version that can have studies.
const snapshotStudies = snapshotClustered + level.Studies

// studyImage is a study with its contributions, in the order of the log.
type studyImage struct {
	study         *Study
	contributions []*Contribution
}

func compareStudyImages(a, b studyImage) int { return compareStudies(a.study, b.study) }

func (f *Frozen) studyImages() []studyImage {
	list := make([]studyImage, 0, len(f.studies))
	for _, x := range slices.SortedFunc(maps.Values(f.studies), compareStudies) {
		list = append(list, studyImage{x, f.contributions[x.Study]})
	}
	return list
}

// codeStudies codes the section after that of seals. It is left out if it is empty and not
// followed by another, because version 8 was in use before there were any.
func codeStudies(c *coder, studies *[]studyImage, followed bool) {
	if c.version < snapshotStudies || (c.reading && !c.more()) ||
		(!c.reading && len(*studies) == 0 && !followed) {
		return
	}
	list(c, studies, StudiesMax, func(c *coder, im *studyImage) {
		pointer(codeStudy)(c, &im.study)
		list(c, &im.contributions, im.study.Seats(), pointer(func(c *coder, n *Contribution) {
			codeContribution(c, im.study, n)
		}))
	})
	if c.reading && len(*studies) == 0 && !c.more() {
		c.failf("the section of studies is empty")
	}
}

// restoreStudies fills the tables of studies from the images that were read.
func (s *State) restoreStudies(studies []studyImage) {
	for _, im := range studies {
		x := im.study
		x.Contributions, x.Withdrawn, x.Paid = countContributions(im.contributions)
		s.studies[x.Study] = x
		if len(im.contributions) > 0 {
			s.contributions[x.Study] = im.contributions
		}
	}
}

func countContributions(list []*Contribution) (all, withdrawn, paid int) {
	for _, n := range list {
		if n.Withdrawn() {
			withdrawn++
		}
		if n.Paid {
			paid++
		}
	}
	return len(list), withdrawn, paid
}

func codeStudy(c *coder, x *Study) {
	c.fixed(x.Study[:])
	c.fixed(x.Owner[:])
	c.str(&x.Name, abi.NameBytesMax)
	list(c, &x.Aggregators, statement.SitesMax, codeAddress)
	c.time(&x.EndsMS)
	c.u64(&x.Pay)
	c.fixed(x.Issuer[:])
	c.u32(&x.Minimum)
	c.u32(&x.Most)
	c.bytes(&x.File, statement.FileBytesMax)
	c.bytes(&x.Nonce, statement.NonceBytes)
	c.bytes(&x.ReaderKey, statement.KeyBytesMax)
	c.fixed(x.Signature[:])
	c.time(&x.OpenedMS)
	c.time(&x.EndedMS)
	c.u64(&x.Fee)
	c.u64(&x.Held)
	c.fixed(x.Endorsement.Members[:])
	c.bytes(&x.Endorsement.Policy, statement.PolicyBytesMax)
	c.fixed(x.Endorsement.Signature[:])
	list(c, &x.Parties, statement.SitesMax, codeStudyParty)
	c.u8((*uint8)(&x.End.Cause))
	c.fixed(x.End.Party[:])
	c.fixed(x.End.Accused[:])
	c.str(&x.End.Reason, receipt.NoteBytesMax)
	c.fixed(x.End.Signature[:])
	c.u32(&x.settled)
	c.u32(&x.dropped)
}

func codeStudyParty(c *coder, p *StudyParty) {
	c.bytes(&p.Key, statement.KeyBytesMax)
	c.bytes(&p.ReaderKey, statement.KeyBytesMax)
	c.fixed(p.AcceptSignature[:])
	c.fixed(p.List[:])
	c.bytes((*[]byte)(&p.Refused), statement.PeopleMax/8)
	c.fixed(p.CheckSignature[:])
	c.fixed(p.Share[:])
	c.fixed(p.ShareSignature[:])
}

func codeContribution(c *coder, x *Study, n *Contribution) {
	if c.reading {
		n.Study = x.Study
	}
	c.fixed(n.Contributor[:])
	c.fixed(n.Nullifier[:])
	c.fixed(n.Blob[:])
	c.bytes(&n.Commitments, x.commitmentBytesMax())
	c.fixed(n.Signature[:])
	withdrawn := n.Withdrawn()
	if c.boolean(&withdrawn); withdrawn {
		c.fixed(n.WithdrawSignature[:])
	}
	if withdrawn != n.Withdrawn() {
		c.failf("a withdrawal has no signature")
	}
	c.time(&n.AtMS)
	c.boolean(&n.Refused)
	c.boolean(&n.Paid)
}
