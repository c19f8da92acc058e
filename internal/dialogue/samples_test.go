package dialogue_test

func phoneSamples() map[string]sample {
	return map[string]sample{
		"times of day": {
			`4/5/27, 10:15 at night - Ida: sleep well
5/5/27, 7:30 in the morning - Joe: what a mess
5/5/27, 1:05 in the afternoon - Kim left
6/5/27, 2:10 de la madrugada - Kim: so worried
6/5/27 we meet at 9:30 in the big park - bring food
6/5/27, 2:11 de la madrugada - Ida salió`,
			[]string{
				"1|4/5/27, 10:15 at night|Ida|sleep well", "2|5/5/27, 7:30 in the morning|Joe|what a mess",
				"3|5/5/27, 1:05 in the afternoon||Kim left|system",
				"4|6/5/27, 2:10 de la madrugada|Kim|so worried\n6/5/27 we meet at 9:30 in the big park - bring food",
				"6|6/5/27, 2:11 de la madrugada||Ida salió|system", "line 5: this looks like",
			},
		},
		"old iPhone": {
			"4/5/17 10:15:01: Ida: hello\n4/5/17 10:15:09: Joe left",
			[]string{"1|4/5/17 10:15:01|Ida|hello", "2|4/5/17 10:15:09||Joe left|system"},
		},
		"marks on Android": {
			"4/5/27, 9:00 - Ida: \u200e\u200eso glad\n4/5/27, 9:01 - Joe: fine\u200e but I feel awful\n" +
				"4/5/27, 9:02 - Joe: \u200e\u200eHappy list.txt (file attached)\nHappy list.txt\n" +
				"4/5/27, 9:03 - Ida: <Media omitted>\nso cute",
			[]string{
				"1|4/5/27, 9:00|Ida|so glad", "2|4/5/27, 9:01|Joe|fine but I feel awful",
				"3|4/5/27, 9:02|Joe|Happy list.txt (file attached)\nHappy list.txt|attachment",
				"5|4/5/27, 9:03|Ida|so cute",
			},
		},
		"marks on an iPhone": {
			"[4/5/27, 9:00:00] Ida: fine\u200e but I feel awful\n[4/5/27, 9:01:00] Joe: \u200eI like it a lot\n" +
				"\u200e[4/5/27, 9:02:00] Joe: Lovely trip.xlsx \u200edocument omitted\n" +
				"[4/5/27, 9:03:00] Joe: \u200eMissed voice call. \u200eTap to call back\n" +
				"[4/5/27, 9:04:00] Joe: \u200eJoe left\n[4/5/27, 9:05:00] Ida: \u200eVerpasster Videoanruf\n" +
				"[4/5/27, 9:06:00] Ida: send me a.pdf \u200e<Diese Nachricht wurde bearbeitet.>",
			[]string{
				"1|4/5/27, 9:00:00|Ida|fine but I feel awful", "2|4/5/27, 9:01:00|Joe|I like it a lot",
				"3|4/5/27, 9:02:00|Joe|Lovely trip.xlsx document omitted|attachment",
				"4|4/5/27, 9:03:00||Missed voice call. Tap to call back|system", "5|4/5/27, 9:04:00||Joe left|system",
				"6|4/5/27, 9:05:00||Verpasster Videoanruf|system", "7|4/5/27, 9:06:00|Ida|send me a.pdf",
				"line 2: this is read", "line 6: this begins with",
			},
		},
		"group on an iPhone": {
			"[4/5/27, 9:00:00] Club: \u200eThis chat is end-to-end encrypted.\n" +
				"[4/5/27, 9:01:00] Club: \u200eA new kind of notice\n[4/5/27, 9:02:00] Ida: hello",
			[]string{
				"1|4/5/27, 9:00:00||This chat is end-to-end encrypted.|system",
				"2|4/5/27, 9:01:00||A new kind of notice|system", "3|4/5/27, 9:02:00|Ida|hello",
				"lines 1, 2: most lines get",
			},
		},
		"notice with a colon": {
			"4/5/27, 9:00 - Ida changed the group description: fun",
			[]string{"1|4/5/27, 9:00|Ida changed the group description|fun", "line 1: the words before"},
		},
	}
}

