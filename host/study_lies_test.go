package host_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// studyLiar answers every call of StudyService with one message, and passes other calls on.
type studyLiar struct{ answer proto.Message }

func (l *studyLiar) RoundTrip(r *http.Request) (*http.Response, error) {
	if !strings.Contains(r.URL.Path, "StudyService") {
		return http.DefaultTransport.RoundTrip(r)
	}
	data, err := proto.Marshal(l.answer)
	return &http.Response{
		StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/proto"}},
		Body: io.NopCloser(bytes.NewReader(data)),
	}, err
}

func TestClientRefusesWrongBlobsAndEndlessLists(t *testing.T) {
	t.Parallel()
	ctx, liar := t.Context(), new(studyLiar)
	c, err := client.New(client.Config{Node: hosttest.Start(t, time.Now, nil).URL, Transport: liar})
	succeed(t, err)
	defer c.Close()
	digest, wrong := abi.SumDigest([]byte("right")), []byte("wrong")
	refused := func(name string, err error) {
		if !errors.Is(err, client.ErrVerification) {
			t.Errorf("%s: %v", name, err)
		}
	}
	liar.answer = &cerberusv1.ReadStudyBlobResponse{Data: wrong}
	refused("another share", onlyError(c.StudyBlob(ctx, digest, digest)))
	page := []*cerberusv1.Contribution{{BlobDigest: digest[:], Data: wrong}}
	liar.answer = &cerberusv1.ListContributionsResponse{Contributions: page}
	refused("another contribution", onlyError(c.Contributions(ctx, digest, true)))
	for _, length := range []int{0, 1000} {
		liar.answer = &cerberusv1.ListContributionsResponse{
			Contributions: make([]*cerberusv1.Contribution, length), More: true,
		}
		refused("endless contributions", onlyError(c.Contributions(ctx, digest, false)))
		liar.answer = &cerberusv1.ListStudiesResponse{
			Studies: make([]*cerberusv1.Study, length), Next: digest[:],
		}
		refused("endless studies", onlyError(c.Studies(ctx, "")))
	}
}
