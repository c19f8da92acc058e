package language

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
)

func TestMergeSystem(t *testing.T) {
	messages := []Message{
		{abi.RoleSystem, "s"}, {abi.RoleUser, "a"}, {abi.RoleAssistant, "b"}, {abi.RoleUser, "c"},
	}
	for accepted, want := range map[templateKey][]string{
		{abi.RoleSystem, true}:     {"s", "a", "b", "c"},
		{roleSystemInFirst, false}: {"s\n\na", "b", "c"},
		{roleSystemInLast, false}:  {"a", "b", "s\n\nc"},
	} {
		templates := map[templateKey]template{
			{abi.RoleSystem, true}:     {err: base.ErrUsage},
			{roleSystemInFirst, false}: {err: base.ErrUsage},
			{roleSystemInLast, false}:  {err: base.ErrUsage},
		}
		templates[accepted] = template{}
		got := (&Brain{loaded: &Module{templates: templates}}).mergeSystem(messages)
		if !slices.EqualFunc(got, want, func(m Message, text string) bool { return m.Content == text }) {
			t.Errorf("%s: %q", accepted.role, got)
		}
	}
}
