package plugins

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/omnisales/edgerelay/plugins/typescript"
)

const (
	typeScriptMark = "typescript\n" // precedes a source in the child's input; no module starts with it
	strippedFile   = "transform.js" // the child's result
)

// StripTypes returns the JavaScript of an uploaded TypeScript file. Its errors are those of Inspect. The work is done
// in a child process, because a deeply nested source can exhaust the parser's stack, which would end the node.
func (h *Host) StripTypes(ctx context.Context, tenant uint32, source []byte) ([]byte, error) {
	dir, err := os.MkdirTemp(h.cache.dir, "tmp-")
	if err != nil {
		return nil, fmt.Errorf("make room for a compilation: %w", err)
	}
	defer os.RemoveAll(dir)

	err = h.compileQueue.run(ctx, tenant, func() error {
		return h.compiler.compile(ctx, append([]byte(typeScriptMark), source...), dir, true)
	})
	if r, ok := errors.AsType[*rejection](err); ok {
		return nil, invalidModule(r.message)
	}
	if err != nil {
		return nil, err
	}
	return os.ReadFile(filepath.Join(dir, strippedFile))
}

// writeStripped is the child's part of StripTypes.
func writeStripped(source []byte) error {
	script, err := typescript.Strip("transform.ts", source)
	if err != nil {
		return err
	}
	return os.WriteFile(strippedFile, script, 0o600)
}
