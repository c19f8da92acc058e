package service

import (
	"math"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/api"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestSummariesFitOneMessage: authors cannot make the listing larger than clients accept.
func TestSummariesFitOneMessage(t *testing.T) {
	prose, name := strings.Repeat("p", about.ProseBytesMax), strings.Repeat("n", 64)
	texts := &about.Section{Languages: make(map[string]about.Text)}
	for _, language := range []string{"de", "en", "es", "fr", "ja"} {
		texts.Languages[language] = about.Text{
			Title: prose[:about.NameBytesMax], Summary: prose, NotFor: prose,
		}
	}
	s := summarize(abi.Digest{}, &abi.Manifest{Name: name, Task: abi.TaskClassify}, texts)
	if got := s.GetTexts(); len(got) != 2 || got[0].GetLanguage() != "en" ||
		proto.Size(s) > summaryBytesMax {
		t.Errorf("%d languages in %d bytes", len(got), proto.Size(s))
	}
	digest := make([]byte, abi.DigestBytes)
	record := &cerberusv1.Brain{
		Number: abi.BrainsMax, Name: name, ActiveModule: digest, Price: name,
		Licence: &cerberusv1.Licence{Owner: digest, Route: name, Paid: name, SinceMs: math.MaxInt64},
		Versions: []*cerberusv1.ModuleVersion{{
			ModuleDigest: digest, ModelDigest: digest, Author: digest, Version: name, Params: name,
		}},
	}
	const integers = 128 // the numbers that the record leaves out, and framing
	each := summaryBytesMax + proto.Size(record) + integers
	if abi.BrainsMax*each > api.MessageBytesMax {
		t.Errorf("a Brain takes up to %d bytes", each)
	}
}
