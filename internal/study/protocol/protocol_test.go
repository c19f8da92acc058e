package protocol_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/studytest"
)

func TestEveryReaderGetsTheSum(t *testing.T) {
	ofSites := sites(t, 3)
	for p, sums := range map[*studytest.Play][]int64{
		ofSites:       slices.Repeat([]int64{6}, ofSites.Study.File.Len()),
		people(t, 20): {7, 7, 6},
	} {
		r := must(p.Finish())
		if !slices.Equal(r.Sums, numbers(sums...)) || len(r.Contributors) != len(p.Log.Contributions) {
			t.Errorf("got %v of %d contributors, want %v", r.Sums, len(r.Contributors), sums)
		}
		// The order in which a node lists the aggregators' messages makes no difference.
		slices.Reverse(p.Log.Acceptances)
		slices.Reverse(p.Log.Checks)
		slices.Reverse(p.Log.Shares)
		for _, a := range p.Aggregators {
			if !bytes.Equal(must(p.Study.Result(a.Reader, &p.Log, p.Blob)).Bytes(), r.Bytes()) {
				t.Errorf("%s has another result file than the owner", a.Signer.Address())
			}
		}
		v := must(protocol.VerifyResult(r.Bytes()))
		if !slices.Equal(v.Sums, r.Sums) || !slices.Equal(v.Contributors, r.Contributors) ||
			v.Study.Digest != p.Study.Digest || !protocol.IsResult(r.Bytes()) {
			t.Errorf("the file has %+v, want %+v", v, r)
		}
		if got := len(must(p.Blob(p.Log.Shares[0].Blob))); got != protocol.ShareBytes(p.Study.File) {
			t.Errorf("a share has %d bytes, want %d", got, protocol.ShareBytes(p.Study.File))
		}
		blob := must(p.Blob(p.Log.Contributions[0].Blob))
		if most := protocol.ContributionBytesMax(p.Study.File); len(blob) > most {
			t.Errorf("a contribution has %d bytes, above %d", len(blob), most)
		}
	}
}
