// Package reasons attributes a Brain's score to the fields and words of a request. [Split] finds
// these features, and [Shapley] divides the score among them.
package reasons
