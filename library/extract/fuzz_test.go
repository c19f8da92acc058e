package extract

import (
	"strings"
	"testing"
)

// FuzzMarkup runs the converters without files, which is much faster than FuzzRead.
func FuzzMarkup(f *testing.F) {
	for _, seed := range []string{
		"---\ntitle: a\n---\n# B {#c}\n\n~~d [e](f)~~ ![[g]] [[h|i]] %% j %% `k` <!-- l -->\n",
		"> | a | b |\n> |-|-|\n> | `c\\|` | <sup>2</sup> |\n\n- ```\n  d\n  ```\n:::tip[e]\n    f",
		"import A from 'a'\n\n<A b={1} title='c'>{' '}{/* d */}</A> {% e text=\"f\" %}",
		"==\nA\n==\n\n.. |b| replace:: *c*\n\n|b| :sup:`d` `e <f>`_ [1]_ \\* g::\n\n  h\n\n1. i\n",
		"+--+--+\n|a |漢|\n+==+--+\n|b    |\n+--+--+\n\n== ==\na  b\n== ==\n\n.. note:: c\n   :d: e",
		".. list-table::\n\n  * - a\n    - b\n\n.. csv-table::\n  :header: a\n\n  b,\"c\"\n",
		"<title>a</title><div class=note><h2>b</h2><ol start=2><li><a href=c><sup>1</sup></a></ol>",
		"<table><thead><tr><th colspan=2>a<tbody><tr><td rowspan=2>b<td><img alt=c><tr><td>d</table>",
		`<p><pPr><numPr><numId val="1"/></numPr></pPr><f><num><t>1</t></num></f><sym char="F"/></p>`,
		`<tbl><tr><tc><tcPr><vMerge/><gridSpan val="2"/></tcPr><p><r><t>a</t></r></p></tc></tr></tbl>`,
	} {
		f.Add(seed)
	}
	readBody := func(in *input) (*document, error) {
		body, err := (&archive{}).parse(strings.NewReader("<body>" + string(in.raw) + "</body>"))
		if err != nil {
			return nil, err
		}
		w := &word{
			styles: stylesOf(body), numbering: numberingOf(body), out: &strings.Builder{}, report: new(File),
		}
		w.blocks(body)
		return pageOf("", w.out.String(), false)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, read := range []func(*input) (*document, error){
			readMarkdown, readMDX, readRST, readHTML, readBody,
		} {
			d, err := read(&input{options: &Options{}, raw: []byte(text)})
			if err != nil {
				continue
			}
			for _, p := range d.passages("a") {
				if err := p.Check(); err != nil || len(p.Text) > passageMax {
					t.Errorf("%q: %v", p, err)
				}
			}
		}
	})
}
