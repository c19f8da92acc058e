package toolchain

import (
	"context"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/planning"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// earlyGasMax bounds the gas of a sample's run if the function runs early. It leaves room for
// costlier requests, and for infer.
const earlyGasMax = abi.GasDecodeMax / 4 * 3

// preferEarly gives a Brain the code that runs its function only once, unless a client could not
// keep the result or would lack the gas for it.
func preferEarly(
	ctx context.Context, sandbox *runtime.Runtime, b *planning.Brain, texts *about.Section,
) error {
	if b.EarlyCode == nil {
		return nil
	}

	file, err := abi.AttachManifest(b.EarlyCode, b.Manifest)
	if err != nil {
		return err
	}
	module, err := sandbox.Load(ctx, file)
	if err != nil {
		return err
	}
	module.Prepare(ctx)

	fits := true
	module = module.Observed(func(r runtime.Report) {
		fits = fits && !r.Initialized && r.Gas <= earlyGasMax && !strings.Contains(r.Log, "out of memory")
	})

	for _, args := range b.Manifest.Combinations() {
		// The module must not depend on the speed of this machine.
		if err := answerSample(ctx, module, args, texts); errors.Is(err, runtime.ErrDeadline) {
			return err
		}
		if !fits {
			return nil
		}
	}

	b.Code = b.EarlyCode
	return ctx.Err()
}

// servesLast reports whether a Brain has one init function, which ends with calc.Serve.
func servesLast(dir string) bool {
	var bodies [][]ast.Stmt
	for _, name := range goSources(dir) {
		syntax, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, name), nil,
			parser.SkipObjectResolution)
		if err != nil {
			return false
		}

		for _, declaration := range syntax.Decls {
			f, ok := declaration.(*ast.FuncDecl)
			if ok && f.Recv == nil && f.Name.Name == "init" && f.Body != nil {
				bodies = append(bodies, f.Body.List)
			}
		}
	}
	if len(bodies) != 1 || len(bodies[0]) == 0 {
		return false
	}

	last, ok := bodies[0][len(bodies[0])-1].(*ast.ExprStmt)
	if !ok {
		return false
	}
	call, ok := last.X.(*ast.CallExpr)
	return ok && isServe(call.Fun) && !slices.ContainsFunc(bodies[0], defers)
}

func isServe(function ast.Expr) bool {
	selector, ok := function.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	qualifier, ok := selector.X.(*ast.Ident)
	return ok && qualifier.Name == "calc" && selector.Sel.Name == "Serve"
}

// defers reports whether a statement may defer a call.
func defers(statement ast.Stmt) bool {
	for node := range ast.Preorder(statement) {
		if _, ok := node.(*ast.DeferStmt); ok {
			return true
		}
	}
	return false
}