func meetingSamples() map[string]sample {
	return map[string]sample{
		"Zoom's replies": {
			"14:00:01 From Ida Ek To Everyone:\n\tMy cat is very ill today.\n\n" +
				"14:00:20 From Joe to Ida Ek(Direct Message):\n\tReacted to \"My cat is very ill t...\" with 😢\n\n" +
				"14:00:30 From Joe To Everyone:\n\tReplying to \"My cat is very ill t...\"\n\t\n\tUntil Friday.\n" +
				"2027-05-04 14:00:40 Von Kim an Alle:\n\tHat auf \"Until Friday.\" mit 👍 reagiert\n" +
				"14:00:50\t From Kim | Acme : Removed a 👍 reaction from \"Until Friday.\"",
			[]string{
				"1|14:00:01|Ida Ek|My cat is very ill today.",
				"4|14:00:20|Joe|Reacted to \"My cat is very ill t...\" with 😢|reaction", "7|14:00:30|Joe|Until Friday.",
				"11|2027-05-04 14:00:40|Kim|Hat auf \"Until Friday.\" mit 👍 reagiert|reaction",
				"13|14:00:50|Kim | Acme|Removed a 👍 reaction from \"Until Friday.\"|reaction",
			},
		},
		"Zoom's recording": {
			"00:00:09\tIda Ek:\tTwo points\nFirst: costs\n00:01:00\tJoe:\tReplying to \"Two points\nFirst: co...\"\n\n" +
				"agreed\n00:02:00\tKim:\tReacted to agreed with \"🎉\"\n00:03:00\tKim:\tSvar til \"Two points and so on...\"\nyes",
			[]string{
				"1|00:00:09|Ida Ek|Two points\nFirst: costs", "3|00:01:00|Joe|agreed",
				"7|00:02:00|Kim|Reacted to agreed with \"🎉\"|reaction",
				"8|00:03:00|Kim|Svar til \"Two points and so on...\"\nyes", "line 8: this may quote",
			},
		},
		"Zoom's captions": {
			"[Ida Ek] 14:00:01\nhello\n\n[Joe] 14:00:05\nOne thing: wait",
			[]string{"1|14:00:01|Ida Ek|hello", "4|14:00:05|Joe|One thing: wait"},
		},
		"WebVTT": {
			"WEBVTT\n\n1\n00:00:01.000 --> 00:00:02.000\nIda Ek: so afraid\n\nNOTE checked\ntwice\n\n" +
				"a1/2-0\n00:03.000 --> 00:04.000 align:start\n<v Joe>you &amp; <i>me</i>\nboth</v>\n<v.loud Kim>no</v>",
			[]string{
				"1|||WEBVTT|system", "5|00:00:01.000|Ida Ek|so afraid", "7|||NOTE checked\ntwice|system",
				"12|00:03.000|Joe|you & me\nboth", "14||Kim|no",
			},
		},
		"SubRip": {
			"1\n00:00:01,000 --> 00:00:02,000\n- IDA: stop\n- JOE: why\n\n2\n00:00:03,000 --> 00:00:04,000\nit is this: late\n",
			[]string{
				"3|00:00:01,000|IDA|stop\n- JOE: why", "8|00:00:03,000||it is this: late",
				"line 4: this looks like", "line 8: no speaker is",
			},
		},
		"Slack with the time below": {
			"Ida Ek\n\u00a0\u00a0Yesterday at 2:00 PM\nwe won (edited)\n:clap:\n3\n\n2 replies\nLast reply todayView thread\n\n" +
				"joe\n:palm_tree:  2:05\u202fPM\nreally?\n2:06\nBad news: no prize\n\nToday\nKim\nAPP  9:00 AM\n:wave:",
			[]string{
				"1|Yesterday at 2:00 PM|Ida Ek|we won", "4|||:clap:\n3\n\n2 replies\nLast reply todayView thread|reaction",
				"10|2:05\u202fPM|joe|really?", "13|2:06|joe|Bad news: no prize", "16|||Today|system", "17|9:00 AM|Kim|:wave:",
			},
		},
		"Slack with trailing spaces": {
			"Ida \n  2:00 PM \nwe won (edited) \n:clap: \n3 \n2:06 \nyes ",
			[]string{"1|2:00 PM|Ida|we won", "4|||:clap: \n3|reaction", "6|2:06|Ida|yes"},
		},
		"Slack without indentation": {
			"Ida\n2:00 PM\nhello\n\nJoe\n14:05\nhi",
			[]string{"1|2:00 PM|Ida|hello\n\nJoe", "6|14:05|Ida|hi", "line 5: this looks like"},
		},
	}
}

