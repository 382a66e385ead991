package clustercmd

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/backup"
)

// backupDir is the backups of one kind in a directory. Each kind has its own extension, so that a run never reads or
// deletes the files of the other kind.
type backupDir struct {
	path      string
	extension string
}

// backupNames matches a time, by which the names sort, and random characters, so that two runs never share a file.
const backupNames = "edgerelay-????????T??????Z-????"

// newFile creates the directory if necessary, and returns the path for a new backup.
func (d backupDir) newFile() (replacedFile, error) {
	if err := os.MkdirAll(d.path, 0o700); err != nil {
		return "", err
	}

	name := fmt.Sprintf("edgerelay-%s-%.4s%s", time.Now().UTC().Format("20060102T150405Z"), rand.Text(), d.extension)
	file := replacedFile(filepath.Join(d.path, name))
	return file, file.check()
}

// deleteIncomplete deletes the files of runs that were killed.
func (d backupDir) deleteIncomplete() error {
	for _, path := range d.newestFirst("*.new") {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// prune deletes the oldest good backups of a cluster until keep are left, including the one just written. It leaves
// those of other clusters, because an empty cluster may have taken the place of a lost one.
func prune(older []string, newest *backup.Header, keep int, log io.Writer) error {
	for _, path := range older {
		switch h, err := verifyFile(path); {
		case err != nil:
			fmt.Fprintf(log, "warning: %s is not counted or deleted: %v\n", path, err)
		case h.Cluster != newest.Cluster:
			fmt.Fprintf(log, "warning: %s is not counted or deleted: it is from another cluster\n", path)
		case h.NoEvents != newest.NoEvents:
			fmt.Fprintf(log, "warning: %s is not counted or deleted: it is another kind of backup\n", path)
		case hasLostSecrets(h.Unreadable, newest.Unreadable):
			fmt.Fprintf(log, "%s is not counted or deleted: it may have secrets that the new backup lacks\n", path)
		case h.SealedKey != nil && newest.SealedKey == nil:
			fmt.Fprintf(log, "%s is not counted or deleted: it has the secret key, which the new backup lacks\n", path)
		case keep > 1:
			keep--
		default:
			if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			fmt.Fprintln(log, "deleted", path)
		}
	}
	return nil
}

// hasLostSecrets reports whether a webhook has become unreadable between two backups. The lists may be cut.
func hasLostSecrets(older, newer backup.Unreadable) bool {
	isNew := func(w backup.Webhook) bool { return !slices.Contains(older.Webhooks, w) }
	return older.Count < newer.Count || slices.ContainsFunc(newer.Webhooks, isNew)
}

// newestFirst returns the files that have the name of a backup, followed by a suffix, which may be a pattern.
func (d backupDir) newestFirst(suffix string) (paths []string) {
	pattern := backupNames + d.extension + suffix
	names, _ := fs.Glob(os.DirFS(d.path), pattern) // fails only for a malformed pattern
	for _, name := range slices.Backward(names) {
		paths = append(paths, filepath.Join(d.path, name))
	}
	return paths
}

func verifyFile(path string) (*backup.Header, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return backup.Verify(file)
}
