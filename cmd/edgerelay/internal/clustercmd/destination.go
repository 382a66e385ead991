package clustercmd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/omnisales/edgerelay/cluster/syncedfile"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

// destination is where a backup goes: a replacedFile or a stream.
type destination interface {
	io.Closer
	store(ctx context.Context, write func(to io.Writer) error) error
}

// openDestination returns the destination that --out names, or an error if a backup can't arrive there intact. For a
// named pipe, it waits for the reader.
func openDestination(ctx context.Context, t *cli.Terminal, path string) (destination, error) {
	if t.IsStdout(path) {
		return stream{to: cli.FileOutput(t.Out)}, checkOutput(t, cli.StatOutput(t.Out))
	}

	target, info, err := followLinks(path)
	if err != nil {
		return nil, err
	}
	if err := checkOutput(t, info); err != nil {
		return nil, err
	}

	replaceable := (info == nil || info.Mode().IsRegular()) && !descriptorPath.MatchString(target)
	if replaceable {
		return replacedFile(target), replacedFile(target).check()
	}

	// Linux would reopen a descriptor for writing even if it is an input, or a file that the Go runtime reads.
	if link, err := os.Lstat(target); err == nil && link.Mode().Perm()&0o222 == 0 {
		return nil, errors.New("this is not open for writing: check the command's redirections")
	}

	var file *os.File
	err = untilInterrupted(ctx, func() (err error) {
		file, err = os.OpenFile(path, os.O_WRONLY|os.O_TRUNC, 0)
		return err
	})
	if err != nil {
		return nil, err
	}
	return stream{to: file, opened: file}, nil
}

var errDirectory = errors.New("this names a directory: add the name of a file, or use --dir")

// checkOutput returns an error if an existing file can't take a backup.
func checkOutput(t *cli.Terminal, info fs.FileInfo) error {
	null, _ := os.Stat(os.DevNull)
	switch {
	case info == nil, os.SameFile(info, null):
		return nil
	case info.IsDir():
		return errDirectory
	case info.Mode()&fs.ModeDevice != 0:
		return errors.New("a backup can't be restored from a terminal or device: write it to a file or a pipe, " +
			"and run docker, kubectl or ssh without -t")
	case os.SameFile(info, cli.StatOutput(t.Err)):
		return errors.New("standard error goes there too, and its messages would damage the backup: " +
			"redirect it elsewhere, not with 2>&1")
	}
	return nil
}

// descriptorPath matches the names of open files. They look like links, but the program that has opened such a file
// would not see a replacement.
var descriptorPath = regexp.MustCompile(`^/(dev|proc/.+)/fd/\d+$`)

// followLinks returns the path that a write to path reaches. info is nil if no file is there yet.
func followLinks(path string) (target string, info fs.FileInfo, err error) {
	info, err = os.Stat(path) // fails for a loop, and for a link that the system forbids to follow
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", nil, err
	}

	const maxLinks = 255
	for range maxLinks {
		dir, name := filepath.Split(path)
		if name == "" {
			return "", nil, errDirectory
		}
		if dir, err = resolveDir(dir + "."); err != nil {
			return "", nil, fmt.Errorf("the directory of the file must exist: %w", err)
		}

		target = filepath.Join(dir, name)
		if path, err = os.Readlink(target); err != nil || descriptorPath.MatchString(target) {
			return target, info, nil
		}
		if !filepath.IsAbs(path) {
			path = dir + string(filepath.Separator) + path // Join would resolve .. before links
		}
	}
	return "", nil, errors.New("too many symbolic links")
}

// resolveDir returns the path of a directory without symbolic links, if it has such a path. A link such as
// /proc/1/root leads into another container, although its text names a directory of this one.
func resolveDir(dir string) (string, error) {
	reached, err := os.Stat(dir)
	if err != nil {
		return "", err
	}

	resolved, _ := filepath.EvalSymlinks(dir)
	if named, _ := os.Stat(resolved); os.SameFile(reached, named) {
		return resolved, nil
	}
	return dir, nil
}

// replacedFile is the path of a regular file. It gets its new content only when that is complete and on disk.
type replacedFile string

// temporarySuffix matches what temporary adds to a path.
var temporarySuffix = regexp.MustCompile(`^\.part-[A-Z2-7]{8}\.new$`)

// temporary returns a new path for the incomplete content, so that two runs never write to the same file.
func (f replacedFile) temporary() string { return fmt.Sprintf("%s.part-%.8s.new", f, rand.Text()) }

// check returns an error if the file can't be created or replaced.
func (f replacedFile) check() error {
	if isMountPoint(string(f)) {
		return errors.New("a mounted file can't be replaced: mount its directory instead")
	}

	probe := f.temporary()
	defer os.Remove(probe)
	if err := os.WriteFile(probe, nil, 0o600); err != nil {
		return fmt.Errorf("cannot create a file in the directory %s: %w", filepath.Dir(probe), errors.Unwrap(err))
	}
	return nil
}

func (f replacedFile) store(_ context.Context, write func(to io.Writer) error) error {
	f.deleteIncomplete()

	err := syncedfile.WriteWith(string(f), f.temporary(), write)
	if errors.Is(err, fs.ErrNotExist) {
		return errors.New("the incomplete file was deleted, probably by a later backup to the same place")
	}
	return err
}

// deleteIncomplete deletes the files of runs that were killed, where it may.
func (f replacedFile) deleteIncomplete() {
	dir := filepath.Dir(string(f))
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		suffix, ok := strings.CutPrefix(entry.Name(), filepath.Base(string(f)))
		if ok && temporarySuffix.MatchString(suffix) {
			_ = os.Remove(filepath.Join(dir, entry.Name()))
		}
	}
}

// Close implements io.Closer.
func (replacedFile) Close() error { return nil }

// stream is a pipe, or a file that another program has opened. Its reader may still fail to store the backup.
type stream struct {
	to     io.Writer
	opened *os.File // nil for the standard output
}

func (s stream) store(ctx context.Context, write func(to io.Writer) error) error {
	if err := untilInterrupted(ctx, func() error { return write(s.to) }); err != nil {
		return err
	}

	// A network file system may report a full disk only now.
	if file, ok := s.to.(*os.File); ok && isRegular(file) {
		return file.Sync()
	}
	return nil
}

// Close implements io.Closer.
func (s stream) Close() error {
	if s.opened == nil {
		return nil
	}
	return s.opened.Close()
}
