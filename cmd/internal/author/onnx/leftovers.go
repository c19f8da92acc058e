package onnx

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

const (
	// warningsMax bounds the warnings about a file, and namesShown the names in a note.
	warningsMax, namesShown = 20, 5

	severalModels = "the file has several models, one after another: save each in its own file"
)

// warnings collects different texts up to warningsMax, and then says that there are more.
type warnings []string

func (w *warnings) addf(text string, arguments ...any) {
	if len(*w) > warningsMax {
		return
	}

	text = fmt.Sprintf(text, arguments...)
	switch {
	case slices.Contains(*w, text):
	case len(*w) == warningsMax:
		*w = append(*w, "further parts of the ONNX file are ignored too")
	default:
		*w = append(*w, text)
	}
}

// otherValues returns the fields of a message that are set, and whose names are neither used nor
// among those that describe it.
func otherValues(m proto.Message, used string, describing ...string) (names []string) {
	m.ProtoReflect().Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		name := string(f.Name())

		// Some exporters set every field, the others to zero.
		zero := !f.IsList() && f.Message() == nil && v.Equal(f.Default())
		if name != used && !zero && !slices.Contains(describing, name) {
			names = append(names, name)
		}
		return true
	})

	slices.Sort(names)
	return names
}

// checkTensorData warns of a tensor that has its elements in several fields.
func (r *reader) checkTensorData(p *format.TensorProto) {
	fields := slices.DeleteFunc(otherValues(p, ""), func(name string) bool {
		return !strings.HasSuffix(name, "_data")
	})
	if len(fields) > 1 {
		r.warnings.addf("the tensor %.80q has data in %s, of which only one is read: export the model "+
			"again", p.GetName(), strings.Join(fields, " and "))
	}

	var seen []string
	for _, entry := range p.GetExternalData() {
		key := entry.GetKey()
		known := slices.Contains([]string{"location", "offset", "length", "checksum", "basepath"}, key)
		if !known || slices.Contains(seen, key) {
			r.warnings.addf("the external data of %.80q has the unknown or repeated key %.40q: export the "+
				"model again", p.GetName(), key)
			continue
		}
		seen = append(seen, key)
	}
}

// checkAttributeValues warns of the attributes of a supported node that have no effect on it.
func (r *reader) checkAttributeValues(n *Node, p *format.NodeProto) {
	ignored := func(name, why string) {
		r.warnings.addf("%s: its attribute %.80q %s: export the model again", n.title(), name, why)
	}

	seen := make(map[string]bool)
	for _, a := range p.GetAttribute() {
		name, kind := a.GetName(), a.GetType().String()
		others := otherValues(a, valueField(kind), "name", "type", "doc_string", "ref_attr_name")
		want := attributeType(name)
		isFloat := want == strings.Replace(kind, "INT", "FLOAT", 1)

		switch {
		case seen[name]:
			ignored(name, "is given twice, and only the last counts")
		case kind == "GRAPH" && n.Op != "If",
			strings.HasPrefix(n.Op, "TreeEnsemble") && !hasWord(treeAttributeNames(n.Op), name):
			ignored(name, "is unknown, and is ignored")
		case want != "" && want != kind && !isFloat:
			ignored(name, "has the type "+kind+" instead of "+want+", and may be ignored")
		case len(others) > 0:
			ignored(name, "has a second value in "+others[0]+", which is ignored")
		case n.attributes[name+"_as_tensor"] != nil, n.Op == "Constant" && len(seen) > 0:
			ignored(name, "competes with another for the same value")
		}
		seen[name] = true
	}
}

// valueField returns the field that holds the value of an attribute of that type.
func valueField(kind string) string {
	field := strings.ToLower(kind)
	if strings.HasSuffix(field, "s") {
		return field
	}
	return field[:1]
}

func hasWord(words, word string) bool { return slices.Contains(strings.Fields(words), word) }

// noteUnused describes the weights and nodes on which no output depends, and the rest of the data
// files. Exporters leave such parts behind, so they are no sign of a fault.
func (r *reader) noteUnused(g *format.GraphProto) {
	makers := make(map[string]*format.NodeProto)
	for _, n := range g.GetNode() {
		for _, name := range n.GetOutput() {
			makers[name] = n
		}
	}

	var pending []string
	for _, v := range g.GetOutput() {
		pending = append(pending, v.GetName())
	}
	needed, reached := make(map[string]bool), make(map[*format.NodeProto]bool)
	for len(pending) > 0 {
		name := pending[0]
		pending = pending[1:]
		needed[name] = true
		if n := makers[name]; n != nil && name != "" && !reached[n] {
			reached[n] = true
			pending = appendInputs(pending, n)
		}
	}

	var weights, nodes []string
	for _, p := range g.GetInitializer() {
		if !needed[p.GetName()] {
			weights = append(weights, p.GetName())
		}
	}
	for _, n := range g.GetNode() {
		if !reached[n] && n.GetOpType() != "Constant" {
			nodes = append(nodes, cmp.Or(n.GetName(), n.GetOpType()))
		}
	}
	r.noteNames("weights", weights)
	r.noteNames("nodes", nodes)

	for _, location := range slices.Sorted(maps.Keys(r.external.files)) {
		if f := r.external.files[location]; f.unused() > 0 {
			r.model.Notes = append(r.model.Notes, fmt.Sprintf("%d of the %d bytes of %.200q belong to no "+
				"tensor", f.unused(), f.size, location))
		}
	}
}

// appendInputs appends the tensors that a node and its branches read.
func appendInputs(names []string, n *format.NodeProto) []string {
	names = append(names, n.GetInput()...)
	for _, a := range n.GetAttribute() {
		for _, inner := range a.GetG().GetNode() {
			names = appendInputs(names, inner)
		}
		for _, v := range a.GetG().GetOutput() {
			names = append(names, v.GetName())
		}
	}
	return names
}

func (r *reader) noteNames(kind string, names []string) {
	if len(names) == 0 {
		return
	}

	var shown []string
	for _, name := range names[:min(len(names), namesShown)] {
		shown = append(shown, fmt.Sprintf("%.80q", name))
	}
	if more := len(names) - len(shown); more > 0 {
		shown = append(shown, "and "+strconv.Itoa(more)+" more")
	}

	r.model.Notes = append(r.model.Notes, "no output of the ONNX file depends on these "+kind+": "+
		strings.Join(shown, ", "))
}
