package plugincmd

import (
	"errors"
	"io/fs"
	"os"
	"testing"
)

// Only one process at a time uses the user's directory of compiled plugins, which stays.
func TestCompiledPlugins(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv("LocalAppData", t.TempDir())
	open := func() *compiledPlugins {
		c, err := openCompiledPlugins()
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	first, second := open(), open()
	if first.dir == second.dir {
		t.Errorf("two processes use %s", first.dir)
	}
	first.close()
	second.close()
	if _, err := os.Stat(second.dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s is left: %v", second.dir, err)
	}
	again := open()
	defer again.close()
	if again.dir != first.dir {
		t.Errorf("%s is not used again: %s", first.dir, again.dir)
	}
}
