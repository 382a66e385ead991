package plugins

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"time"
)

// cache stores the machine code of compiled modules on disk:
//
//	key             32 random bytes, this node's
//	<module>/       named after the SHA-256 of the rewritten module
//	  wazero-…/…    written by wazero's compiler
//	  mac           HMAC-SHA256, with key, of the code and of what it was compiled for
//	tmp-…/          a compilation in progress
//
// The code runs in the node's process. So it is loaded only if it is complete and was made by this node, with this
// version of wazero and Go, for this processor. Anything else is deleted and compiled again.
type cache struct {
	dir      string
	key      []byte
	origin   []byte // identifies the compiler
	maxBytes int64
	log      *slog.Logger

	mu      sync.Mutex
	entries map[string]*entry
	size    int64
	locks   map[string]chan struct{} // modules that are being looked up or compiled; closed when that is done
}

type entry struct {
	size  int64
	used  time.Time
	holds int // number of users; it is not evicted before they release it
}

func openCache(dir string, most int64, log *slog.Logger) (*cache, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	info, err := os.Stat(dir)
	if err == nil && info.Mode().Perm()&0o007 != 0 { // group access is the owner's decision, who may be another user
		err = os.Chmod(dir, 0o700)
	}
	if err != nil {
		return nil, err
	}
	c := &cache{dir: dir, maxBytes: most, log: log, entries: map[string]*entry{}, locks: map[string]chan struct{}{}}
	if c.key, err = loadKey(filepath.Join(dir, "key")); err != nil {
		return nil, err
	}
	if err = c.scan(); err != nil {
		return nil, err
	}
	c.origin, err = c.detectOrigin()
	return c, err
}

// loadKey reads the node's key, or creates it. If it is lost, all modules are compiled again.
func loadKey(path string) ([]byte, error) {
	key, err := os.ReadFile(path)
	if err == nil && len(key) == sha256.Size {
		return key, nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	key = make([]byte, sha256.Size)
	_, _ = rand.Read(key)
	return key, os.WriteFile(path, key, 0o600)
}

// scan reads which modules are cached, and deletes incomplete ones that a crash has left.
func (c *cache) scan() error {
	found, err := os.ReadDir(c.dir)
	for _, d := range found {
		if !d.IsDir() {
			continue
		}
		path := filepath.Join(c.dir, d.Name())
		info, err := os.Stat(filepath.Join(path, "mac"))
		if err != nil {
			if err := os.RemoveAll(path); err != nil {
				return err
			}
			continue
		}
		e := &entry{used: info.ModTime()}
		if _, e.size, err = codeFile(path); err != nil {
			e.size = 0 // get finds the size when the module is loaded
		}
		c.entries[d.Name()] = e
		c.size += e.size
	}
	return err
}

// detectOrigin returns a text that identifies the compiler. wazero names its files after its version and the
// processor's features, so compiling an empty module shows both.
func (c *cache) detectOrigin() ([]byte, error) {
	dir, err := os.MkdirTemp(c.dir, "tmp-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := compileTo(dir, []byte("\x00asm\x01\x00\x00\x00")); err != nil {
		return nil, fmt.Errorf("try the compiler: %w", err)
	}
	name, _, err := codeFile(dir)
	if err != nil {
		return nil, err
	}
	origin := runtime.Version() + " " + name
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, m := range info.Deps {
			if m.Path == "github.com/tetratelabs/wazero" {
				origin += " " + m.Version + " " + m.Sum
			}
		}
	}
	return []byte(origin), nil
}

// codeFile returns the only file that wazero's compiler has written to a directory.
func codeFile(dir string) (name string, size int64, err error) {
	files, err := filepath.Glob(filepath.Join(dir, "wazero-*", "*"))
	if err != nil {
		return "", 0, err
	}
	if len(files) != 1 {
		return "", 0, fmt.Errorf("the compiler wrote %d files, not one", len(files))
	}
	info, err := os.Lstat(files[0])
	if err != nil {
		return "", 0, err
	}
	if !info.Mode().IsRegular() {
		return "", 0, errors.New("compiled code is not a regular file")
	}
	name, err = filepath.Rel(dir, files[0])
	return name, info.Size(), err
}

