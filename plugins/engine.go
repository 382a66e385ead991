package plugins

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"golang.org/x/sys/cpu"
)

// machineCodeError returns why this process cannot run compiled modules, or nil if it can. Plugins are otherwise
// interpreted: with the same results and limits, but hundreds of times slower. wazero can make the same choice, but
// does not report it.
var machineCodeError = sync.OnceValue(func() error {
	supported := runtime.GOARCH == "arm64" || runtime.GOARCH == "amd64" && cpu.X86.HasSSE41
	if !supported {
		return errors.New("the processor must be ARM64, or AMD64 with SSE4.1. " +
			"In a virtual machine, choose a newer CPU model")
	}

	if err := tryExecutable(); err != nil {
		return fmt.Errorf("this process may not create executable memory: %w. "+
			"Allow it with MemoryDenyWriteExecute=no in systemd", err)
	}
	return nil
})

// interpretedFile replaces the machine code in the cache if modules are interpreted. It shows that the module was
// checked.
const interpretedFile = "wazero-interpreter/tried"

// openingCache is held while a cache is opened, because wazero stores its version in an unguarded variable the first
// time.
var openingCache sync.Mutex

// runtimeConfig returns the configuration for compiling modules in the child process, and for loading the result from
// dir. Debug information is off, because it was not checked.
func runtimeConfig(dir string) (wazero.CompilationCache, wazero.RuntimeConfig, error) {
	openingCache.Lock()
	defer openingCache.Unlock()

	config := wazero.NewRuntimeConfigInterpreter()
	cache := wazero.NewCompilationCache()
	if machineCodeError() == nil {
		config = wazero.NewRuntimeConfigCompiler()
		var err error
		if cache, err = wazero.NewCompilationCacheWithDir(dir); err != nil {
			return nil, nil, fmt.Errorf("open the compilation cache: %w", err)
		}
	}
	return cache, config.WithCompilationCache(cache).WithCoreFeatures(api.CoreFeaturesV2).WithDebugInfoEnabled(false), nil
}

// compileTo compiles a module into dir.
func compileTo(dir string, module []byte) error {
	ctx := context.Background()
	cache, config, err := runtimeConfig(dir)
	if err != nil {
		return err
	}
	defer cache.Close(ctx)
	r := wazero.NewRuntimeWithConfig(ctx, config)
	defer r.Close(ctx)
	if _, err := r.CompileModule(ctx, module); err != nil || machineCodeError() == nil {
		return err
	}
	path := filepath.Join(dir, interpretedFile)
	if err := os.Mkdir(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, []byte("interpreted\n"), 0o600)
}
