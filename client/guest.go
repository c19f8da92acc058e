package client

import (
	"context"
	"sync"

	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
)

// loadGuest loads a module into the sandbox.
//
// The newest guest encodes and decodes an imported model much faster than the module's own, but
// infer must run the published code. A sealed Brain runs no infer here, so it loads only the newest
// guest. A public one loads that for its first table, and spares single questions its compilation.
func (b *Brain) loadGuest(ctx context.Context, module []byte) (err error) {
	taken := sync.OnceValue(func() *pack.Taken { return pack.Take(module) })
	b.recipe = func() *recipe.Recipe { return followedRecipe(taken()) }
	b.tables, b.form = make(map[string]*pace), b.requestForm()

	loadFastest := func(ctx context.Context) (*runtime.Module, error) {
		if b.recipe() == nil {
			return b.client.sandbox.Load(ctx, module)
		}

		fastest, err := taken().Fastest(module)
		if err != nil {
			return nil, err
		}
		return b.client.sandbox.Load(ctx, fastest)
	}

	if b.sealed != nil {
		b.sandbox, err = loadFastest(ctx)
		return err
	}

	b.loadTableGuest = loadFastest
	b.sandbox, err = b.client.sandbox.Load(ctx, module)
	return err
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
