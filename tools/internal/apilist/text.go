package apilist

import (
	"fmt"
	"go/types"
	"slices"
	"strings"
)

// typeText spells a type so that equal types have equal texts: without aliases and
// without names of parameters, and with the path of each package.
func typeText(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Basic:
		return types.Typ[t.Kind()].Name() // byte and uint8 are one type
	case *types.Named:
		return nameText(t.Obj()) + listText("[", slices.Collect(t.TypeArgs().Types()), "]")
	case *types.TypeParam:
		return fmt.Sprintf("$%d", t.Index())
	case *types.Pointer:
		return "*" + typeText(t.Elem())
	case *types.Slice:
		return "[]" + typeText(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), typeText(t.Elem()))
	case *types.Map:
		return "map[" + typeText(t.Key()) + "]" + typeText(t.Elem())
	case *types.Chan:
		arrow := map[types.ChanDir]string{types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}[t.Dir()]
		if arrow == "" {
			arrow = "chan "
		}
		return arrow + "(" + typeText(t.Elem()) + ")"
	case *types.Signature:
		return "func" + signatureText(t)
	case *types.Struct:
		var fields []string
		for f := range t.Fields() {
			fields = append(fields, f.Name()+" "+typeText(f.Type()))
		}
		return "struct { " + strings.Join(fields, "; ") + " }"
	case *types.Interface:
		return interfaceText(t)
	case *types.Union:
		var terms []string
		for term := range t.Terms() {
			tilde := map[bool]string{true: "~"}[term.Tilde()]
			terms = append(terms, tilde+typeText(term.Type()))
		}
		return strings.Join(terms, " | ")
	default:
		return t.String()
	}
}

// nameText is a type's name after its package: ours relative to the module.
func nameText(o *types.TypeName) string {
	if o.Pkg() == nil {
		return o.Name()
	}
	return relative(o.Pkg().Path()) + "." + o.Name()
}

func signatureText(s *types.Signature) string {
	var params, results []types.Type
	for v := range s.Params().Variables() {
		params = append(params, v.Type())
	}
	for v := range s.Results().Variables() {
		results = append(results, v.Type())
	}
	text := listText("(", params, ")")
	if len(params) == 0 {
		text = "()"
	}
	if s.Variadic() {
		last := typeText(params[len(params)-1])
		text = strings.TrimSuffix(text, last+")") + "..." + strings.TrimPrefix(last, "[]") + ")"
	}
	switch len(results) {
	case 0:
		return text
	case 1:
		return text + " " + typeText(results[0])
	default:
		return text + " " + listText("(", results, ")")
	}
}

// interfaceText has all methods, those of embedded interfaces too, in the order of their
// names.
func interfaceText(t *types.Interface) string {
	var parts []string
	for m := range t.Methods() {
		parts = append(parts, m.Name()+signatureText(m.Signature()))
	}
	if !t.IsMethodSet() {
		for e := range t.EmbeddedTypes() {
			parts = append(parts, typeText(e))
		}
	}
	if len(parts) == 0 {
		return "any"
	}
	return "interface { " + strings.Join(parts, "; ") + " }"
}

// paramsText declares type parameters by their constraints; it is empty without any.
func paramsText(list *types.TypeParamList) string {
	var constraints []types.Type
	for p := range list.TypeParams() {
		constraints = append(constraints, p.Constraint())
	}
	return listText("[", constraints, "]")
}

// listText is empty for an empty list.
func listText(open string, list []types.Type, end string) string {
	if len(list) == 0 {
		return ""
	}
	texts := make([]string, len(list))
	for i, t := range list {
		texts[i] = typeText(t)
	}
	return open + strings.Join(texts, ", ") + end
}
