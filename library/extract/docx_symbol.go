package extract

import (
	"strings"
	"unicode"
)

// symbolArea is the range of private characters to which Word moves the codes of a symbol font.
const symbolArea = 0xf000

// symbolFont has the characters of the font Symbol from code 0x20, in rows of 32 codes.
var symbolFont = []rune(" !∀#∃%&∋()∗+,−./0123456789:;<=>?" +
	"≅ΑΒΧΔΕΦΓΗΙϑΚΛΜΝΟΠΘΡΣΤΥςΩΞΨΖ[∴]⊥_" +
	"‾αβχδεφγηιϕκλμνοπθρστυϖωξψζ{|}∼\ufffd" +
	strings.Repeat("\ufffd", 32) +
	"€ϒ′≤⁄∞ƒ♣♦♥♠↔←↑→↓°±″≥×∝∂•÷≠≡≈…⏐⎯↵" +
	"ℵℑℜ℘⊗⊕∅∩∪⊃⊇⊄⊂⊆∈∉∠∇®©™∏√⋅¬∧∨⇔⇐⇑⇒⇓" +
	"◊⟨®©™∑⎛⎜⎝⎡⎢⎣⎧⎨⎩⎪\ufffd⟩∫⌠⎮⌡⎞⎟⎠⎤⎥⎦⎫⎬⎭\ufffd")

// wingdings has the codes of that font which carry meaning in ordinary documents.
var wingdings = map[rune]rune{
	0x20: ' ', 0x4a: '☺', 0x4c: '☹', 0x6c: '●', 0x6e: '■', 0x6f: '☐', 0x71: '☐', 0x78: '☒', 0xa7: '▪',
	0xa8: '☐', 0xd8: '➢', 0xdf: '←', 0xe0: '→', 0xe7: '←', 0xe8: '→', 0xfb: '✗', 0xfc: '✓', 0xfd: '☒',
	0xfe: '☑',
}

// symbol returns the character that a font shows for r, or U+FFFD if that is unknown.
func symbol(font string, r rune) rune {
	code, font := r, strings.ToLower(font)
	if r&^0xff == symbolArea {
		code = r - symbolArea
	}
	switch {
	case r == ' ', r < ' ':
		return r
	case font == "symbol" && code >= ' ' && code <= 0xff:
		return symbolFont[code-' ']
	case font == "wingdings" && wingdings[code] != 0:
		return wingdings[code]
	case code <= 0xff && (strings.HasPrefix(font, "wingdings") || font == "webdings"),
		unicode.Is(unicode.Co, r):
		return unicode.ReplacementChar
	}
	return r
}
