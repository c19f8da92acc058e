package dialogue_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/dialogue"
)

func slackSamples() map[string]sample {
	return map[string]sample{
		"remarks on names": {
			"Ida\n  2:00 PM\nhi\nJoe Ng (away: ask Kim or Ida until the 9th)\n  < 1 minute ago\nno",
			[]string{"1|2:00 PM|Ida|hi", "4|< 1 minute ago|Joe Ng (away: ask Kim or Ida until the 9th)|no"},
		},
		"unknown times": {
			"Ida\n  14:00\nhi\nJoe\n  för 3 timmar sedan\nno\nKim\n  たった今\nyes\nLeo  ieri alle 9:10\nso",
			[]string{
				"1|14:00|Ida|hi\nJoe\n  för 3 timmar sedan\nno\nKim\n  たった今\nyes\nLeo  ieri alle 9:10\nso",
				"lines 4, 7, 10: this looks like",
			},
		},
		"unknown time above the first message": {
			"Joe\n  ieri alle 9:10\nno\nIda\n  14:00\nhi\n14:01\na\n14:02\nb\n14:03\nc",
			[]string{
				"1|||Joe|system", "2|||ieri alle 9:10|system", "3|||no|system", "4|14:00|Ida|hi",
				"7|14:01|Ida|a", "9|14:02|Ida|b", "11|14:03|Ida|c", "line 1: this looks like",
			},
		},
		"lists and code": {
			"Ida\n  14:00\nShopping\n  2 eggs\n  3 pears\nTry:\n  make -j4\nif (a) {\n  return 1\n}\n" +
				"Thanks\nsee you in 2 hours\nFine.  See you at 11:00",
			[]string{
				"1|14:00|Ida|Shopping\n  2 eggs\n  3 pears\nTry:\n  make -j4\nif (a) {\n  return 1\n}\n" +
					"Thanks\nsee you in 2 hours\nFine.  See you at 11:00",
			},
		},
		"a sentence above a time": {
			"Ida\n  14:00\nwhen?\nThe slots are\n  15:30\nor later",
			[]string{"1|14:00|Ida|when?", "4|15:30|The slots are|or later", "line 4: this is read"},
		},
		"replies to threads": {
			"Ida  14:00\nwe lost it\nJoe  14:01\nreplied to a thread:\nold news\nno\n" +
				"Kim  14:02\nsvarade i en tråd:\nwe lost…\nsad\nLeo  14:03\nmy plan:\nwait",
			[]string{
				"1|14:00|Ida|we lost it", "3|14:01|Joe|replied to a thread:\nold news\nno",
				"7|14:02|Kim|svarade i en tråd:\nwe lost…\nsad", "11|14:03|Leo|my plan:\nwait",
				"lines 3, 7: this may quote",
			},
		},
	}
}

func addressSamples() map[string]sample {
	return map[string]sample{
		"names like addresses": {
			"14:00:01 De Eva A Ruiz a Todos:\n\ta\n14:00:02 Von Vo An Mai an Alle:\n\tb\n" +
				"14:00:03 From Lab 2: Ida to Everyone:\n\tc\n14:00:04 From Joe To to Lab 2: Ida(Direct Message):\n\td",
			[]string{
				"1|14:00:01|Eva A Ruiz|a", "3|14:00:02|Vo An Mai|b", "5|14:00:03|Lab 2: Ida|c",
				"7|14:00:04|Joe To|d",
			},
		},
		"addresses in a message": {
			"14:00:01 From Ida to Joe: I told it to Everyone: no\n14:00:02 From Joe: thanks to Everyone: yes",
			[]string{
				"1|14:00:01|Ida|I told it to Everyone: no", "2|14:00:02|Joe: thanks|yes",
				"line 2: it is unclear",
			},
		},
		"two readings": {
			"14:00:01 From Ida to Joe to Kim(Direct Message):\n\ta",
			[]string{"1|14:00:01|Ida to Joe|a", "line 1: it is unclear"},
		},
		"optional recipients": {
			"14:00:01\t From Ida : give it to Joe: now\n14:00:02\t From Mai To Lan : b\n" +
				"14:00:03\t From Kim to Leo(Privately) : c",
			[]string{
				"1|14:00:01|Ida|give it to Joe: now", "2|14:00:02|Mai|b", "3|14:00:03|Kim|c", "line 2: it is unclear",
			},
		},
		"names in a recording": {
			"00:00:01\tVan Le aan Zee:\ta\n00:00:02\tDe Eva A Ruiz:\tb",
			[]string{"1|00:00:01|Van Le aan Zee|a", "2|00:00:02|De Eva A Ruiz|b"},
		},
		"Chinese": {
			"14:00:01  Ida Ek 对 所有人:\n\ta\n14:00:02 从 Ida Ek 对 Joe(私信):\n\tb",
			[]string{"1|14:00:01|Ida Ek|a", "3|14:00:02|Ida Ek|b"},
		},
		"unknown language": {
			"14:00:01 Från Ida till Alla:\n\ta\n14:00:02 Från Ida till Joe:\n\tb",
			[]string{"1|14:00:01|Från Ida till Alla|a", "3|14:00:02|Från Ida till Joe|b", "lines 1, 3: it is unclear"},
		},
		"shared middle names": {
			"14:00 Vo Thi Mai: a\n14:01 Vo Thi Lan: b\n14:02 Ida de Wit: c\n14:03 Joe de Wit: d\n14:04 Kim de Wit: e",
			[]string{
				"1|14:00|Vo Thi Mai|a", "2|14:01|Vo Thi Lan|b", "3|14:02|Ida de Wit|c", "4|14:03|Joe de Wit|d",
				"5|14:04|Kim de Wit|e",
			},
		},
		"Zoom's window": {
			"From Ida to Everyone:  02:00 PM\na\nFrom Joe to Me (Direct Message) 02:01 PM\nb\n" +
				"From Kim to Waiting Room 02:02 PM\nc",
			[]string{
				"1|02:00 PM|Ida|a", "3|02:01 PM|Joe|b\nFrom Kim to Waiting Room 02:02 PM\nc", "line 5: this looks like",
			},
		},
	}
}

