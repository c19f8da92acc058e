package spec

// Operator describes how an operator of the model's file is computed. Becomes has several entries
// if the operator is translated to several nodes.
type Operator struct {
	Operator string   `json:"operator"`
	Name     string   `json:"name"`
	Becomes  []string `json:"becomes"`
	// Width is the number of its values for a row, or 0 if that is unknown.
	Width int `json:"width,omitempty"`
	// Why has the advice for a refused operator.
	Why string `json:"why,omitempty"`
}

// The values of [Operator.Becomes].
const (
	// BecomesClient is done by the client before it encrypts, BecomesTail after it has decrypted.
	BecomesClient = "client"
	BecomesTail   = "tail"
	// BecomesMatrix, BecomesCurve, BecomesProduct and BecomesTrees are computed on encrypted numbers.
	BecomesMatrix  = "matrix"
	BecomesCurve   = "curve"
	BecomesProduct = "product"
	BecomesTrees   = "trees"
	// BecomesNumber is the same for all requests.
	BecomesNumber = "number"
	// BecomesNothing is refused, and BecomesLost depends on a refused operator.
	BecomesNothing = "refused"
	BecomesLost    = "lost"
)
