package main

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// languageSection has ~ in place of each backquote, which a raw string cannot contain.
const languageSection = `
## Language Brains

A Brain whose input has the packing ~tokens~ is a language Brain. Its ~infer~ records a graph
that the client executes in float32; only the matrix products go to a node.
The [reference](reference/language.md#writing-a-language-brain) has an example.

The context consists of slots. A slot holds a token, or is dead: it takes the same work, but
attention and pooling ignore it. A value has one row of numbers for each slot, until ~pool~
reduces it to a single row. Besides the functions from ~embed~ to ~pool~, ~infer~ can use the
following; the other functions that record nodes return ~type~.

| function | in a language Brain |
| --- | --- |
| ~input~ | ~tokens~, or ~positions~: the number of live slots before each slot |
| ~constant~ | a public row |
| ~model~ | a public row from a fixed-point tensor, or a whole ~rows8~ tensor |
| ~add~ | the sum of two values of equal width, or of a value and a public row |
| ~mul~, ~mul_plain~ | the element-wise product of the same operands as ~add~ |
| ~matvec~ | the product of a ~rows8~ tensor, including its scales, with each row of a value |
| ~output~ | a pooled value, which must depend on at least one ~matvec~ |

In a sum or product, a public row of one number applies to every element, and a pooled value
cannot be combined with one that is not pooled. A graph has at most %[1]d matrix products of at
most %[2]d columns, and attention heads of at most %[3]d numbers. Nodes that the output does not
depend on are dropped.

### Manifest

- ~params~ is ~%[4]s~. ~tolerance_bits~, ~loss_bits~ and ~rotation_keys_max~ are 0 or absent.
- The request has one text field, ~text~.
- There is one input, ~tokens~. Its ~length~ is the context size, at most %[5]d, and its ~bound~
  is the size of the vocabulary.
- There is one output. For the task ~chat~ it has a logit for each token, and for ~embed~ it is
  the answer. These tasks have no ~answer~, and ~decode~ is not called. For the other tasks,
  ~decode~ reads the output as usual.
- A chat Brain uses only causal attention, and pools the last slot before its head. ~chat.end~
  lists the tokens that end an answer. ~chat.texts~ names an ~i8~ tensor with the text of every
  token: a uvarint length of at most %[6]d, and the bytes.
- The model is required, and has at most %[7]d parts of %[8]d MiB.
- A ~rows8~ tensor has a signed byte for each weight, row by row, followed by the scale of each
  row as a little-endian float32.

### Messages

~encode~ is called once for each message. It reads the text fields ~text~ and ~role~ and the
number fields ~first~ and ~slots~, and puts each token plus one into ~tokens~, from offset 0.
The value 0 marks a dead slot.

| role | tokens |
| --- | --- |
| ~system~, ~user~, ~assistant~ | the whole message with its template |
| ~open~ | the template before a generated answer, then the text that begins the answer |
| ~close~ | the template after a generated answer, starting with the end token |

~first~ is 1 for the first message, whose tokens include the start of the conversation: a
beginning-of-sequence token, and the default system message if the role is not ~system~. Tasks
other than ~chat~ have one message, with the role ~user~. Text that resembles a special token
must be encoded as ordinary text.

A message may fill ~slots~ slots, which is less than the context size. If the message needs more,
~encode~ drops the end of the text so that the template stays whole, and puts any token at the
index ~slots~ to report the truncation.

The client keeps the tokens of a generated answer and appends those of ~close~. But if the tokens
for ~assistant~ do not depend on a text between ~<think>~ and ~</think>~, it encodes the answer
again with that role. It refuses to begin an answer for a Brain that ignores the text of ~open~.

A Brain that refuses the role ~system~ may accept either ~system_in_first~ or ~system_in_last~,
without text or tokens. The client then puts the system text and two newlines before the first or
the last message of the user.
`

// writeLanguageSection writes the section of docs/ABI.md on language Brains.
func writeLanguageSection(b *bytes.Buffer) {
	text := fmt.Sprintf(languageSection, graph.ProductsMax, graph.ColumnsMax, graph.HeadSizeMax,
		abi.ParamsMasked, abi.ContextMax, abi.TokenTextBytesMax, abi.ModelPartsMax, abi.ModelBytesMax>>20)
	b.WriteString(strings.ReplaceAll(text, "~", "`"))
}
