package extract_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/library/extract"
)

const restructured = `========
Printers
========

.. contents::
.. _colour:
.. |floor| replace:: *second* floor
.. a secret
   comment

Colour
------

It stands on the |floor| [1]_. Run::

    lp  *.txt

.. note:: Paper is
   free.

1. Open.

   - Push.

.. [1] Room 12.

+------+-------+
| 機種 | Pages |
+======+=======+
| A    | 10    |
|      | a day |
+------+-------+

=====  =====
Tray   Size
=====  =====
1      A4
=====  =====

.. list-table:: Inks
   :header-rows: 1

   * - Ink
     - Price
   * - Black
     -
   * -
     - 5

.. csv-table::
   :header: "a", "b"

   1, "2, 3"
`

func TestRestructuredText(t *testing.T) {
	checkTexts(t, "a.rst", map[string]string{
		restructured: "It stands on the second floor [1]. Run:\n\nlp  *.txt\n\nnote: Paper is free.\n" +
			"1. Open.\n- Push.\n[1] Room 12.\n\n機種 | Pages\nA | 10 a day\n\nTray | Size\n1 | A4\n\n" +
			"Inks\n\nInk | Price\nBlack |\n| 5\n\na | b\n1 | 2, 3",
		"10\\ :sup:`3` ml, :strike:`30` 38, ``a*b*`` and **bold**": "10^3 ml, 38, a*b* and bold",
		"10:sup:`3` or 10\\ `4`:sup:":                              "10^3 or 10^4",
		"See `a <https://b>`_, :ref:`c <d>`, :func:`~e`, Python_.": "See a, c, e, Python.",
		"2*3*4, 2 * 3 * 4, snake_case_name, __init__, a |b| c":     "2*3*4, 2 * 3 * 4, snake_case_name, __init__, a |b| c",
		".. code-block:: sh\n   :linenos:\n\n   a <b>":             "a <b>",
		".. include:: b.txt\n\n.. todo:: secret\n\nText.":          "Text.",
	})
	found := read(t, folder(t, map[string]string{
		"a.rst": restructured, "b.rst": ":status: draft\n\nB.",
	}))
	if p := found.Passages[0]; p.Title != "Printers" || p.Place != "Colour" ||
		codes(found)["b.rst"] != extract.CodeDraft {
		t.Errorf("%q, %+v", p, found.Unread)
	}
	const rule = "======= =====\n"
	checkHeaders(t, "a.rst", rule+"Country Hotel\n"+rule+countries("%s 190\n")+rule)
}
