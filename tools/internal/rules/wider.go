package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// stricter compares two sets of rules, which are messages of buf.validate themselves. Each
// line starts with the path of a rule.
func stricter(was, is protoreflect.Message, path []string) []string {
	var changes []string
	fields := is.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if !was.Has(f) && !is.Has(f) {
			continue
		}
		here := append(slices.Clone(path), string(f.Name()))
		if f.Message() != nil && !f.IsList() && f.Message().ParentFile() == f.ParentFile() {
			changes = append(changes, stricter(was.Get(f).Message(), is.Get(f).Message(), here)...)
			continue
		}
		if !wider(f, was, is) {
			changes = append(changes, fmt.Sprintf("%s: %s instead of %s",
				strings.Join(here, "."), ruleText(f, is), ruleText(f, was)))
		}
	}
	return changes
}

func ruleText(f protoreflect.FieldDescriptor, rules protoreflect.Message) string {
	if !rules.Has(f) {
		return "no rule"
	}
	if !f.IsList() {
		return rules.Get(f).String()
	}
	list := rules.Get(f).List()
	texts := make([]string, list.Len())
	for i := range texts {
		texts[i] = list.Get(i).String()
	}
	return "[" + strings.Join(texts, ", ") + "]"
}

// wider reports whether a rule allows at least what it allowed before.
func wider(f protoreflect.FieldDescriptor, was, is protoreflect.Message) bool {
	old, now := was.Get(f), is.Get(f)
	switch name := string(f.Name()); {
	case name == "ignore": // the one rule that takes others away: more of it, the more often
		return now.Enum() >= old.Enum()
	case !is.Has(f), name == "example", was.Has(f) && now.Equal(old):
		return true
	case f.Kind() == protoreflect.BoolKind:
		return !now.Bool()
	case !was.Has(f):
		return false
	case name == "in":
		return contains(now.List(), old.List())
	case name == "not_in":
		return contains(old.List(), now.List())
	case strings.HasPrefix(name, "max_"), name == "lt", name == "lte":
		order, ok := compare(f.Kind(), now, old)
		return ok && order >= 0
	case strings.HasPrefix(name, "min_"), name == "gt", name == "gte":
		order, ok := compare(f.Kind(), now, old)
		return ok && order <= 0
	default:
		return false
	}
}

// contains reports whether a list has all the values of another.
func contains(list, part protoreflect.List) bool {
	for i := range part.Len() {
		found := false
		for k := range list.Len() {
			found = found || list.Get(k).Equal(part.Get(i))
		}
		if !found {
			return false
		}
	}
	return true
}

// compare orders two numbers; it is false for what is no number.
func compare(kind protoreflect.Kind, a, b protoreflect.Value) (int, bool) {
	switch kind {
	case protoreflect.Int32Kind, protoreflect.Int64Kind, protoreflect.Sint32Kind,
		protoreflect.Sint64Kind, protoreflect.Sfixed32Kind, protoreflect.Sfixed64Kind:
		return cmp.Compare(a.Int(), b.Int()), true
	case protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.Fixed32Kind,
		protoreflect.Fixed64Kind:
		return cmp.Compare(a.Uint(), b.Uint()), true
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		return cmp.Compare(a.Float(), b.Float()), true
	default:
		return 0, false
	}
}
