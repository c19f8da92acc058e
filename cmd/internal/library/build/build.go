// Package build builds a library with the default choices of `cerberus library build`.
package build

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/cmd/internal/language/hub"
	"github.com/cerberus-host/cerberus/library"
)

// Builtin names the built-in embedding in the place of an encoder.
const Builtin = "builtin"

// Options configures [Build].
type Options struct {
	// Name is that of the library.
	Name string
	// Serial 0 means that of Previous, plus 1 if the library has changed, or else 1.
	Serial uint64
	// Encoder is [Builtin], or a source for [GetEncoder]. If it is empty, Build keeps the encoder
	// of Previous, or else takes [DefaultEncoder] if that is cached or the hub can be reached.
	Encoder string
	// Home is the user's directory for Cerberus, in which encoders are cached.
	Home string
	// Previous, if not nil, is the library that this one replaces.
	Previous *library.Collection
	// Progress, if not nil, is told how far a step is. Several goroutines call it.
	Progress func(done, total int, step string)
	// Notice, if not nil, receives sentences about the encoder and its download.
	Notice func(string)
}

// Built is a new library. It does not refer to [Options.Previous].
type Built struct {
	*library.Collection

	// Encoder is the encoder's name, or [Builtin].
	Encoder string
	// Offline, if not nil, is why the built-in embedding was used instead of the default encoder.
	Offline error
	// Changed is false if the library equals the previous one.
	Changed bool
}

// Build builds a library from passages. It returns [library.ErrEmpty] if there are none.
func Build(ctx context.Context, passages []library.Passage, o Options) (*Built, error) {
	if len(passages) == 0 {
		return nil, library.ErrEmpty
	}
	if o.Progress == nil {
		o.Progress = func(int, int, string) {}
	}
	if o.Notice == nil {
		o.Notice = func(string) {}
	}
	b := new(Built)
	encoder, err := o.choose(ctx, passages)
	if o.Encoder == "" && errors.Is(err, ErrOffline) {
		b.Offline = err
		o.Notice("The encoder could not be downloaded, so this library uses the built-in embedding, " +
			"which finds fewer passages. Build it again with a network, or with --encoder DIRECTORY.")
	} else if err != nil {
		return nil, err
	}
	if o.Encoder == "" && encoder != nil && o.Previous != nil && o.Previous.Header.Encoder == "" {
		o.Notice("This library now gets a sentence encoder, which needs cluster level 5 and newer " +
			"clients. --encoder builtin keeps the old format.")
	}
	serial := o.Serial
	if o.Previous != nil {
		serial = cmp.Or(serial, o.Previous.Header.Serial)
	}
	b.Collection, err = library.Build(ctx, passages, library.Options{
		Name: o.Name, Serial: serial, Progress: o.Progress, Encoder: encoder, Previous: o.Previous,
		Paths: true,
	})
	if err != nil {
		return nil, err
	}
	b.Encoder = cmp.Or(b.Header.Encoder, Builtin)
	b.Changed = o.Previous == nil || o.Previous.Header.Digest() != b.Header.Digest()
	if b.Changed && o.Previous != nil && o.Serial == 0 {
		b.Header.Serial++
	}
	return b, nil
}

// choose returns the encoder, or nil for the built-in embedding.
func (o Options) choose(ctx context.Context, passages []library.Passage) (*library.Encoder, error) {
	source := o.Encoder
	switch {
	case source == Builtin:
		return nil, nil //nolint:nilnil // the built-in embedding needs none
	case source == "" && o.Previous != nil && o.Previous.Header.Encoder != "":
		encoder, err := o.Previous.Encoder()
		if err != nil {
			return nil, fmt.Errorf("read the encoder of the existing library (--encoder replaces it): %w",
				err)
		}
		return encoder, nil
	case source == "":
		source = DefaultEncoder(passages)
	}
	module, model, err := GetEncoder(ctx, source, EncoderOptions{
		Home: o.Home, Notice: o.Notice,
		Announce: func(s hub.Snapshot) error {
			o.Notice(fmt.Sprintf("Downloading the encoder %s (%.0f MB, licence: %s).", source,
				float64(s.Bytes)/1e6, cmp.Or(s.Licence, "not stated")))
			return nil
		},
		Progress: func(phase string, done, total int64) {
			o.Progress(int(done), int(total), phase+" the encoder")
		},
	})
	if err != nil {
		return nil, fmt.Errorf("get the encoder: %w", err)
	}
	return &library.Encoder{Module: module, Model: model}, nil
}
