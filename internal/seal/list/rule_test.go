package list

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestNormalForms(t *testing.T) {
	for _, c := range []struct {
		rule       Rule
		text, want string
	}{
		{Exact, " Pa\u0301ss\xff ", " Pa\u0301ss\xff "},
		{Exact, "\U0001FAE9", "\U0001FAE9"},

		{Text, "ＡＢ－１２ ﬁ ㍿", "ab-12 fi 株式会社"},
		{Text, "STRAẞE Maße ΣΑΣ ς", "strasse masse σασ σ"},
		{Text, " a \t\u00a0b\u3000\r\nc ", "a b c"},
		{Text, "Ac\u200bme\u00ad \u202e葛\U000E0100", "acme 葛"},
		{Text, "É, e\u0301", "e\u0301, e\u0301"},
		{Text, "a\u0301\u0323", "a\u0323\u0301"},
		{Text, "ｶﾞ", "カ\u3099"},

		{Digits, "+81 (0)3-1234", "81031234"},
		{Digits, "１９８５年 ٤٢ ७ 𝟗", "19854279"},

		{Name, "Trading, ACME", "acme trading"},
		{Name, "Acme Trading", "acme trading"},
		{Name, "José Núñez-Öztürk", "jose nunez ozturk"},
		{Name, "Łukasz Søren Đặng Æsir İpek Işık", "aesir dang ipek isik lukasz soren"},
		{Name, "Παπαδόπουλος Пётр", "παπαδοπουλοσ петр"},
		{Name, "O'Brien O’Brien O´Brien", "obrien obrien obrien"}, //nolint:dupword // Three spellings.
		{Name, "A&B (Holdings) Co.,Ltd.", "a b co holdings ltd"},
		{Name, "É.S.p.A. J.Smith", "espa j smith"},
		{Name, "ヤマダ・タロウ", "やまた\u3099たろう"},
		{Name, "ｻﾄｰ ｲｽヾ", "さとーいすゝ\u3099"},
		{Name, "ガ", "か\u3099"},
		{Name, "カ", "か"},
		{Name, "山田 太郎", "山田太郎"},
		{Name, "山田太郎", "山田太郎"},
		{Name, "Sony 株式 会社 ٢", "2 sony 株式会社"},
		{Name, "कुमार राम", "कुमार राम"},

		{Alike, "Acme Trading", "akm trtnk"},
		{Alike, "TRADDING, Akme", "akm trtnk"},
		{Alike, "Muhammad al-Qadhafi", "ktf mt"},
		{Alike, "Mohamed Gaddafi", "ktf mt"},
		{Alike, "Schmidt Tchaikovsky Zhukov Xi Phillips", "flbs jkf ks skfsk smt"},
		{Alike, "Yu Hu", "a h"},
		{Alike, "Al Bin", "al bin"},
		{Alike, "Анна 1100 b2b", "1100 b2b анна"},
	} {
		if got, err := c.rule.Normal(c.text); got != c.want || err != nil {
			t.Errorf("%s of %q: got %+q, %v; want %+q", c.rule, c.text, got, err, c.want)
		}
	}
}

func TestKeysWithoutNormalForm(t *testing.T) {
	all, unicodeRules := []Rule{Exact, Text, Digits, Name, Alike}, []Rule{Text, Digits, Name, Alike}
	for _, c := range []struct {
		rules      []Rule
		text, want string
	}{
		{all, "", "empty"},
		{all, strings.Repeat("1", KeyBytesMax+1), "longer than"},
		{unicodeRules, strings.Repeat("ﷺ", KeyBytesMax/3), "longer than"},
		{[]Rule{Text, Name, Alike}, " \u200b\t", "empty"},
		{[]Rule{Digits}, "n/a", "no digits"},
		{[]Rule{Name, Alike}, "-- ? \u0301", "no letters"},
		{unicodeRules, "1 \xff", "UTF-8"},
		{unicodeRules, "1 M\ufffdller", "U+FFFD"},
		{unicodeRules, "1 \U0002EBF0", "Unicode 15.0"}, // an ideograph of Unicode 15.1
		{unicodeRules, "1 \U0001CCD6", "Unicode 15.0"}, // Unicode 16.0 decomposes it to A
		{unicodeRules, "1 a" + strings.Repeat("\u0301", 31), "combining marks"},
		{[]Rule{"soundex"}, "a", "unknown rule"},
	} {
		for _, rule := range c.rules {
			h := &Header{Keys: []Column{{"name", rule}}}
			_, err := h.Question(c.text)
			if !errors.Is(err, ErrKey) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s of %.40q: got %v, want %q", rule, c.text, err, c.want)
			}
		}
	}
}

func TestKeysOfQuestions(t *testing.T) {
	h := &Header{Keys: []Column{{"name", Alike}, {"born", Digits}}}
	key := func(name string) string {
		return fmt.Sprintf("\x00\x00\x05alike\x00%c%s\x00\x06digits\x00\x041970", len(name), name)
	}
	filler := func(i int, name string) string { return fmt.Sprintf("\x01%c%s", i, key(name)) }
	for name, want := range map[string][]string{
		"Bo Lu":           {key("b l"), filler(1, "b l"), filler(2, "b l"), filler(3, "b l")},
		"Bo Lu Lo":        {key("b l l"), key("l l"), key("b l"), filler(3, "b l l")},
		"Bo Lu Mo":        {key("b l m"), key("l m"), key("b m"), key("b l")},
		"Bo Lu Mo Nu Ro":  {key("b l m n r"), key("b m n r"), key("b l m r"), key("b l m n")},
		"Nu Ro, Bo Lu Mo": {key("b l m n r"), key("b m n r"), key("b l m r"), key("b l m n")},
	} {
		var got []string
		for _, k := range must(h.Question(name, "1970")).Keys {
			got = append(got, string(k))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
	if _, err := h.Question("Bo Lu"); !errors.Is(err, ErrKey) {
		t.Errorf("a missing cell: %v", err)
	}
}

func TestEditDistance(t *testing.T) {
	for pair, want := range map[[2]string]int{
		{"kitten", "sitting"}: 3, {"", "ab"}: 2, {"ab", ""}: 2, {"山田", "山本"}: 1, {"ab", "ab"}: 0,
	} {
		if got := editDistance([]rune(pair[0]), []rune(pair[1])); got != want {
			t.Errorf("%q: got %d, want %d", pair, got, want)
		}
	}
}
