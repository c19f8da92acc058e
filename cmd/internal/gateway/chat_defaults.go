package gateway

// These are the defaults of sampling. Small models drift off the subject at the usual temperature
// of 1.
const (
	ChatTemperature = 0.3
	ChatTopP        = 0.9
)

// BlockTokens is the number of tokens that a language Brain computes and charges at once.
const BlockTokens = 64
