package list

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/idna"
)

const (
	// phoneKeys and domainKeys are the numbers of keys of a question under [Phone] and [Domain].
	phoneKeys  = 2
	domainKeys = 4
	// relatedPercent is the similarity of a parent domain, and of a number without its country code.
	relatedPercent = 90
)

var (
	ibanPattern = regexp.MustCompile(`^[a-z]{2}\d\d[a-z\d]{11,}$`)
	hashPattern = regexp.MustCompile(`^(?:(?:md5|sha-?\d+):|0x)?((?:[\da-f]{8}){4,16})$`)
	// phonePattern matches a plus sign, the digits with their separators, and an extension.
	phonePattern = regexp.MustCompile(
		`^(?:tel[.:]*)?[ '(]*(\+?)([\d ()./~‐-―−-]+)(?:[,;]? ?(?:x|ext[.=]?|#) ?\d+)?$`)
	// countryPattern matches a calling code of E.164. No code is the prefix of another.
	countryPattern = regexp.MustCompile(
		`^(?:[17]|2[07]|3[0-469]|4[013-9]|5[1-8]|6[0-6]|8[1246]|9[0-58]|[2-9]\d\d)`)
	// prefixedPattern matches the digits of a number with Argentina's mobile prefix 15, or with
	// Turkmenistan's trunk prefix 8.
	prefixedPattern = regexp.MustCompile(`^(?:(?:(?:\+|00)?549?)?0?` +
		`(?:1115\d{8}|[23]\d\d15\d{7}|[23]\d{3}15\d{6})|15\d{8}|(?:(?:\+|00)?993)?8[1-7]\d{7})$`)
	// hostPattern matches the host of a domain, a URL or an email address.
	hostPattern = regexp.MustCompile(`^(?:[a-z][a-z\d+.-]*://|//)?(?:[^/\\?# ,;]*@)?(?:\*?\.)?` +
		`((?:[\w\x{80}-\x{10ffff}-]+\.)+[\w\x{80}-\x{10ffff}-]+)\.?(?::\d+)?(?:[/\\?#][^ ]*)?$`)
)

// foldDigits is like [fold], and also writes all digits in ASCII and removes repeated spaces.
func foldDigits(text string) (string, error) {
	folded, err := fold(text)
	return singleSpaces(strings.Map(func(r rune) rune {
		if d := digit(r); d >= 0 {
			return d
		}
		return r
	}, folded)), err
}

// normalAccount returns the letters and digits of an account number, without the label "IBAN", and
// without leading zeros, which spreadsheets drop.
func normalAccount(text string) (string, error) {
	folded, err := foldDigits(text)
	if err == nil && (strings.ContainsAny(folded, "*•?,;|") || strings.Contains(folded, "xxxx")) {
		err = fmt.Errorf("%w: the number is masked, or the cell has several", ErrKey)
	}
	return strings.TrimLeft(strings.TrimPrefix(strings.Map(func(r rune) rune {
		if c := classOf(r); c == classSpace || c == classPunctuation {
			return -1
		}
		return r
	}, folded), "iban"), "0"), err
}

// InvalidIBAN reports whether a text has the shape of an IBAN but fails the check of ISO 13616, as
// it does with a typing error or a remark after it.
func InvalidIBAN(text string) bool {
	form, _ := normalAccount(text) // An invalid cell has its own error.
	if !ibanPattern.MatchString(form) {
		return false
	}
	var rest rune
	for _, r := range form[4:] + form[:4] {
		if r >= 'a' {
			rest = (100*rest + r - 'a' + 10) % 97
		} else {
			rest = (10*rest + r - '0') % 97
		}
	}
	return rest != 1
}

func normalHash(text string) (string, error) {
	m := hashPattern.FindStringSubmatch(strings.Map(foldRune, strings.Trim(text, " \t")))
	if m == nil {
		return "", fmt.Errorf("%w: it is not a hash in hexadecimal; hash the value as the list's author "+
			"did", ErrKey)
	}
	return m[1], nil
}

// phoneReading is a telephone number without its prefixes. country is empty if it is unknown.
type phoneReading struct{ country, national string }

// phoneNumber has the readings of a telephone number, the likelier first. Only the national part is
// a key, so that a number is found with or without its country code.
type phoneNumber []phoneReading

