package state

import (
	"go/ast"
	"go/parser"
	gotoken "go/token"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

func TestEveryCommandTypeHasOneRow(t *testing.T) {
	rows := map[raftlogv1.CommandType]int{}
	for _, r := range commandRows() {
		rows[r.kind]++
		// SET_ROLE must carry SetRole: a handler in the wrong row would still compile.
		name := strings.ReplaceAll(strings.TrimPrefix(r.kind.String(), "COMMAND_TYPE_"), "_", "")
		if message := r.message.Elem().Name(); !strings.EqualFold(name, message) {
			t.Errorf("the handler of %s takes a %s", r.kind, message)
		}
		if r.level > Level {
			t.Errorf("%s needs level %d, but Level is %d", r.kind, r.level, Level)
		}
	}
	for number, name := range raftlogv1.CommandType_name {
		want := min(int(number), 1) // COMMAND_TYPE_UNSPECIFIED has no row
		if got := rows[raftlogv1.CommandType(number)]; got != want {
			t.Errorf("%s has %d rows in commandRows, want %d", name, got, want)
		}
	}
}

func TestBodyListsTheMessagesOfTheRows(t *testing.T) {
	members := bodyMembers(t)
	var messages []string
	for _, r := range commandRows() {
		message := r.message.Elem().Name()
		messages = append(messages, message)
		if !slices.Contains(members, message) {
			t.Errorf("%s has a row in commandRows, but is not a member of Body", message)
		}
	}
	for _, member := range members {
		if !slices.Contains(messages, member) {
			t.Errorf("%s is a member of Body, but has no row in commandRows", member)
		}
	}
}

// bodyMembers reads the members of Body from the source: reflection cannot see a constraint.
func bodyMembers(t *testing.T) []string {
	t.Helper()
	file, err := parser.ParseFile(gotoken.NewFileSet(), "command.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var members []string
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			return false
		case *ast.TypeSpec:
			return n.Name.Name == "Body"
		case *ast.StarExpr:
			if message, ok := n.X.(*ast.SelectorExpr); ok {
				members = append(members, message.Sel.Name)
			}
		}
		return true
	})
	return members
}

// The flags decide what enters the log, so released commands must keep theirs.
func TestReleasedCommandsKeepTheirFlags(t *testing.T) {
	wantSigned := []raftlogv1.CommandType{2, 3, 4, 5, 7, 8, 21, 22, 23, 71, 72, 73, 74, 76}
	wantUnaudited := []raftlogv1.CommandType{10, 30}
	const newestReleased = 77
	for kind := range raftlogv1.CommandType(newestReleased + 1) {
		r, known := commandIndex().byKind[kind]
		if got := r.has(signed); known && r.level < level.TimeRepair &&
			got != slices.Contains(wantSigned, kind) {
			t.Errorf("%s: signed is %t", kind, got)
		}
		if got := Audited(kind); got == slices.Contains(wantUnaudited, kind) {
			t.Errorf("%s: Audited is %t", kind, got)
		}
	}
}
