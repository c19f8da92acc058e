package rows_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// clinic describes a Brain with a group of numbers, a single number and a category.
func clinic() (*abi.Manifest, *about.Section) {
	m := &abi.Manifest{Request: []abi.Field{
		{Name: "features", Type: abi.FieldNumbers, Keys: map[string][]string{"": {"age", "sex", "chol"}}},
		{Name: "dose", Type: abi.FieldNumber, Optional: true},
		{Name: "home", Type: abi.FieldText, MaxBytes: 64, Optional: true},
	}}
	inputs := map[string]about.Input{"home": {Categories: []string{"own", "rent"}}}
	return m, &about.Section{Languages: map[string]about.Text{"en": {Inputs: inputs}}}
}

// A reading is the outcome of one reader: its requests, and all that it tells the user.
type reading struct{ requests, messages string }

func readingOf(list *rows.List, err error) (r reading) {
	if err != nil {
		return reading{messages: err.Error()}
	}
	for _, row := range list.Rows {
		r.requests += string(row.Request) + "\n"
		r.messages += fmt.Sprintln(row.Err, row.Notices)
	}
	return r
}

// readSingle reads a request as the client does.
func readSingle(request string) reading {
	m, texts := clinic()
	loose, err := rows.Loosen([]byte(request), m, texts)
	if err != nil {
		_, invalid := hostcall.ParseRequest(m, []byte(request))
		return reading{messages: fmt.Sprint(err, invalid)}
	}
	if _, err := hostcall.ParseRequest(m, loose); err != nil {
		return reading{messages: err.Error()}
	}
	return reading{requests: string(loose)}
}

// randomMember returns a member with the value 77, and the keys that lead to that value.
func randomMember(random *rand.Rand) (member string, path []string) {
	pick := func(options ...string) string { return options[random.IntN(len(options))] }

	path = []string{pick("age", "Sex", "chol", "dose", "home", "gender", "weight")}
	member = fmt.Sprintf("%q:%s", path[0], pick("77", "77", `"77"`, "[77]"))
	for range []int{0, 0, 1, 1, 1, 2, 5}[random.IntN(7)] {
		key := pick("features", "Features", "request", "patient", "dose", "home")
		member = fmt.Sprintf("%q:{%s}", key, member)
		path = append(path, key)
	}
	return member, path
}

// TestEveryMemberIsAccountedFor adds a member to a row that lacks an input. Either it becomes the
// input that it names, or a message names it.
func TestEveryMemberIsAccountedFor(t *testing.T) {
	m, texts := clinic()
	const complete = `{"age":1,"sex":1,"chol":1,"dose":1,"home":"own"}` + "\n"
	readers := map[string]func(row string) reading{
		"request": readSingle,
		"table": func(row string) reading {
			return readingOf(readBoth(t, []byte(row), m, texts, rows.Options{}))
		},
		"late line": func(row string) reading {
			return readingOf(readBoth(t, []byte(complete+complete+row), m, texts, rows.Options{}))
		},
		"records": func(row string) reading {
			return readingOf(rows.Read([]byte(complete+row), m, texts, rows.Options{Records: true}))
		},
	}

	random := rand.New(rand.NewPCG(1, 2))
	for range 400 {
		members := []string{`"age":50`}
		optional := []string{`"sex":0`, `"chol":200`, `"dose":2`, `"home":"rent"`}
		for _, i := range random.Perm(len(optional))[:random.IntN(len(optional))] {
			members = append(members, optional[i])
		}
		added, path := randomMember(random)
		members = slices.Insert(members, random.IntN(len(members)+1), added)
		row := "{" + strings.Join(members, ",") + "}"

		for name, read := range readers {
			got := read(row)
			key := `"` + strings.ToLower(path[0]) + `":`
			used := strings.Contains(got.requests, key+"77") || strings.Contains(got.requests, key+`"77"`)
			named := slices.ContainsFunc(path, func(key string) bool {
				return strings.Contains(strings.ToLower(got.messages), strings.ToLower(key))
			})
			if !used && !named {
				t.Fatalf("%s: %s has vanished from %s: %+v", name, added, row, got)
			}
		}
	}
}

func TestTrailingDataIsRefused(t *testing.T) {
	m, texts := clinic()
	for tail := range strings.FieldsSeq(`7 x ] } "age" [{"sex":1}] ,{"sex":1} {"sex":`) {
		text := `{"age":1}` + tail
		if got := readSingle(text); got.requests != "" {
			t.Errorf("%s as a request: %+v", text, got)
		}
		for _, o := range []rows.Options{{}, {Records: true}} {
			if list, err := rows.Read([]byte(text), m, texts, o); err == nil {
				t.Errorf("%s as a table: %s", text, requests(list))
			}
		}
	}
}

func TestConvertedPictureKeepsDuplicateKeys(t *testing.T) {
	m, texts := shipped(t, "digits")
	request := fmt.Sprintf(`{%[1]q:"another",%[1]q:%[2]q}`, m.Request[0].Name, rows.SamplePicture)

	converted, err := rows.Pictures([]byte(request), m, texts)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := hostcall.ParseRequest(m, converted); err == nil {
		t.Errorf("the first picture has vanished from %.80s", converted)
	}
}
