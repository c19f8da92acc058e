package abi

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// ManifestSection is the name of the custom section that holds the manifest.
const ManifestSection = "cerberus.manifest"

// AboutSection is the name of the custom section with texts for people, which package about reads,
// and AboutBytesMax bounds it.
const (
	AboutSection  = "cerberus.about"
	AboutBytesMax = 64 << 10
)

// wasmHeader begins every WebAssembly 1 module: magic and version.
const wasmHeader = "\x00asm\x01\x00\x00\x00"

// ModuleManifest reads the manifest out of a module file of at most [ModuleBytesMax] bytes. It
// looks at section headers only; it does not validate the code.
func ModuleManifest(module []byte) (*Manifest, error) {
	raw, err := CustomSection(module, ManifestSection)
	if err != nil {
		return nil, err
	}
	if raw == nil {
		return nil, fmt.Errorf("%w: it has no %q section: build it with `cerberus brain build`",
			ErrModule, ManifestSection)
	}
	return ParseManifest(raw)
}

// AttachManifest returns a copy of module with the manifest appended as its last section;
// a module that already has one is refused.
func AttachManifest(module []byte, m *Manifest) ([]byte, error) {
	raw, err := m.Canonical()
	if err != nil {
		return nil, err
	}
	if _, err := ParseManifest(raw); err != nil {
		return nil, err
	}
	return AppendSection(module, ManifestSection, raw)
}

// AppendSection returns a copy of module with a custom section of that name at its end; a module
// that already has one, or would be larger than [ModuleBytesMax], is refused.
func AppendSection(module []byte, name string, content []byte) ([]byte, error) {
	old, err := CustomSection(module, name)
	if err != nil {
		return nil, err
	}
	if old != nil {
		return nil, fmt.Errorf("%w: it already has a %q section", ErrModule, name)
	}
	payload := binary.AppendUvarint(nil, uint64(len(name)))
	payload = append(payload, name...)
	payload = append(payload, content...)
	out := append(bytes.Clone(module), 0)
	out = binary.AppendUvarint(out, uint64(len(payload)))
	out = append(out, payload...)
	if len(out) > ModuleBytesMax {
		return nil, fmt.Errorf("%w: %d bytes with its %q section, more than %d", ErrModule, len(out),
			name, ModuleBytesMax)
	}
	return out, nil
}

// CustomSection returns the content of the module's custom section of that name: a part of
// module, or nil if there is none. A module that has two is refused.
func CustomSection(module []byte, name string) ([]byte, error) {
	whole, content, err := findSection(module, name)
	if whole == nil || err != nil {
		return nil, err
	}
	return content, nil
}

// RemoveSection returns the module without its custom section of that name, if it has one.
func RemoveSection(module []byte, name string) ([]byte, error) {
	whole, _, err := findSection(module, name)
	if whole == nil || err != nil {
		return module, err
	}
	// whole is a part of module.
	start := cap(module) - cap(whole)
	return append(bytes.Clone(module[:start]), module[start+len(whole):]...), nil
}

// findSection returns a custom section with its header, and its content; both are parts of module.
func findSection(module []byte, name string) (whole, content []byte, err error) {
	if len(module) > ModuleBytesMax {
		return nil, nil, fmt.Errorf("%w: %d bytes, more than %d", ErrModule, len(module), ModuleBytesMax)
	}
	if !bytes.HasPrefix(module, []byte(wasmHeader)) {
		return nil, nil, fmt.Errorf("%w: no WebAssembly 1 header", ErrModule)
	}
	for rest := module[len(wasmHeader):]; len(rest) > 0; {
		id := rest[0]
		size, n := binary.Uvarint(rest[1:])
		if n <= 0 || n > 5 || size > uint64(len(rest)-1-n) {
			return nil, nil, fmt.Errorf("%w: section at byte %d is longer than the file", ErrModule,
				len(module)-len(rest))
		}
		section, body := rest[:1+n+int(size)], rest[1+n:1+n+int(size)]
		rest = rest[1+n+int(size):]
		if id != 0 {
			continue
		}
		nameLen, n := binary.Uvarint(body)
		if n <= 0 || n > 5 || nameLen > uint64(len(body)-n) {
			return nil, nil, fmt.Errorf("%w: a custom section's name is longer than the section", ErrModule)
		}
		if string(body[n:n+int(nameLen)]) != name {
			continue
		}
		if whole != nil {
			return nil, nil, fmt.Errorf("%w: it has two %q sections", ErrModule, name)
		}
		whole, content = section, body[n+int(nameLen):]
	}
	return whole, content, nil
}
