package extract

import (
	"strconv"
	"strings"

	"golang.org/x/net/html/atom"
)

// trait is a property of an element that follows from its tag, attributes or style.
type trait uint16

const (
	closed    trait = 1 << iota // it has an end tag
	invisible                   // hidden, deleted or struck out
	raised
	lowered
	link
	furniture // certainly not content
	menuLike  // named like navigation
	note      // a box beside the text
	scope     // its headings end with it
	checkbox
	checked
	tabPanel // hidden only until a reader selects it
)

func (n *node) is(t trait) bool { return n.traits&t != 0 }

func traitsOfTag(tag atom.Atom) trait {
	switch tag {
	case atom.Script, atom.Style, atom.Template, atom.Noscript, atom.Iframe, atom.Object, atom.Svg,
		atom.Select, atom.Textarea, atom.Del, atom.S, atom.Strike, atom.Rt, atom.Rp, atom.Annotation:
		return invisible
	case atom.Sup:
		return raised
	case atom.Sub:
		return lowered
	case atom.Nav, atom.Footer, atom.Button:
		return furniture
	case atom.Aside, atom.Blockquote, atom.Figure:
		return note | scope
	case atom.Section, atom.Details, atom.Fieldset:
		return scope
	default:
		return 0
	}
}

// traitsOfName returns the traits that site generators express with a class, id or role.
func traitsOfName(name string) trait {
	switch name {
	case "nav", "navbar", "navheader", "navfooter", "navigation", "docnav", "menu", "topnav",
		"sidenav", "breadcrumb", "breadcrumbs", "toc", "toctree-wrapper", "pagination", "pager",
		"related", "sphinxsidebar", "banner", "footer", "contentinfo", "skip-link", "headerlink",
		"hash-link", "mw-editsection":
		return menuLike
	case "cookie-banner", "cookie-consent", "cookie-notice", "cookie-bar", "cookiebanner":
		return furniture
	case "note", "tip", "hint", "warning", "caution", "important", "danger", "admonition", "sidebar",
		"callout", "alert", "box", "infobox", "example":
		return note | scope
	case "section", "sect1", "sect2", "sect3", "sect4", "sect5", "simplesect", "card", "panel":
		return scope
	case "tabpanel":
		return tabPanel
	case "katex-html": // a second copy of a formula, for display
		return invisible
	}
	return 0
}

func (n *node) readAttribute(key, value string) {
	switch key {
	case "class", "role":
		for name := range strings.FieldsSeq(value) {
			n.traits |= traitsOfName(strings.ToLower(name))
		}
	case "id": // often derived from a heading, so it says little
		n.traits |= traitsOfName(strings.ToLower(value)) & (menuLike | furniture)
	case "hidden":
		if value != "until-found" {
			n.traits |= invisible
		}
	case "href":
		if n.tag == atom.A && !strings.Contains(value, ":") {
			n.traits |= link
		}
	case "alt":
		n.text = value
	case "type":
		if n.tag == atom.Input && value == "checkbox" {
			n.traits |= checkbox
		}
	case "checked":
		n.traits |= checked
	case "start", "colspan", "rowspan":
		if number, err := strconv.ParseInt(value, 10, 24); err == nil && key == "rowspan" {
			n.rowSpan = int32(number)
		} else if err == nil {
			n.number = int32(number)
		}
	}
}

// isNavigation reports whether an element is a menu, a table of contents or the like. A list of
// links is content if it was introduced by a colon.
func (n *node) isNavigation(introduced bool) bool {
	const shortLetters, runLinks = 300, 3
	switch {
	case !n.is(closed): // it may have swallowed the rest of the page
		return false
	case n.is(furniture):
		return n.tag != atom.Section && (n.tag != atom.Div || n.letters < 3*shortLetters)
	case n.is(menuLike) && n.links > 0 &&
		(2*n.linkLetters >= n.letters || n.letters < shortLetters && n.headings == 0):
		return true
	case n.is(link): // a heading's permanent link, or a footnote's way back
		return n.letters == 0 && len(n.children) == 1 &&
			strings.ContainsAny(n.children[0].text, "¶#§↩🔗")
	}
	return isBlock(n.tag) && n.tag != atom.Pre && !introduced && n.headings == 0 &&
		n.links >= runLinks && n.linkLetters >= n.letters-n.letters/10
}
