package forest_test

import (
	"fmt"
	"strings"
	"testing"

	"buf.build/go/protovalidate"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/internal/forest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestSchemasAdmitLargestBlock(t *testing.T) {
	for rows, refused := range map[uint32]bool{forest.LongRows: false, forest.LongRows + 1: true} {
		for field, request := range map[string]proto.Message{
			"rows":         &cerberusv1.RunRequest{Rows: rows},
			"count_wanted": &cerberusv1.PayRequest{CountWanted: rows},
		} {
			err := protovalidate.Validate(request)
			if strings.Contains(fmt.Sprint(err), field+":") != refused {
				t.Errorf("%s of %d: %v", field, rows, err)
			}
		}
	}
}