func otherSamples() map[string]sample {
	const warning = "this is read"
	return map[string]sample{
		"Teams": {
			"[2:00 PM] Ida Ek\nSad news: we lost\n[Yesterday 2:01 PM] Joe\nOne thing: why?",
			[]string{
				"1|2:00 PM|Ida Ek|Sad news: we lost", "3|Yesterday 2:01 PM|Joe|One thing: why?", warning,
			},
		},
		"Telegram": {
			"Ida Ek, [04.05.2027 14:00]\nhello\n\nJoe, [5/4/27 2:01 PM]\nhi",
			[]string{"1|04.05.2027 14:00|Ida Ek|hello", "4|5/4/27 2:01 PM|Joe|hi", warning},
		},
		"Discord": {
			"ida — Today at 2:00 PM\nhello\njoe_7 — 05/04/2027 14:01\nhi",
			[]string{"1|Today at 2:00 PM|ida|hello", "3|05/04/2027 14:01|joe_7|hi", warning},
		},
		"IRC": {
			"[2027-05-04 14:00] <@ida> joe: hello\n14:01 -!- kim has quit\n14:02 < joe> hi",
			[]string{
				"1|2027-05-04 14:00|ida|joe: hello", "2|14:01||-!- kim has quit|system", "3|14:02|joe|hi",
				warning,
			},
		},
		"LINE": {
			"[LINE] Chat with Joe\nTue, 2027/05/04\n14:00\tIda\thello\n14:01\tJoe\t[Photo]\n14:02\tJoe\thi",
			[]string{
				"1|||[LINE] Chat with Joe|system", "2|||Tue, 2027/05/04|system", "3|14:00|Ida|hello",
				"4|14:01|Joe|[Photo]|attachment", "5|14:02|Joe|hi", warning,
			},
		},
		"unknown headers": {
			"[14:00] ida ek\nSad news: we lost\n[14:01] joe ng\nwhy?\nPS: call me",
			[]string{
				"1|14:00||ida ek|system", "2||Sad news|we lost", "3|14:01||joe ng\nwhy?|system",
				"5||PS|call me", "lines 2, 5: the words before", "line 4: this follows a",
			},
		},
		"unread names": {
			"Ida: hello\nJoe the Elder: hi\nKim | Acme: hey",
			[]string{"1||Ida|hello\nJoe the Elder: hi\nKim | Acme: hey", "lines 2, 3: this looks like"},
		},
		"title with a time": {
			"Standup\n9:00 AM\nIda: hello\nJoe: hi\nIda: bye",
			[]string{
				"1|||Standup|system", "2|||9:00 AM|system", "3||Ida|hello", "4||Joe|hi", "5||Ida|bye",
			},
		},
		"names above their texts": {
			"Ida\nthanks: a lot\nJoe\nso sad\nOkay: fine",
			[]string{
				"1|||Ida|system", "2||thanks|a lot\nJoe\nso sad", "5||Okay|fine",
				"lines 2, 5: the words before",
			},
		},
		"times in the text": {
			"Ida: when?\n  10:30\nJoe: later\nFine.  See you at 11:00",
			[]string{"1||Ida|when?\n  10:30", "3||Joe|later\nFine.  See you at 11:00"},
		},
		"quotation": {
			"Ida: so sad\nJoe: > so sad\nwhy?",
			[]string{"1||Ida|so sad", "2||Joe|> so sad\nwhy?", "line 2: this may quote"},
		},
		"name below a heading": {
			"Ida  9:00 AM\nhello\nJoe: hi",
			[]string{"1|9:00 AM|Ida|hello\nJoe: hi", "line 3: this looks like"},
		},
		"quoted log": {
			"Ida: look\n<kim> a\n<joe> b",
			[]string{"1||Ida|look\n<kim> a\n<joe> b", "lines 2, 3: this looks like"},
		},
	}
}
