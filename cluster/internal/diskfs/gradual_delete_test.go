//go:build unix

package diskfs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A backup made of hard links stays whole when the original files are deleted.
func TestDeletingAFileKeepsItsHardLinks(t *testing.T) {
	dir := t.TempDir()
	file, backup := filepath.Join(dir, "000001.sst"), filepath.Join(dir, "backup.sst")
	if err := os.WriteFile(file, make([]byte, 3*truncateStep), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Link(file, backup); err != nil {
		t.Fatal(err)
	}
	fs := GradualDeleteFS{vfs.Default}
	if err := fs.Remove(file); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(backup); err != nil || info.Size() != 3*truncateStep {
		t.Fatalf("the backup after its origin went: %v, %v", info, err)
	}
	if err := fs.Remove(backup); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 0 {
		t.Fatalf("left in the folder: %v, %v", left, err)
	}
}