func doubtfulSamples() map[string]sample {
	return map[string]sample{
		"short quotations": {
			"00:00:01\tIda:\tso sad\n00:00:02\tJoe:\tReagerade på \"so sad\" med 😢\n" +
				"00:00:03\tKim:\tSvar till \"older\"\n\nyes\n00:00:04\tLeo:\tI love \"Emma\" 😍",
			[]string{
				"1|00:00:01|Ida|so sad", "2|00:00:02|Joe|Reagerade på \"so sad\" med 😢",
				"3|00:00:03|Kim|Svar till \"older\"\n\nyes", "6|00:00:04|Leo|I love \"Emma\" 😍",
				"lines 2, 3: this may quote",
			},
		},
		"dates as names": {
			"Jun 3, 2027  2:00:01 PM\nIda\na\n4 de junio de 2027  14:01\nJoe\nb\nRoom 12  14:02\nc",
			[]string{
				"1|2:00:01 PM|Jun 3, 2027|Ida\na", "4|14:01|4 de junio de 2027|Joe\nb", "7|14:02|Room 12|c",
				"lines 1, 4: a date is",
			},
		},
		"name beside a date": {"4/5/27, 9:00 - Friday: hello", []string{"1|4/5/27, 9:00|Friday|hello"}},
		"brackets in a caption": {
			"[Ida] 14:00:01\na\n\n[Joe [Sales]] 14:00:05\nb",
			[]string{"1|14:00:01|Ida|a", "4|14:00:05|Joe [Sales]|b"},
		},
		"voices on one line": {
			"00:01.000 --> 00:02.000\n<v Ida>a</v> <v Joe>b</v>\n\n00:03.000 --> 00:04.000\n- Ida: c - Joe: d\n\n" +
				"00:05.000 --> 00:06.000\n<v Ida>e</v> <v Ida>f</v>",
			[]string{
				"2|00:01.000|Ida|a b", "5|00:03.000|Ida|c - Joe: d", "8|00:05.000|Ida|e f",
				"lines 2, 5: this has the",
			},
		},
		"a known name within a cue": {
			"00:01.000 --> 00:02.000\nIda: a Joe: b\n\n00:03.000 --> 00:04.000\nJoe: see Rome: c",
			[]string{"2|00:01.000|Ida|a Joe: b", "5|00:03.000|Joe|see Rome: c", "line 2: this has the"},
		},
		"pasted messages": {
			"4/5/27, 9:00 - Ida: look\n[3/5/27, 8:00:00] Kim: a\n  [3/5/27, 8:01:00] Leo: b\n14/10/27, 19:01 - Joe: oh",
			[]string{
				"1|4/5/27, 9:00|Ida|look", "2|3/5/27, 8:00:00|Kim|a\n  [3/5/27, 8:01:00] Leo: b",
				"4|14/10/27, 19:01|Joe|oh", "line 2: this is read",
			},
		},
	}
}

// TestSpeakersAreRightOrDoubted adds a message with an unusual name or header to a chat.
func TestSpeakersAreRightOrDoubted(t *testing.T) {
	names := []string{
		"Zed", "Zed To Lan", "Zed A Ruiz", "Zed An Mai", "Lab 2: Zed", "Zed [Sales]", "zed", "Zed K.",
		"Zed (out of the office until the end of June)",
	}
	// The first header of each form is the usual one.
	forms := [][]string{
		{"%s\n  2:00 PM\n", "%s\n  il y a 3 jours\n", "%s\n  Ayer a las 9:10\n", "%s\n  9 h 10\n"},
		{"14:00:01 From %s to Everyone:\n\t", "14:00:01 From %s to Ida(Direct Message):\n\t"},
		{"14:00:01 Von %s an Alle:\n\t", "14:00:01 De %s a Todos:\n\t", "14:00:01 %s 对 Ida(私信):\n\t"},
		{"14:00:01\t From %s : ", "14:00:01\t From %s to Ida(Privately) : "},
		{"From %s to Everyone:  02:00 PM\n", "From %s to Ida (Privately):  02:00 PM\n"},
		{"[%s] 14:00:01\n"},
	}
	random := rand.New(rand.NewPCG(9, 10))

	for range 500 {
		headers := forms[random.IntN(len(forms))]
		want := []string{"Ida", "Joe", "Ida"}
		var parts []string
		for _, name := range want {
			parts = append(parts, fmt.Sprintf(headers[0], name)+"we are glad")
		}

		at, name := random.IntN(len(parts)+1), names[random.IntN(len(names))]
		want = slices.Insert(want, at, name)
		parts = slices.Insert(parts, at, fmt.Sprintf(headers[random.IntN(len(headers))], name)+"so sad")
		text := strings.Join(parts, "\n")

		messages, warnings := dialogue.Parse(text, func(string) bool { return false })
		var got []string
		for _, m := range messages {
			got = append(got, m.Speaker)
		}
		if !slices.Equal(got, want) && len(warnings) == 0 {
			t.Fatalf("%q has the speakers %q, without a warning", text, got)
		}
	}
}
