package state

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	statement "github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// buildStudy makes the command of a line about a study, and nil for all others:
//
//	open-study by=Olga name=heart parties=A,B,C ends=9000 pay=5 max-cost=16
//	open-study by=Olga name=poll parties=A,B issuer=Ida minimum=20 most=30
//	endorse by=Ida study=Olga/poll members=list
//	accept by=A study=Olga/heart key=k
//	contribute by=P1 study=Olga/poll blob=b nullifier=n size=10
//	withdraw by=P1 study=Olga/poll
//	check by=A study=Olga/poll refused=0,3 list=other length=9
//	share by=A study=Olga/heart blob=s
//	end-study by=A study=Olga/heart accused=B reason=why
//	advance by=n1 limit=5
//
// forged-by=Eve signs the statement with another key, and signed-for=Olga/other for another study.
func (x *script) buildStudy(verb string, f fields) (*raftlogv1.Command, error) {
	switch verb {
	case "open-study":
		return x.buildOpening(f)
	case "advance":
		limit := uint32(f.num("limit", BatchMax))
		return NewCommand(x.request(f), &raftlogv1.AdvanceStudies{Limit: limit})
	case "endorse", "accept", "contribute", "withdraw", "check", "share", "end-study":
		return x.buildStep(verb, f)
	}
	return nil, nil //nolint:nilnil // it is another command
}

// studyDigest returns the digest of the study OWNER/NAME.
func (x *script) studyDigest(word string) abi.Digest {
	owner, name, _ := strings.Cut(word, "/")
	d := statement.StudyDigest(x.s.clusterID, abi.Address(x.address(owner)), []byte("reader"),
		x.digest("nonce"), []byte("file of "+name))
	x.names[d.String()] = word
	return d
}

func (x *script) signStatement(f fields, m statement.Statement) []byte {
	signature := x.keyOf(cmp.Or(f["forged-by"], f["by"])).Sign(m.Digest())
	return signature[:]
}

func (x *script) buildOpening(f fields) (*raftlogv1.Command, error) {
	r := x.request(f)
	m := &raftlogv1.OpenStudy{
		File: []byte("file of " + f["name"]), Nonce: x.digest("nonce"), ReaderKey: []byte("reader"),
		Name: f["name"], EndsMs: f.num("ends", studyEndsMS), Pay: uint64(f.num("pay", 0)),
		Issuer: x.address(f["issuer"]), Minimum: uint32(f.num("minimum", 0)),
		Most: uint32(f.num("most", 0)),
	}
	o := statement.Opening{
		Study: x.studyDigest(cmp.Or(f["signed-for"], f["by"]+"/"+f["name"])), Owner: r.Signer,
		Terms: statement.Terms{
			Name: m.GetName(), EndsMS: m.GetEndsMs(), Pay: uint64(f.num("signed-pay", f.num("pay", 0))),
			Minimum: m.GetMinimum(), Most: m.GetMost(),
		},
	}
	copy(o.Issuer[:], m.GetIssuer())
	for _, who := range words(f["parties"]) {
		m.Aggregators = append(m.Aggregators, x.address(who))
		o.Aggregators = append(o.Aggregators, abi.Address(x.address(who)))
	}
	m.Signature = x.signStatement(f, &o)
	if o.Pay > 0 {
		m.MaxCost = uint64(f.num("max-cost", UnitsMax))
		m.OrderSignature = x.sign(f, r, &typed.OpenStudy{
			Name: o.Name, Pay: typed.Amount(o.Pay), MaxCost: typed.Amount(m.GetMaxCost()),
			Opening: o.Digest(),
		})
	}
	return NewCommand(r, m)
}

