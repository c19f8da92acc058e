package client

import (
	"context"
	"sync"

	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
)

// fastestGuest sets the fields that follow from a module's guest, and returns a function that loads
// the fastest guest for it.
//
// The newest guest encodes and decodes an imported model much faster than the module's own, but
// infer must run the published code. A public Brain therefore loads the newest one for its first
// table only, and spares single questions its compilation.
func (b *Brain) fastestGuest(module []byte) func(context.Context) (*runtime.Module, error) {
	taken := sync.OnceValue(func() *pack.Taken { return pack.Take(module) })
	b.recipe = func() *recipe.Recipe { return followedRecipe(taken()) }
	b.tables, b.form = make(map[string]*pace), b.requestForm()

	return func(ctx context.Context) (*runtime.Module, error) {
		if b.recipe() == nil {
			return b.client.sandbox.Load(ctx, module)
		}

		fastest, err := taken().Fastest(module)
		if err != nil {
			return nil, err
		}
		return b.client.sandbox.Load(ctx, fastest)
	}
}

// lazyRecipe returns the value of [Brain.recipe] for a module.
func lazyRecipe(module []byte) func() *recipe.Recipe {
	return sync.OnceValue(func() *recipe.Recipe { return followedRecipe(pack.Take(module)) })
}

// followedRecipe returns the recipe of a module if its code is known to follow it, or else nil.
func followedRecipe(taken *pack.Taken) *recipe.Recipe {
	if taken == nil || taken.Guest.IsZero() {
		return nil
	}
	return taken.Recipe
}