// mac returns the HMAC of the code in dir for a module.
func (c *cache) mac(dir, module string) (sum []byte, size int64, err error) {
	name, size, err := codeFile(dir)
	if err != nil {
		return nil, 0, err
	}
	m := hmac.New(sha256.New, c.key)
	fmt.Fprintf(m, "edgerelay plugin code v1\n%s\n%s\n%s\n%d\n", c.origin, module, name, size)
	f, err := os.Open(filepath.Join(dir, name))
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	_, err = io.Copy(m, f)
	return m.Sum(nil), size, err
}

// lock waits until no other goroutine looks up or compiles the module, and keeps others out until done is called.
// Otherwise one would replace the code that another has just found.
func (c *cache) lock(ctx context.Context, module string) (done func(), err error) {
	for {
		c.mu.Lock()
		other := c.locks[module]
		if other == nil {
			own := make(chan struct{})
			c.locks[module] = own
			c.mu.Unlock()
			return func() {
				c.mu.Lock()
				defer c.mu.Unlock()
				delete(c.locks, module)
				close(own)
			}, nil
		}
		c.mu.Unlock()
		select {
		case <-other:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// get returns the directory of a module's code and prevents its eviction until release.
func (c *cache) get(module string) (dir string, size int64, ok bool) {
	dir = filepath.Join(c.dir, module)
	want, err := os.ReadFile(filepath.Join(dir, "mac"))
	if err != nil {
		return "", 0, false
	}
	c.hold(module, 0) // prevents the eviction during the check
	sum, size, err := c.mac(dir, module)
	if err == nil && !hmac.Equal(sum, want) {
		err = errors.New("it was changed, or made by another node or program")
	}
	if err != nil {
		c.log.Warn("failed to load a compiled plugin: compiling it again", "module", module, "error", err)
		c.release(module)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.remove(module)
		return "", 0, false
	}
	c.hold(module, size)
	c.release(module)
	return dir, size, true
}

// put moves compiled code into the cache and prevents its eviction until release. The caller holds the module's lock.
func (c *cache) put(from, module string) (dir string, size int64, err error) {
	sum, size, err := c.mac(from, module)
	if err != nil {
		return "", 0, err
	}
	if err := os.WriteFile(filepath.Join(from, "mac"), sum, 0o600); err != nil {
		return "", 0, err
	}
	dir = filepath.Join(c.dir, module)
	c.mu.Lock()
	c.remove(module) // code that get has rejected
	err = os.Rename(from, dir)
	c.mu.Unlock()
	if err != nil {
		return "", 0, err
	}
	c.hold(module, size)
	c.evict()
	return dir, size, nil
}

// hold prevents the eviction of a module's code until release. Loaded code does not need its file any more, but the
// next start does.
func (c *cache) hold(module string, size int64) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[module]
	if e == nil {
		e = &entry{}
		c.entries[module] = e
	}
	if size > 0 {
		c.size += size - e.size
		e.size = size
	}
	e.holds, e.used = e.holds+1, now
	_ = os.Chtimes(filepath.Join(c.dir, module, "mac"), now, now) // only a hint for the next start
}

func (c *cache) release(module string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries[module].holds--
}

// remove deletes a module's code. Its entry remains while it is held. The caller holds mu.
func (c *cache) remove(module string) {
	if e := c.entries[module]; e != nil {
		c.size -= e.size
		if e.size = 0; e.holds == 0 {
			delete(c.entries, module)
		}
	}
	_ = os.RemoveAll(filepath.Join(c.dir, module)) // if files remain, they will fail the check
}

// evict deletes the least recently used modules that are not held, until the cache is small enough.
func (c *cache) evict() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.size <= c.maxBytes {
		return
	}
	var modules []string
	for m, e := range c.entries {
		if e.holds == 0 {
			modules = append(modules, m)
		}
	}
	slices.SortFunc(modules, func(a, b string) int { return c.entries[a].used.Compare(c.entries[b].used) })
	for _, m := range modules {
		if c.size > c.maxBytes {
			c.remove(m)
		}
	}
}

func hashOf(code []byte) string {
	sum := sha256.Sum256(code)
	return hex.EncodeToString(sum[:])
}
