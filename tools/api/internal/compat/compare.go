package compat

import (
	"fmt"
	"go/types"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

// Breaks returns the incompatible changes from released to current, sorted and one per line.
func Breaks(released, current API) []string {
	var lines []string
	for build, packages := range released {
		report := apidiff.ModuleChanges(
			&apidiff.Module{Path: modulePath, Packages: packages},
			&apidiff.Module{Path: modulePath, Packages: current[build]})
		for _, change := range report.Changes {
			if !change.Compatible {
				message := strings.TrimPrefix(change.Message, "./")
				lines = append(lines, strings.ReplaceAll(message, modulePath+"/", ""))
			}
		}
		names := jsonNames(current[build])
		for field, before := range jsonNames(packages) {
			// Apidiff reports removed fields.
			if after, ok := names[field]; ok && after != before {
				lines = append(lines,
					fmt.Sprintf("%s: JSON name changed from %q to %q", field, before, after))
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// jsonNames maps each exported field of an exported struct to its name in JSON.
func jsonNames(packages []*types.Package) map[string]string {
	names := make(map[string]string)
	for _, p := range packages {
		for _, name := range p.Scope().Names() {
			o, ok := p.Scope().Lookup(name).(*types.TypeName)
			if !ok || !o.Exported() {
				continue
			}
			s, ok := o.Type().Underlying().(*types.Struct)
			if !ok {
				continue
			}
			prefix := strings.TrimPrefix(p.Path(), modulePath+"/") + "." + name + "."
			for i := range s.NumFields() {
				if f := s.Field(i); f.Exported() {
					key, _, _ := strings.Cut(reflect.StructTag(s.Tag(i)).Get("json"), ",")
					if key == "" {
						key = f.Name()
					}
					names[prefix+f.Name()] = key
				}
			}
		}
	}
	return names
}
