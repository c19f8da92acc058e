package suggest

import "strings"

// Near is [Name] with a threshold. It reports whether the closest name is a plausible correction:
// at most two edits or a third of its length away. A name that begins with wrong also counts.
func Near(wrong string, names []string) (string, bool) {
	best, wrong := Name(wrong, names), strings.ToLower(wrong)
	if n := Mistakes(wrong, strings.ToLower(best)); n < len(best) && n <= max(2, len(best)/3) {
		return best, true
	}
	var longer []string
	for _, name := range names {
		if wrong != "" && strings.HasPrefix(strings.ToLower(name), wrong) {
			longer = append(longer, name)
		}
	}
	return Name(wrong, longer), len(longer) > 0
}