func parsePhone(text string) (phoneNumber, error) {
	folded, err := foldDigits(text)
	if err != nil {
		return nil, err
	}
	var p phoneNumber
	add := func(digits string, international bool) {
		var r phoneReading
		if international {
			r.country = countryPattern.FindString(digits)
		}
		r.national = strings.TrimLeft(digits[len(r.country):], "0")
		if (r.country == "52" || r.country == "54") && len(r.national) == 11 {
			r.national = r.national[1:] // the digit that marks a mobile number in Mexico and Argentina
		}
		if len(r.national) >= 4 && len(r.country+r.national) <= 15 {
			p = append(p, r)
		}
	}
	if m := phonePattern.FindStringSubmatch(folded); m != nil {
		switch digits := strings.Map(digit, m[2]); {
		case strings.HasPrefix(digits, "0011"): // the international prefix of Australia
			add(digits[4:], true)
		case m[1] == "+", strings.HasPrefix(digits, "00"):
			add(strings.TrimLeft(digits, "0"), true)
		case strings.HasPrefix(digits, "011"): // the international prefix of North America
			add(digits, false)
			add(digits[3:], true)
		case len(digits) == 11 && digits[0] == '8': // the trunk prefix of Russia
			add(digits[1:], false)
			add(digits, true)
		case len(digits) == 11 && digits[:2] == "06": // the trunk prefix of Hungary
			add(digits, false)
			add(digits[2:], false)
		default: // A spreadsheet may have dropped the plus sign.
			add(digits, false)
			add(digits, true)
		}
	}
	if len(p) == 0 {
		return nil, fmt.Errorf("%w: it is not one telephone number, such as +44 20 7946 0123", ErrKey)
	}
	return p, nil
}

// HasNationalPrefix reports whether a telephone number seems to have a prefix that [Phone] does not
// remove, so that it differs from its international form.
func HasNationalPrefix(text string) bool {
	folded, _ := foldDigits(text) // An invalid cell has its own error.
	m := phonePattern.FindStringSubmatch(folded)
	return m != nil && prefixedPattern.MatchString(m[1]+strings.Map(digit, m[2]))
}

func (p phoneNumber) entryForms() []string { return []string{p[0].national, p[len(p)-1].national} }

func (p phoneNumber) questionForms() []string { return p.entryForms() }

func (p phoneNumber) similarity(text string) (percent int, ok bool) {
	listed, _ := parsePhone(text) // An invalid number has no reading.
	for _, a := range p {
		for _, b := range listed {
			if a == b {
				return 100, true
			}
			ok = ok || a.national == b.national && (a.country == "" || b.country == "")
		}
	}
	return relatedPercent, ok
}

// domainName has the labels of a domain, in Unicode and without a leading "www".
type domainName []string

func parseDomain(text string) (domainName, error) {
	folded, err := fold(text)
	if err != nil {
		return nil, err
	}
	// Reports of threats write "[.]" so that the address is not a link.
	folded = strings.ReplaceAll(strings.ReplaceAll(singleSpaces(folded), "[.]", "."), "。", ".")
	m := hostPattern.FindStringSubmatch(folded)
	if m == nil {
		return nil, fmt.Errorf("%w: it is not one domain, URL or email address", ErrKey)
	}
	labels := strings.Split(m[1], ".")
	for i, label := range labels {
		if !strings.HasPrefix(label, "xn--") {
			continue
		}
		// This profile only decodes, so it does not depend on the version of Unicode. A label that it
		// rejects is compared as it is.
		if decoded, err := idna.Punycode.ToUnicode(label); err == nil {
			if decoded, err = fold(decoded); err == nil && decoded != "" {
				labels[i] = decoded
			}
		}
	}
	if labels[0] == "www" && len(labels) > 2 {
		labels = labels[1:]
	}
	return labels, nil
}

func (d domainName) entryForms() []string { return []string{strings.Join(d, ".")} }

// questionForms adds the parent domains of two to four labels.
func (d domainName) questionForms() []string {
	forms := d.entryForms()
	for n := min(len(d)-1, domainKeys); n >= 2; n-- {
		forms = append(forms, strings.Join(d[len(d)-n:], "."))
	}
	return forms
}

func (d domainName) similarity(form string) (percent int, ok bool) {
	if slices.Contains(d.entryForms(), form) {
		return 100, true
	}
	return relatedPercent, true
}
