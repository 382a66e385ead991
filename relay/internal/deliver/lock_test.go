package deliver

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"
)

// A function that released the lock and took it again would go on with what it had seen before.
func TestNoFunctionReleasesALockInItsMiddle(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}

		for _, declaration := range file.Decls {
			function, ok := declaration.(*ast.FuncDecl)
			if ok && !strings.HasSuffix(name, "_test.go") && locksAfterUnlock(function) {
				t.Errorf("%s: %s takes a lock after releasing it; split it, or return a rowRead", name, function.Name)
			}
		}
	}
}

func locksAfterUnlock(function *ast.FuncDecl) bool {
	released := map[string]bool{}
	for node := range ast.Preorder(function) {
		statement, ok := node.(*ast.ExprStmt) // a deferred call is none
		if !ok {
			continue
		}

		call := types.ExprString(statement.X)
		if lock, found := strings.CutSuffix(call, ".Unlock()"); found {
			released[lock] = true
		}
		if lock, found := strings.CutSuffix(call, ".Lock()"); found && released[lock] {
			return true
		}
	}
	return false
}
