package cli

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestTaskPrefixMustBeUnique(t *testing.T) {
	first, second := abi.TaskID{0xab, 0xcd, 0x10}, abi.TaskID{0xab, 0xcd, 0x20}
	tasks := []*cerberusv1.Task{{Id: first[:]}, {Id: second[:]}}
	if id, found, err := matchTask(tasks, "ABCD2"); id != second || !found || err != nil {
		t.Errorf("unique: %s, %t, %v", id, found, err)
	}
	if _, found, err := matchTask(tasks, "abcd3"); found || err != nil {
		t.Errorf("unknown: %t, %v", found, err)
	}
	_, found, err := matchTask(tasks, "abcd")
	if found || err == nil || !strings.Contains(err.Error(), "2 tasks begin with abcd") {
		t.Errorf("ambiguous: %t, %v", found, err)
	}
}
