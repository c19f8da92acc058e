package client

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client/internal/language"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
)

// The defaults of [ChatOptions.MaxTokens].
const (
	DefaultMaxTokens       = language.DefaultMaxTokens
	DefaultStrictMaxTokens = language.DefaultStrictMaxTokens
)

// ErrContext is returned, wrapped in [ErrUsage], when a conversation does not fit the model.
var ErrContext = language.ErrContext

type (
	// LanguageOptions configure [Brain.Language].
	LanguageOptions = language.Options
	// LanguageCost describes the resources that a language Brain takes on the client.
	LanguageCost = language.Cost
	// LanguageUsage sums up the calls of a [Language].
	LanguageUsage = language.Usage

	// Chat is a conversation with a chat Brain.
	Chat = language.Chat
	// Message is one turn of a conversation.
	Message = language.Message
	// ChatOptions configure [Chat.Reply].
	ChatOptions = language.ChatOptions
	// ChatReply is the result of [Chat.Reply].
	ChatReply = language.ChatReply
	// ChatTraffic estimates the traffic of an answer.
	ChatTraffic = language.ChatTraffic

	languageRun = language.Run
)

// Language is a language Brain that is ready to run. Nodes compute its matrix products on masked
// vectors, and the client checks each product and computes everything else.
//
// It is safe for concurrent use; answers are computed one at a time.
type Language struct {
	*languageRun

	brain *Brain
}

// Language prepares a Brain for which [abi.Manifest.IsLanguage] is true. At first use it reads the
// whole model from a node and stores the keys with which it checks products; [Brain.LanguageCost]
// reports the sizes beforehand. The caller must call [Language.Close].
//
// The price of a language Brain, and [Payment.MaxPrice], are for a block: the work for 64 slots.
func (b *Brain) Language(ctx context.Context, opts LanguageOptions) (*Language, error) {
	if b.language == nil {
		return nil, b.notLanguage()
	}

	run, err := b.asLanguage().Start(ctx, opts)
	if err != nil {
		return nil, err
	}
	return &Language{run, b}, nil
}

// LanguageCost returns the cost of a language Brain, and [ErrUsage] for any other.
func (b *Brain) LanguageCost() (LanguageCost, error) {
	if b.language == nil {
		return LanguageCost{}, b.notLanguage()
	}
	return b.asLanguage().Cost(), nil
}

// OpenBuilt opens a language Brain from the files that `cerberus brain import` or `cerberus brain
// build` wrote, without a cluster. It runs only with [LanguageOptions.Local].
func (c *Client) OpenBuilt(ctx context.Context, module, model []byte) (_ *Brain, err error) {
	defer c.conn.Closing(ctx, &err)
	b := &Brain{
		client: c, module: abi.SumDigest(module), mu: ctxmutex.New(),
		again: newRepeater(),
	}
	if b.manifest, err = abi.ModuleManifest(module); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	b.name = b.manifest.Name
	b.texts, b.textsErr = about.Read(module)
	if !b.manifest.IsLanguage() {
		return nil, b.notLanguage()
	}
	if err := checkParts(b.manifest.Model, model); err != nil {
		return nil, err
	}
	if err := b.loadGraph(ctx, module); err != nil {
		return nil, err
	}
	b.language.Built = model
	return b, nil
}

// OpenStored is [Client.OpenBuilt] for a module and a model that are in the store or in one of the
// sources. It returns [ErrMissing] if one of their blobs is not.
func (c *Client) OpenStored(
	ctx context.Context, digest abi.Digest, sources ...Source,
) (*Brain, error) {
	module, err := c.find(digest, abi.ModuleBytesMax, sources)
	if err != nil {
		return nil, err
	}
	var model []byte
	if m, err := abi.ModuleManifest(module); err == nil && m.IsLanguage() {
		for _, part := range m.Model.Blobs() {
			data, err := c.find(part.Digest, part.Bytes, sources)
			if err != nil {
				return nil, err
			}
			model = append(model, data...)
		}
	}
	return c.OpenBuilt(ctx, module, model)
}

// checkParts refuses a model other than the one that the manifest pins.
func checkParts(m *abi.Model, model []byte) error {
	ok := int64(len(model)) == m.Size()
	for _, part := range m.Blobs() {
		if ok = ok && abi.SumDigest(model[:part.Bytes]).Equal(part.Digest); !ok {
			return fmt.Errorf("%w: the model file is corrupt or belongs to another module; import or "+
				"build the Brain again", ErrVerification)
		}
		model = model[part.Bytes:]
	}
	return nil
}

func (b *Brain) notLanguage() error {
	return fmt.Errorf("%w: Brain %s is not a language model; use `cerberus ask %[2]s`", ErrUsage, b.name)
}

// Brain returns the Brain that l runs.
func (l *Language) Brain() *Brain { return l.brain }