func (x *script) buildStep(verb string, f fields) (*raftlogv1.Command, error) {
	r, study := x.request(f), x.studyDigest(f["study"])
	signedFor := x.studyDigest(cmp.Or(f["signed-for"], f["study"]))
	switch verb {
	case "endorse":
		e := &statement.Endorsement{
			Study: signedFor, Issuer: r.Signer, Members: abi.Digest(x.digest(f["members"])),
			Policy: []byte(cmp.Or(f["policy"], "policy")),
		}
		return NewCommand(r, &raftlogv1.EndorseStudy{
			Study: study[:], MembersDigest: e.Members[:], Policy: e.Policy,
			Signature: x.signStatement(f, e),
		})
	case "accept":
		a := &statement.Acceptance{
			Study: signedFor, Aggregator: r.Signer, Key: []byte(cmp.Or(f["key"], "key")),
			ReaderKey: []byte("reader"),
		}
		return NewCommand(r, &raftlogv1.AcceptStudy{
			Study: study[:], Key: a.Key, ReaderKey: a.ReaderKey, Signature: x.signStatement(f, a),
		})
	case "contribute":
		m := &raftlogv1.Contribute{
			Study: study[:], Blob: x.studyBlob(verb, f), Commitments: []byte("commitments"),
			Nullifier: x.digest(f["nullifier"]),
		}
		n := &statement.Contribution{
			Study: signedFor, Contributor: r.Signer, Blob: abi.Digest(m.GetBlob().GetDigest()),
			Commitments: m.GetCommitments(),
		}
		copy(n.Nullifier[:], m.GetNullifier())
		m.Signature = x.signStatement(f, n)
		return NewCommand(r, m)
	case "withdraw":
		w := &statement.Withdrawal{Study: signedFor, Contributor: r.Signer}
		return NewCommand(r, &raftlogv1.Withdraw{Study: study[:], Signature: x.signStatement(f, w)})
	case "check":
		k := x.studyCheck(study, f)
		k.Study, k.Aggregator = signedFor, r.Signer
		return NewCommand(r, &raftlogv1.CheckStudy{
			Study: study[:], ListDigest: k.List[:], Refused: k.Refused, Signature: x.signStatement(f, k),
		})
	case "share":
		blob := x.studyBlob(verb, f)
		s := &statement.Share{Study: signedFor, Aggregator: r.Signer, Blob: abi.Digest(blob.GetDigest())}
		if found, ok := x.s.View().Study(study); ok && slices.Contains(found.Aggregators, r.Signer) {
			s.List = found.Parties[slices.Index(found.Aggregators, r.Signer)].List
		}
		copy(s.List[:], x.digest(f["list"]))
		return NewCommand(r, &raftlogv1.GiveShare{
			Study: study[:], Blob: blob, Signature: x.signStatement(f, s),
		})
	}
	e := &statement.Ending{Study: signedFor, Party: r.Signer, Reason: f["reason"]}
	copy(e.Accused[:], x.address(f["accused"]))
	return NewCommand(r, &raftlogv1.EndStudy{
		Study: study[:], Accused: x.address(f["accused"]), Reason: e.Reason,
		Signature: x.signStatement(f, e),
	})
}

// studyBlob returns the enclosed blob of a line. Its default name is like share-A-Olga/heart.
func (x *script) studyBlob(verb string, f fields) *raftlogv1.CommitBlob {
	holders := x.addresses(cmp.Or(f["holders"], "n1,n2"))
	slices.SortFunc(holders, bytes.Compare)
	return &raftlogv1.CommitBlob{
		Digest:    x.digest(cmp.Or(f["blob"], fmt.Sprintf("%s-%s-%s", verb, f["by"], f["study"]))),
		SizeBytes: uint64(f.num("size", 10)), Kind: raftlogv1.BlobKind_BLOB_KIND_STUDY, Holders: holders,
	}
}

// studyCheck returns the check of the list that the log has, as a client would compute it.
func (x *script) studyCheck(study abi.Digest, f fields) *statement.Check {
	var list []abi.Digest
	for _, n := range x.s.View().Contributions(study, 0, statement.PeopleMax) {
		if !n.Withdrawn() || f["withdrawn"] == "included" {
			list = append(list, n.Digest())
		}
	}
	k := &statement.Check{
		List:    statement.ListDigest(study, list),
		Refused: statement.NewBitmap(int(f.num("length", int64(len(list))))),
	}
	copy(k.List[:], x.digest(f["list"]))
	for _, word := range words(f["refused"]) {
		position, _ := strconv.Atoi(word)
		k.Refused.Set(position)
	}
	return k
}
