package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/backup"
)

var errInterrupted = errors.New("interrupted")

// untilInterrupted returns the result of work, or errInterrupted as soon as ctx ends. A call that waits for a pipe
// can't be cancelled, so work then goes on until the program exits.
func untilInterrupted(ctx context.Context, work func() error) error {
	done := make(chan error, 1)
	go func() { done <- work() }()

	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return errInterrupted
	}
}

// openInput opens a file or a pipe, or returns the standard input for -.
func openInput(path string) (*os.File, error) {
	if path != "-" {
		return os.Open(path)
	}
	if cli.IsTerminal(os.Stdin) {
		return nil, errors.New("standard input is a terminal: pipe the backup into the command, or name its file")
	}
	return os.Stdin, nil
}

// inputName returns the name of an input for messages.
func inputName(path string) string {
	if path == "-" {
		return "standard input"
	}
	return path
}

func isRegular(file *os.File) bool {
	info, err := file.Stat()
	return err == nil && info.Mode().IsRegular()
}

// copyBackup copies a backup and verifies it on the way.
func copyBackup(to io.Writer, from io.Reader) (*backup.Header, error) {
	h, err := backup.Verify(io.TeeReader(from, to))
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, failed // Verify takes a failed write for a failed read
	}
	return h, err
}

// openSeekable opens a backup so that it can be read twice. It copies one from a pipe to a temporary file.
func openSeekable(path string, progress io.Writer) (*os.File, error) {
	input, err := openInput(path)
	if err != nil || isRegular(input) {
		return input, err
	}
	defer input.Close()

	bar := cli.NewProgress(progress, 0)
	defer bar.End()

	file, err := spool(bar.TrackBytes(input))
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, fmt.Errorf("a backup from a pipe needs a temporary file: %w. "+
			"Set TMPDIR to a directory with enough room", err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", inputName(path), err)
	}
	return file, nil
}

// spool copies a backup to a file without a name, which disappears even if the program is killed.
func spool(from io.Reader) (*os.File, error) {
	file, err := os.CreateTemp("", "edgerelay-restore-")
	if err != nil {
		return nil, err
	}

	err = os.Remove(file.Name())
	if err == nil {
		_, err = copyBackup(file, from)
	}
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}
