package extract

import (
	"strings"
	"unicode"
)

const (
	// symbolArea is the range of private characters to which Word moves the codes of a symbol font.
	symbolArea = 0xf000
	// symbolLow and symbolHigh have the characters of the font Symbol from the codes 0x20 and 0xa0.
	symbolLow = " !∀#∃%&∋()∗+,−./0123456789:;<=>?" +
		"≅ΑΒΧΔΕΦΓΗΙϑΚΛΜΝΟΠΘΡΣΤΥςΩΞΨΖ[∴]⊥_" +
		"‾αβχδεφγηιϕκλμνοπθρστυϖωξψζ{|}∼"
	symbolHigh = "€ϒ′≤⁄∞ƒ♣♦♥♠↔←↑→↓°±″≥×∝∂•÷≠≡≈…⏐⎯↵" +
		"ℵℑℜ℘⊗⊕∅∩∪⊃⊇⊄⊂⊆∈∉∠∇®©™∏√⋅¬∧∨⇔⇐⇑⇒⇓" +
		"◊⟨®©™∑⎛⎜⎝⎡⎢⎣⎧⎨⎩⎪\ufffd⟩∫⌠⎮⌡⎞⎟⎠⎤⎥⎦⎫⎬⎭"
	// wingdingsCodes are the codes of that font which carry meaning in ordinary documents.
	wingdingsCodes = "\x20\x4a\x4c\x6c\x6e\x6f\x71\x78\xa7\xa8\xd8\xdf\xe0\xe7\xe8\xfb\xfc\xfd\xfe"
	wingdings      = " ☺☹●■☐☐☒▪☐➢←→←→✗✓☒☑"
)

// Symbol returns the character that a font such as "Symbol" or "Wingdings" shows for r, or U+FFFD
// if that is unknown.
func Symbol(font string, r rune) rune {
	code, font := int(r), strings.ToLower(font)
	if r&^0xff == symbolArea {
		code -= symbolArea
	}
	switch coded := code <= 0xff; {
	case r <= ' ':
		return r
	case coded && font == "symbol" && code < 0xa0:
		return runeAt(symbolLow, code-0x20)
	case coded && font == "symbol":
		return runeAt(symbolHigh, code-0xa0)
	case coded && font == "wingdings":
		return runeAt(wingdings, strings.IndexByte(wingdingsCodes, byte(code&0xff)))
	case coded && (strings.HasPrefix(font, "wingdings") || font == "webdings"),
		unicode.Is(unicode.Co, r):
		return unicode.ReplacementChar
	}
	return r
}

// runeAt returns character i of a text, or U+FFFD if there is none.
func runeAt(text string, i int) rune {
	for _, r := range text {
		if i--; i == -1 {
			return r
		}
	}
	return unicode.ReplacementChar
}
