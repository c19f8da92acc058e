package base

// Cost describes the charge for a question.
type Cost struct {
	// Price is the amount in units, and Payer the account that has paid or will pay it. Both are
	// empty for a free question.
	Price string `json:"price,omitempty"`
	Payer string `json:"payer,omitempty"`
	// Receipt is the number of the cluster's receipt; nil until the payment is settled.
	Receipt *uint64 `json:"receipt,omitempty"`
	// Refund explains why the price was refunded; empty if it was not.
	Refund string `json:"refund,omitempty"`
	// Lost counts the questions to a seal whose replies were lost on the way. Their member may have
	// charged them and counted them against the quota, so Price includes them.
	Lost int `json:"lost,omitempty"`
}
