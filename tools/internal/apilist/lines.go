package apilist

import (
	"go/types"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// API is what a set of packages exports.
type API struct {
	lines map[string]bool // what a release promises
	holds map[string]bool // what is true besides, and satisfies an older promise
	moved map[string]string
}

// New lists the exported names of packages.
func New(packages []*types.Package) *API {
	a := &API{lines: map[string]bool{}, holds: map[string]bool{}, moved: map[string]string{}}
	for _, p := range packages {
		d := declarer{api: a, pkg: relative(p.Path())}
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				d.object(o)
			}
		}
	}
	return a
}

// Lines returns the lines of the API in order.
func (a *API) Lines() []string { return slices.Sorted(maps.Keys(a.lines)) }

// declarer writes the lines of one package.
type declarer struct {
	api *API
	pkg string
}

func (d declarer) line(parts ...string) {
	d.api.lines["pkg "+d.pkg+", "+strings.Join(parts, "")] = true
}

func (d declarer) hold(parts ...string) {
	d.api.holds["pkg "+d.pkg+", "+strings.Join(parts, "")] = true
}

func (d declarer) object(o types.Object) {
	switch o := o.(type) {
	case *types.Const:
		d.line("const ", o.Name(), " ", constType(o.Type()))
		if !mayChange(o.Name()) {
			d.line("const ", o.Name(), " = ", o.Val().ExactString())
		}
	case *types.Var:
		d.line("var ", o.Name(), " ", typeText(o.Type()))
	case *types.Func:
		d.line("func ", o.Name(), paramsText(o.Signature().TypeParams()), signatureText(o.Signature()))
	case *types.TypeName:
		d.typeName(o)
	}
}

// mayChange reports whether a constant is a version or a limit by its name.
func mayChange(name string) bool {
	return regexp.MustCompile(`(Max|Min|Limit|Timeout|Version)([A-Z0-9]|$)`).MatchString(name)
}

func constType(t types.Type) string {
	if b, ok := t.(*types.Basic); ok && b.Info()&types.IsUntyped != 0 {
		return b.Name()
	}
	return typeText(t)
}

// typeName lists a type. An alias has a line of its own and, if the type is one of ours,
// all that the type has.
func (d declarer) typeName(o *types.TypeName) {
	named, isNamed := types.Unalias(o.Type()).(*types.Named)
	if !o.IsAlias() {
		d.hold("type ", o.Name(), " = ", nameText(o))
	} else {
		d.line("type ", o.Name(), " = ", typeText(o.Type()))
		if !isNamed {
			return
		}
		d.api.moved[nameText(o)] = nameText(named.Obj())
		if p := named.Obj().Pkg(); p == nil || !strings.HasPrefix(p.Path(), modulePath) {
			return
		}
	}
	name := o.Name() + paramsText(named.TypeParams())
	switch u := named.Underlying().(type) {
	case *types.Struct:
		d.line("type ", name, " struct")
		d.fields(name, u, 0)
	case *types.Interface:
		d.methodsOf(name, u)
		return
	default:
		d.line("type ", name, " ", typeText(u))
	}
	d.methods(o.Name(), named)
}

// embeddingMax ends the search for fields in types that embed themselves.
const embeddingMax = 4

// fields lists what a program can name: fields of embedded types without an exported name
// are used like the struct's own, but not in its literals.
func (d declarer) fields(name string, s *types.Struct, depth int) {
	for i := range s.NumFields() {
		f := s.Field(i)
		if !f.Exported() {
			if inner := embedded(f); inner != nil && depth < embeddingMax {
				d.fields(name, inner, depth+1)
			}
			continue
		}
		text := f.Name() + " " + typeText(f.Type())
		if depth > 0 {
			d.line("type ", name, " struct, promoted ", text)
			continue
		}
		d.hold("type ", name, " struct, promoted ", text)
		if f.Embedded() {
			d.line("type ", name, " struct, embedded ", text)
		}
		d.line("type ", name, " struct, ", text)
		key, _, _ := strings.Cut(reflect.StructTag(s.Tag(i)).Get("json"), ",")
		if key != "" && !generated(d.pkg) {
			d.line("type ", name, " struct, ", f.Name(), " json ", key)
		}
	}
}

// embedded returns the struct that a field embeds, directly or by a pointer, or nil.
func embedded(f *types.Var) *types.Struct {
	t := f.Type()
	if p, ok := t.Underlying().(*types.Pointer); ok {
		t = p.Elem()
	}
	if s, ok := t.Underlying().(*types.Struct); ok && f.Embedded() {
		return s
	}
	return nil
}

// methodsOf lists an interface. One that other modules can implement is a single line. A
// constraint has a line for each type of its union, because adding a type breaks no caller.
func (d declarer) methodsOf(name string, t *types.Interface) {
	sealed := generated(d.pkg)
	for e := range t.EmbeddedTypes() {
		if union, ok := e.(*types.Union); ok {
			sealed = true
			for term := range union.Terms() {
				tilde := ""
				if term.Tilde() {
					tilde = "~"
				}
				d.line("type ", name, " interface, allows ", tilde, typeText(term.Type()))
			}
		}
	}
	for m := range t.Methods() {
		sealed = sealed || !m.Exported()
	}
	say := d.hold
	if sealed {
		say = d.line
	} else {
		d.line("type ", name, " ", interfaceText(t))
	}
	say("type ", name, " interface")
	for m := range t.Methods() {
		if m.Exported() {
			say("type ", name, " interface, ", m.Name(), signatureText(m.Signature()))
		}
	}
}

// generated reports whether a package is made from a schema, whose own rules say how it
// may grow.
func generated(pkg string) bool { return strings.HasPrefix(pkg, "proto/gen/") }

func (d declarer) methods(name string, t *types.Named) {
	values := types.NewMethodSet(t)
	for m := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		f, ok := m.Obj().(*types.Func)
		if !ok || !f.Exported() {
			continue
		}
		text := ") " + f.Name() + signatureText(f.Signature())
		if values.Lookup(f.Pkg(), f.Name()) == nil {
			d.line("method (*", name, text)
			continue
		}
		d.line("method (", name, text)
		d.hold("method (*", name, text)
	}
}
