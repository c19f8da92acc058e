package picture

import (
	"bytes"
	"encoding/binary"
)

// Markers of JPEG segments.
const (
	jpegProgressive = 0xc2
	jpegApp1        = 0xe1
	jpegScan        = 0xda
)

// segment returns the content of a JPEG picture's first segment with that marker and beginning; nil
// if there is none before the pixels.
func segment(raw []byte, marker byte, begin string) []byte {
	for at := 2; at+4 <= len(raw) && raw[at] == 0xff && raw[at+1] != jpegScan; {
		size := int(binary.BigEndian.Uint16(raw[at+2:]))
		if size < 2 || at+2+size > len(raw) {
			return nil
		}
		content := raw[at+4 : at+2+size]
		if raw[at+1] == marker && bytes.HasPrefix(content, []byte(begin)) {
			return content
		}
		at += 2 + size
	}
	return nil
}

func progressive(raw []byte) bool { return segment(raw, jpegProgressive, "") != nil }

// exif returns the Exif data of a JPEG or PNG picture, or nil.
func exif(raw []byte) []byte {
	const head, signatureBytes, framingBytes = "Exif\x00\x00", 8, 12
	if raw[0] == 0xff {
		return bytes.TrimPrefix(segment(raw, jpegApp1, head), []byte(head))
	}
	if !bytes.HasPrefix(raw, []byte("\x89PNG")) {
		return nil
	}
	// A chunk is its length, its type, its data and a checksum.
	for rest := raw[min(len(raw), signatureBytes):]; len(rest) >= framingBytes; {
		size := int64(binary.BigEndian.Uint32(rest))
		if size > int64(len(rest)-framingBytes) {
			return nil
		}
		if string(rest[4:8]) == "eXIf" {
			return bytes.TrimPrefix(rest[8:8+size], []byte(head))
		}
		rest = rest[framingBytes+size:]
	}
	return nil
}

// orientation returns how a camera was held, from 1, upright, to 8, as Exif numbers it.
func orientation(raw []byte) int {
	const orientationTag, entryBytes = 0x0112, 12
	tiff := exif(raw)
	if len(tiff) < 8 {
		return 1
	}
	var order binary.ByteOrder = binary.BigEndian
	if tiff[0] == 'I' {
		order = binary.LittleEndian
	}
	at := int64(order.Uint32(tiff[4:]))
	if at+2 > int64(len(tiff)) {
		return 1
	}
	entries := tiff[at+2:]
	for range order.Uint16(tiff[at:]) {
		if len(entries) < entryBytes {
			break
		}
		if order.Uint16(entries) == orientationTag {
			if v := int(order.Uint16(entries[8:])); v >= 1 && v <= 8 {
				return v
			}
			break
		}
		entries = entries[entryBytes:]
	}
	return 1
}
