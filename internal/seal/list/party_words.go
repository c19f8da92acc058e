package list

import (
	"cmp"
	"slices"
	"strings"
)

// These words are part of the rule [Party], and never change. Each stands between two spaces.
const (
	titles = " mr mrs ms miss mister mx dr dra doctor prof professor sir herr frau sr sra srta senor" +
		" senora mme mlle monsieur madame madam gen col colonel capt captain maj lt lieutenant brig" +
		" brigadier sgt adm rev reverend ing dipl lic jr phd esq messrs the and und aka mv" +
		" senator ambassador governor commander sergeant engineer eng honourable honorable excellency" +
		" signor signora senhor senhora shri smt "
	legalForms = " ltd limited llc liability llp lp partnership plc inc incorporated corp corporation" +
		" co company pte pty pvt jsc ojsc cjsc pjsc joint stock ooo oao zao pao ao tov obshchestvo" +
		" ogranichennoi otvetstvennostyu aktsionernoe otkrytoe zakrytoe publichnoe gmbh mbh ag kg ohg" +
		" ug ev gesellschaft mit beschrankter haftung aktiengesellschaft kommanditgesellschaft sa sas" +
		" sarl sprl sac sal sapi scs sl srl spa cv rl ca cia cie ltda lda limitada compania compagnie" +
		" sociedad sociedade societe societa anonima anonyme responsabilidad responsabilite" +
		" responsabilita limitee limitata azioni acciones simplificada variable bv nv besloten" +
		" naamloze vennootschap ab aktiebolag aps oy oyj sro doo ood eood kft zrt sti sirketi anonim" +
		" fz fze fzc fzco dmcc wll sdn bhd sendirian berhad pt tbk kk kabushiki kaisha" +
		" spr pr sc sca sau slu eu se asa sp spolka sae psc bsc pllc ulc uab sia eurl snc kgaa gbr" +
		" 株式会社 有限会社 合同会社 股份有限公司 有限责任公司 有限公司 "
	particles = " al el ul ur ud ad ar as bin ben bint ibn de del della der den des di da dos du la las" +
		" los van von of for in en et ol er por per "
	genericWords = " abd abu abou haji hajji sheikh shaikh shaykh mullah maulana imam ayatollah lord" +
		" lady major general admiral president minister open closed public private free zone capital" +
		" establishment offshore trading trade group grupo holding holdings international global" +
		" national bank banco shipping investment investments inversiones foundation organization" +
		" organisation association society exchange industry industries industrial development" +
		" management service services enterprise enterprises commercial import export technology" +
		" technologies engineering construction logistics consulting solutions systems energy "
)

func kindOf(w string) wordKind {
	switch spaced := " " + w + " "; {
	case strings.Contains(titles, spaced), strings.Contains(legalForms, spaced):
		return formal
	case strings.Contains(particles, spaced), len(w) == 1 && w[0] >= 'a':
		return particle
	case strings.Contains(genericWords, spaced):
		return generic
	}
	return distinctive
}

// splitAffixes separates the parts of a word that are also written as words of their own: a legal
// form, and the "Abd al" of "Abdulrahman".
func splitAffixes(w string) []string {
	parts, articles := []string{w}, []string{"al", "el", "ol", "ul", "ar", "er", "ur"}
	if len(w) >= 5 && w[:3] == "abd" && slices.Contains(articles, w[3:5]) {
		parts = []string{w[:3], w[3:5], w[5:]}
	}
	for _, form := range []string{
		"llc", "ltd", "gmbh", "株式会社", "有限会社", "合同会社", "股份有限公司", "有限责任公司", "有限公司",
	} {
		if before, after, found := strings.Cut(w, form); found && (after == "" || form[0] > 'z') {
			parts = []string{before, form, after}
			break
		}
	}
	return slices.DeleteFunc(parts, func(part string) bool { return part == "" })
}

// romanise writes the Cyrillic letters of a word, which have lost their accents, in Latin ones.
func romanise(w string) string {
	const cyrillic = "абвгдежзиклмнопрстуфхцчшщъыьэюяієґјљњђћџ" // two bytes each
	latin := [len(cyrillic) / 2]string{
		"a", "b", "v", "g", "d", "e", "zh", "z", "i", "k", "l", "m", "n", "o", "p", "r", "s", "t", "u",
		"f", "kh", "ts", "ch", "sh", "shch", "", "y", "", "e", "yu", "ya", "i", "ye", "g", "j", "lj",
		"nj", "dj", "c", "dz",
	}
	var b strings.Builder
	for _, r := range w {
		if i := strings.IndexRune(cyrillic, r); i >= 0 {
			b.WriteString(latin[i/2])
		} else {
			b.WriteRune(r)
		}
	}
	return strings.ReplaceAll(cmp.Or(b.String(), w), "ks", "x") // "Aleksey" is "Alexey"
}
