// Package recipe has the text format in which an imported model says what client and node do: its
// reader, its writer, and a type for every line. One prebuilt Brain follows all recipes; package
// pack puts a recipe into it.
//
//	cerberus recipe 1
//
//	encode
//	vector x 3
//	number x 0 7 features "age" 50
//	missing x 1 features "age"
//	one x 2 sex "male"
//
//	infer
//	x input x
//	h matrix w 2 3 x
//	s plus b 2 h
//	score output s
//
//	decode
//	scores score 8
//	form softmax
//	labels "ill" "healthy"
//	confidence
//
// The first line has the version. Words are separated by spaces; one that has a space in it, or
// is empty, is in quotes, as in Go. Lines that begin with # and empty ones are left out. A recipe
// has at most [BytesMax] bytes in the form that [Recipe.Text] writes.
//
// # encode
//
// The client makes vectors of the request, whose elements are 0 until a line says otherwise. At
// the end each lies in [-1, 1], which the manifest says, too: bound 1. A value that does not is
// refused by its name. So is one that the request leaves out, unless a line missing asks for it.
//
//	vector VECTOR LENGTH
//	  Declares an input of the manifest.
//	number VECTOR SLOT SHIFT FIELD KEY [MIDDLE]
//	  Puts (value - MIDDLE) * 2^-SHIFT there. KEY is "" if FIELD is no field of several numbers.
//	missing VECTOR SLOT FIELD KEY
//	  Puts 1 there if the request leaves the value out. Other lines for it leave their slots 0
//	  then.
//	clamp FIELD KEY LEAST MOST
//	  Takes the value as LEAST if it is below, and as MOST if it is above, in all lines.
//	steps VECTOR SLOT FIELD KEY COMPARISON EDGE...
//	  Puts 1 into the slot of each edge that the value is above, from SLOT on. COMPARISON is >
//	  or, if an edge counts as above itself, >=. Values and edges are rounded to 32-bit floats
//	  before.
//	one VECTOR SLOT FIELD VALUE...
//	  Puts 1 into the slot of the value that an enum or a text has, from SLOT on.
//	only VECTOR SLOT FIELD VALUE...
//	  Like one, but refuses a text that is none of the values. An enum has 64 values at most.
//	optional FIELD KEY
//	  Allows the value to be missing, as the line missing does, but without a slot.
//	default FIELD KEY VALUE
//	  Supplies a number or a text that the request leaves out.
//	known FIELD VALUE...
//	  Refuses a text that is none of the values.
//	other FIELD OTHER VALUE...
//	  Replaces a text that is none of the values with OTHER, in all lines.
//	read NAME FIELD KEY
//	  Names a number of the request, or a computed one, for the line let. A missing number is NaN.
//	lookup NAME FIELD OTHERWISE [VALUE NUMBER]...
//	  Names the NUMBER for the value that an enum or a text has, or else OTHERWISE.
//	table NAME NUMBER...
//	  Names a list of 32-bit floats for the line let.
//	let NAME WORD...
//	  Names the result of a formula in postfix notation, such as "dose 1 + log". A word is a
//	  number, a NAME from an earlier line, or an [Operator]. The name of a table takes an index
//	  from 0 and yields that element, or NaN. Other lines refer to a value named by let, read or
//	  lookup with the FIELD "" and the name as KEY. They take NaN as missing, and refuse infinity.
//	tokens FIELD CASE CHARACTERS LEAST MOST
//	  Says how a text is cut: into runs of CHARACTERS, such as a-zA-Z0-9_, or ^ and those that
//	  are none. A run longer than MOST is cut into several, unless MOST is 0; then what is
//	  shorter than LEAST is left out. CASE is exact; lower, which maps each character by itself; or
//	  lower-full, which is Python's str.lower and also handles a final sigma and a dotted I.
//	words FIELD CASE LEAST [CHARACTERS]
//	  Splits a text as scikit-learn does: into runs of at least LEAST letters, numbers and
//	  underscores of any script. With CHARACTERS, words that have other characters are left out.
//	characters FIELD CASE
//	  Splits a text into characters, after each run of two or more white-space characters has
//	  become one space. The tokens of a term are joined without a space.
//	skip FIELD WORD...
//	  Removes these tokens before terms are formed.
//	terms VECTOR SLOT SHIFT FIELD TERM...
//	  Puts how often each term is in the text, times 2^-SHIFT, from SLOT on. A term is a token,
//	  or several that follow each other: with a space between them, unless MOST is 1.
//	picture VECTOR SLOT FIELD WIDTH HEIGHT
//	  Puts the grey values of a plain PGM picture, row after row, from 0 for black to 1 for
//	  white.
//	each VECTOR SLOT COUNT FUNCTION
//	  Replaces elements: by 1 with once, and by 1 + ln(x) with log. Those that are 0 stay 0.
//	norm VECTOR SLOT COUNT NORM
//	  Divides elements by their norm together: l1, l2 or max. Those that are all 0 stay 0.
//	squares VECTOR SLOT COUNT FROM FIRST
//	  Puts the squares of COUNT elements of the vector FROM, of which FIRST is the first.
//	times VECTOR SLOT COUNT NUMBER...
//	  Multiplies elements with a number each, or all with the only one.
//	feature KIND SOURCE...
//	  Declares the next of the values that walk lines test, which are numbered from 0. With
//	  "number FIELD KEY" it is a number of the request. With "category FIELD VALUE..." it is the
//	  index of the field's value in the list, or -1. With "element VECTOR SLOT SHIFT" it is that
//	  element, as earlier lines have set it, times 2^SHIFT. Features are rounded to 32-bit floats.
//	walk VECTOR SLOT NODES
//	  Walks a decision tree over the features before it, and puts 1 into the slot of the leaf that
//	  it reaches, from SLOT on. Several leaves can share a slot. NODES is [Walk.Nodes] in base64
//	  without padding. It takes about nine bytes a leaf, and every node is read for every request.
//	question QUESTION FIELD KEY COMPARISON EDGE [missing]
//	  Names a question for trees: as in steps, or = for a value that is the edge. With missing the
//	  answer to it is yes if there is no value, else no.
//	is QUESTION FIELD VALUE...
//	  Names the question whether an enum or a text has one of the values.
//	tree VECTOR SLOT STEP...
//	  Puts 1 into the slot of the leaf to which answers lead, from SLOT on. The first STEP is a
//	  question; behind it come the steps after a no, and then those after a yes. A leaf is a dot.
//	key VECTOR SLOT FIELD KEY FLOAT BITS [PER WINDOW [signed]]
//	  Puts the value's key for the line forest, which has BITS bits and takes an element for each
//	  32 of them. [Lattice] defines the key; that of a missing value is 0.
//	cuts VECTOR SLOT FIELD KEY FLOAT CUT...
//	  Is like key for a list of ascending cuts. The key is 1 plus the number of cuts below the
//	  value, which is first rounded to FLOAT bits, 32 or 64. It takes one element.
//	sphere VECTOR FACTOR RADIUS CENTRE WEIGHT [CENTRE WEIGHT]...
//	  Replaces each of the first elements x with u * t * RADIUS, where u = (x - CENTRE) * WEIGHT
//	  and t = 1 / sqrt(1 + the sum of all u^2), and puts t into the first element of the vector
//	  FACTOR. It reduces t as far as needed to keep the elements in [-1, 1], and refuses a
//	  request with t below 2^-8.
//
// # infer
//
// The node computes. RESULT is the name of what a line makes; later lines name it as A or B.
// WEIGHTS is a tensor of the model, or with TENSOR:OFFSET what begins at one of its numbers.
//
//	RESULT input VECTOR
//	RESULT matrix WEIGHTS ROWS COLUMNS A [BATCH]
//	  The matrix lies row after row. With a BATCH, a power of two, A has so many interleaved
//	  vectors.
//	RESULT dot WEIGHTS COUNT A
//	  One number: the sum of the products of weights and elements. It is all that inputs with
//	  the packing coeffs allow, beside plus and add.
//	RESULT plus WEIGHTS COUNT A
//	RESULT scale WEIGHTS COUNT A
//	  Adds a weight to each element, or multiplies with it.
//	RESULT curve WEIGHTS COUNT A
//	  The weights are the COUNT coefficients of a Chebyshev series on [-1, 1], which is
//	  evaluated at each element.
//	RESULT curves WEIGHTS COUNT DEGREE A
//	  Evaluates a separate polynomial at each element of A, which must lie in [-2, 2]. DEGREE is
//	  2, 4 or 8. The COUNT weights are DEGREE - 1 rows with a column for each element. Row k has
//	  the coefficients of C_k(x) = 2 T_k(x/2), and C_DEGREE has the coefficient 1.
//	RESULT add A B
//	RESULT times A B
//	RESULT rotate BY A
//	  Turns the vector left by so many places within its period.
//	RESULT bound LIMIT A
//	  Declares that no element exceeds LIMIT in absolute value, so that the vector can be
//	  bootstrapped. This line and the next need a parameter set for bootstrapping.
//	RESULT diagonals WEIGHTS BLOCKS REPEAT LENGTH A OFFSET...
//	  Adds up the rotations of A by each OFFSET, each times a diagonal, into LENGTH elements. A
//	  diagonal has BLOCKS + REPEAT weights, as in the host function of this name.
//	RESULT forest WEIGHTS COUNT SCORE A SHAPE...
//	  One score of the decision trees in the weights, for the keys in the input A, as in the host
//	  function of this name.
//	OUTPUT output A
//	  Makes an output of the manifest.
//
// # decode
//
// The client makes the answer of a list of numbers, the scores. The lines work on it one after
// the other.
//
//	scores OUTPUT GAIN
//	  Appends the numbers of an output, times GAIN.
//	over OUTPUT GAIN LEAST
//	  Divides the scores by the square root of an output's only number, times GAIN. If that is
//	  below LEAST, the scores become 0.
//	plus NUMBER...
//	  Adds a number to each score.
//	times NUMBER...
//	  Multiplies each score with a number.
//	form FORM
//	  Turns all scores into others: softmax; sigmoid, of one score the probabilities of two
//	  classes; sigmoids, of each score by itself; shares, which add up to 1; margin, of one
//	  score x the scores -x and x; roots, the square roots, of what is below 0 the number 0;
//	  minus; exp; log; positive, which makes 0 of what is below; logsoftmax, the logarithms of
//	  softmax; sum, one score that is the sum of all.
//	apply SCORE FUNCTION [NUMBER...]
//	  Replaces the score with that index, counted from 0, with a function of it: abs; exp; log;
//	  sigmoid; softplus; tanh; power EXPONENT; affine FACTOR OFFSET; clip LEAST MOST; or
//	  interpolate X Y X Y..., the polyline through these points, which is constant beyond them.
//	average CLASSES
//	  Divides the scores into consecutive groups of CLASSES, scales each group to a sum of 1, and
//	  replaces the scores with the mean of the groups. A group of zeros gives every class the same
//	  probability. If CLASSES is 1, each score is the probability of the second of two classes.
//	votes CLASSES
//	  Replaces the scores of the pairs of classes (0, 1), (0, 2), ..., (1, 2), ... with the number
//	  of pairs that each class wins. The first class of a pair wins if its score is positive.
//	ties TOLERANCE
//	  Raises each score that is within TOLERANCE of the largest to the largest, so that labels
//	  answers the first of them.
//	numbers NAME...
//	  Answers the scores as numbers with these names.
//	labels LABEL...
//	  Answers the label of the largest score, the first of several.
//	confidence
//	  Answers the largest score as the number confidence. The scores are probabilities then.
//
// # Versions
//
// A recipe of version 1 means the same for ever: modules that users stored have it. A line that
// means something else gets another name, or the recipe another version.
//
// # Caveats
//
// The package is compiled into a WebAssembly guest: it must not import fmt, reflect or os, which
// would make the module much larger.
//
// # What it is not
//
// It does not know the manifest: package pack holds a recipe to it.
package recipe
