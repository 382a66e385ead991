package plugincmd

import (
	"os"
	"path/filepath"
)

// compiledPlugins is a directory for the machine code of plugins that are tested without a node.
type compiledPlugins struct {
	dir  string
	lock *os.File // nil if the directory is only for this process
}

// maxCompiledPlugins limits the size of the user's directory.
const maxCompiledPlugins = 256 << 20 // bytes

// openCompiledPlugins returns the user's directory, so that only the first test of a module waits for the compiler. All
// scripts share one module. While another process uses the directory, this one gets its own.
func openCompiledPlugins() (*compiledPlugins, error) {
	if lock := lockUserCache(); lock != nil {
		return &compiledPlugins{filepath.Dir(lock.Name()), lock}, nil
	}
	dir, err := os.MkdirTemp("", "edgerelay-plugin-")
	return &compiledPlugins{dir: dir}, err
}

// lockUserCache returns the lock file in the user's directory, or nil if it can't be used.
func lockUserCache() *os.File {
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil
	}
	dir := filepath.Join(cache, "edgerelay", "plugins")
	if os.MkdirAll(dir, 0o700) != nil {
		return nil
	}
	lock, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil
	}
	if tryLock(lock) != nil {
		lock.Close()
		return nil
	}
	return lock
}

func (c *compiledPlugins) close() {
	if c.lock != nil {
		c.lock.Close()
		return
	}
	os.RemoveAll(c.dir)
}
