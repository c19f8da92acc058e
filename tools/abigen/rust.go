package main

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// rustConstants makes the error codes, the limits and the version of the Rust SDK.
func rustConstants(_ []row, docs map[string]string) ([]byte, error) {
	var b bytes.Buffer
	b.WriteString(header)
	writeLines(&b, "///", "The version of the ABI that this SDK speaks.")
	fmt.Fprintf(&b, "pub const ABI_VERSION: &str = %q;\n\n", abi.Version)
	writeLines(&b, "///", "An error code of a host function. The list is closed.")
	b.WriteString("#[derive(Clone, Copy, Debug, PartialEq, Eq)]\n#[repr(i32)]\npub enum Errno {\n")
	for _, e := range abi.Errnos() {
		writeLines(&b, "    ///", errnoDoc(docs, e))
		fmt.Fprintf(&b, "    %s = %d,\n", camel(e.String()), int32(e))
	}
	b.WriteString("}\n\nimpl Errno {\n")
	writeLines(&b, "    ///", "The code of a host function's result: those below zero are errors.")
	b.WriteString("    pub(crate) fn of(result: i64) -> Option<Errno> {\n" +
		"        match result {\n            0.. => None,\n")
	for _, e := range abi.Errnos() {
		fmt.Fprintf(&b, "            -%d => Some(Errno::%s),\n", int32(e), camel(e.String()))
	}
	// A host of this version returns no other code.
	b.WriteString("            _ => Some(Errno::State),\n        }\n    }\n\n")
	writeLines(&b, "    ///", "The code's name in docs/ABI.md.")
	b.WriteString("    pub fn name(self) -> &'static str {\n        match self {\n")
	for _, e := range abi.Errnos() {
		fmt.Fprintf(&b, "            Errno::%s => %q,\n", camel(e.String()), e.String())
	}
	b.WriteString("        }\n    }\n}\n")
	for _, l := range guestLimits() {
		b.WriteByte('\n')
		writeLines(&b, "///", sentence(docs[l.name], l.name))
		fmt.Fprintf(&b, "pub const %s: usize = %d;\n", upper(l.name), l.value)
	}
	return b.Bytes(), nil
}

// rustImports makes the declarations of the imports and a safe function for each.
func rustImports(rows []row, _ map[string]string) ([]byte, error) {
	var b bytes.Buffer
	b.WriteString(header)
	fmt.Fprintf(&b, "mod import {\n    #[link(wasm_import_module = %q)]\n    extern \"C\" {\n",
		abi.ImportModule)
	for _, r := range rows {
		params := make([]string, len(r.Params))
		for i, p := range r.Params {
			params[i] = p.Name + ": " + rustRaw(r, p)
		}
		b.WriteString(rustSignature("        ", "pub fn "+r.Name, params, r.Result.String()) + ";\n")
	}
	b.WriteString("    }\n}\n")
	for _, r := range rows {
		var params, pass []string
		for _, a := range r.args {
			params = append(params, a.name+": "+a.rustType())
			pass = append(pass, a.rustPass()...)
		}
		b.WriteByte('\n')
		writeLines(&b, "///", callable(r))
		b.WriteString(rustSignature("", "pub fn "+r.Name, params, r.Result.String()) + " {\n")
		b.WriteString(rustCall("import::"+r.Name, pass) + "}\n")
	}
	return b.Bytes(), nil
}

// rustColumns is where rustfmt breaks a line, and rustCallColumns where it breaks the
// arguments of a call.
const (
	rustColumns     = 100
	rustCallColumns = 60
)

// rustSignature writes a function's head as rustfmt does.
func rustSignature(indent, name string, params []string, result string) string {
	line := fmt.Sprintf("%s%s(%s) -> %s", indent, name, strings.Join(params, ", "), result)
	if len(line)+len(" {") <= rustColumns {
		return line
	}
	between := ",\n" + indent + "    "
	return fmt.Sprintf("%s%s(\n%s    %s,\n%s) -> %s", indent, name, indent,
		strings.Join(params, between), indent, result)
}

// rustCall writes the one statement of a function that calls an import, as rustfmt does.
func rustCall(name string, pass []string) string {
	if arguments := strings.Join(pass, ", "); len(arguments) <= rustCallColumns {
		return fmt.Sprintf("    unsafe { %s(%s) }\n", name, arguments)
	}
	return fmt.Sprintf("    unsafe {\n        %s(\n            %s,\n        )\n    }\n", name,
		strings.Join(pass, ",\n            "))
}

// rustRaw is the type of an import's parameter.
func rustRaw(r row, p abi.Param) string {
	base, isPointer := strings.CutSuffix(p.Name, "_ptr")
	if !isPointer {
		return p.Type.String()
	}
	for _, a := range r.args {
		switch {
		case a.name != base:
		case a.shape == shapePlace:
			return "*mut f64"
		case a.shape == shapeRoom:
			return "*mut " + a.rustElement()
		default:
			return "*const " + a.rustElement()
		}
	}
	return ""
}

func (a argument) rustType() string {
	switch a.shape {
	case shapeText:
		return "&str"
	case shapeArray:
		return "&[" + a.rustElement() + "]"
	case shapeRoom:
		return "&mut [" + a.rustElement() + "]"
	case shapePlace:
		return "&mut f64"
	default:
		return a.rustElement()
	}
}

func (a argument) rustPass() []string {
	switch a.shape {
	case shapeText, shapeArray:
		return []string{a.name + ".as_ptr()", a.name + ".len() as i32"}
	case shapeRoom:
		return []string{a.name + ".as_mut_ptr()", a.name + ".len() as i32"}
	default:
		return []string{a.name}
	}
}

// rustElement is the type of a number, or of the elements that an argument has.
func (a argument) rustElement() string {
	return map[string]string{
		"string": "u8", "byte": "u8", "int32": "i32", "int64": "i64", "float64": "f64",
	}[a.elementType()]
}

// callable is the comment of an import.
func callable(r row) string {
	return fmt.Sprintf("Callable in %s. %s", strings.ReplaceAll(r.Phases.String(), "+", ", "), r.Doc)
}

// errnoDoc says when a code is returned, without the name that it has in Go.
func errnoDoc(docs map[string]string, e abi.Errno) string {
	name := "Errno" + camel(e.String())
	return sentence(docs[name], name)
}

// sentence takes the name that a comment in Go begins with from it: "NameBytesMax bounds names"
// becomes "Bounds names".
func sentence(doc, name string) string {
	doc = strings.TrimPrefix(strings.TrimPrefix(doc, name+" "), "is ")
	return strings.ToUpper(doc[:1]) + doc[1:]
}

// upper turns a name of a Go constant into one of C and Rust: NameBytesMax into NAME_BYTES_MAX.
func upper(name string) string {
	var b strings.Builder
	for i, r := range name {
		if i > 0 && r >= 'A' && r <= 'Z' {
			b.WriteByte('_')
		}
		b.WriteRune(r)
	}
	return strings.ToUpper(b.String())
}
