package clustercmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/backup"
)

type clusterBackupCmd struct {
	Remote    cli.Connection `embed:""`
	Out       string         `placeholder:"FILE" xor:"target" help:"File or pipe to write, or - for standard output."`
	Dir       string         `placeholder:"DIR" xor:"target" help:"Directory to write a new file to. Older backups in it are deleted: see --keep."`
	Keep      *int           `placeholder:"N" help:"Number of backups to keep in --dir (7). Full backups and those without events are counted separately."`
	LeaveFree int            `placeholder:"PERCENT" help:"Fail instead of leaving less than this share of the disk of --dir free. Use 15 on a node's own disk."`
	Verify    string         `placeholder:"FILE" xor:"target" help:"Only check this backup, or - for standard input. Needs no node. Exit code 1 unless it is intact, and the admin key or --secret-key restores it."`

	NoEvents  bool   `help:"Leave out events and their deliveries. Such a backup is small enough to make every few minutes, and doesn't count as a full backup."`
	SecretKey string `type:"existingfile" placeholder:"FILE" help:"With --verify: check this copy of secret.key instead of the admin key."`
}

// Validate checks the combination of flags.
func (c *clusterBackupCmd) Validate() error {
	switch {
	case c.Out+c.Dir+c.Verify == "":
		return errors.New("one of --out FILE, --dir DIR and --verify FILE is required")
	case c.SecretKey != "" && c.Verify == "":
		return errors.New("--secret-key needs --verify")
	case c.NoEvents && c.Verify != "":
		return errors.New("--no-events needs --out or --dir; --verify checks both kinds of backup without it")
	case c.Keep != nil && c.Dir == "":
		return errors.New("--keep needs --dir")
	case c.LeaveFree != 0 && c.Dir == "":
		return errors.New("--leave-free needs --dir")
	case c.LeaveFree < 0 || c.LeaveFree > 100:
		return errors.New("--leave-free must be from 0 to 100")
	case c.Keep != nil && *c.Keep < 1:
		return errors.New("--keep must be 1 or more")
	}
	return nil
}

// Run writes the backup, verifies it, and prints what else has to be kept.
func (c *clusterBackupCmd) Run(ctx context.Context, s *cli.Session) error {
	if c.Verify != "" {
		return untilInterrupted(ctx, func() error { return c.verify(s) })
	}

	to, err := c.open(ctx, s.Terminal)
	if err != nil {
		return err
	}
	defer to.Close()

	summary := s.Out
	where := c.Out
	_, isFile := to.(replacedFile)
	if s.IsStdout(c.Out) {
		summary = s.Err
		where = "stdout"
	} else if _, err := os.Stat(c.Out); err == nil && isFile {
		where += " (replaces the existing file when complete)"
	}

	var older []string
	if c.Dir != "" { // listed first, so that two runs never delete each other's backups
		older = c.dir().newestFirst("")
	}

	h, size, err := c.download(ctx, s, to, where)
	if err != nil {
		return err
	}

	warnUnreadable(s.Err, h.Unreadable)
	if isFile && !h.NoEvents { // the reader of a pipe may still fail to store the backup
		if _, err := s.ConfirmBackup(ctx, time.Unix(h.Time, 0)); err != nil {
			fmt.Fprintf(s.Err, "warning: the backup is complete, but the cluster has not recorded it: %v\n", err)
		}
	}
	if c.Dir != "" {
		if err := prune(older, h, *cmp.Or(c.Keep, new(7)), s.Err); err != nil {
			return fmt.Errorf("%s is complete, but older backups were not deleted: %w", c.Out, err)
		}
	}
	return printBackup(summary, s.JSON, c.Out, h, size)
}

func (c *clusterBackupCmd) dir() backupDir {
	return backupDir{path: c.Dir, extension: backup.Extension(c.NoEvents)}
}

// open returns the destination of the backup. With --dir, it sets Out to the path of a new file.
func (c *clusterBackupCmd) open(ctx context.Context, t *cli.Terminal) (destination, error) {
	if c.Dir != "" {
		file, err := c.dir().newFile()
		if err != nil {
			return nil, fmt.Errorf("--dir must be a directory that this user can write to: %w", err)
		}
		c.Out = string(file)
		return file, nil
	}

	to, err := openDestination(ctx, t, c.Out)
	if err != nil {
		return nil, fmt.Errorf("--out %s: %w", c.Out, err)
	}
	if file, ok := to.(replacedFile); ok && c.NoEvents && isFullBackup(string(file)) {
		return nil, fmt.Errorf("--out %s is a full backup, which --no-events doesn't replace: name another file", c.Out)
	}
	return to, nil
}

// isFullBackup reports whether a file starts with the header of a full backup.
func isFullBackup(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()

	in, err := backup.NewReader(file)
	return err == nil && !in.Header.NoEvents
}

// request asks a node for the kind of backup that the flags name.
func (c *clusterBackupCmd) request(ctx context.Context, s *cli.Session) (io.ReadCloser, error) {
	if !c.NoEvents {
		return s.Backup(ctx)
	}
	return s.BackupWithoutEvents(ctx)
}

// download stores a backup, and returns its header and size. where names the destination for the user.
func (c *clusterBackupCmd) download(
	ctx context.Context, s *cli.Session, to destination, where string,
) (*backup.Header, int64, error) {
	body, err := c.request(ctx, s)
	if err != nil {
		return nil, 0, err
	}
	defer body.Close()

	if c.Dir != "" { // only now, so that a run that the node refuses doesn't disturb another one
		if err := c.dir().deleteIncomplete(); err != nil {
			return nil, 0, fmt.Errorf("--dir: %w", err)
		}
	}
	fmt.Fprintf(s.Err, "backing up the cluster to %s\n", where)

	var h *backup.Header
	bar := cli.NewProgress(s.Err, 0)
	err = to.store(ctx, func(w io.Writer) (err error) {
		defer bar.End()
		if c.LeaveFree > 0 {
			w = reserveWriter{to: w, dir: c.Dir, percent: c.LeaveFree}
		}
		h, err = copyBackup(w, bar.TrackBytes(body))
		return err
	})
	if err != nil && ctx.Err() != nil {
		return nil, 0, errInterrupted
	}
	if err != nil {
		return nil, 0, fmt.Errorf("back up the cluster: %w", err)
	}
	return h, bar.Done.Load(), nil
}

func (c *clusterBackupCmd) verify(s *cli.Session) error {
	from, err := openInput(c.Verify)
	if err != nil {
		return fmt.Errorf("--verify: %w", err)
	}
	defer from.Close()

	bar := cli.NewProgress(s.Err, 0)
	h, err := backup.Verify(bar.TrackBytes(from))
	bar.End()
	if err != nil {
		return fmt.Errorf("%s: %w", inputName(c.Verify), err)
	}
	if err := checkFormat(inputName(c.Verify), h); err != nil {
		return err
	}
	_, missing, err := restoreKeys{adminKey: c.Remote.APIKey, secretFile: c.SecretKey}.secretFor(h)
	if err != nil {
		return fmt.Errorf("%s is complete and unchanged, but %w", inputName(c.Verify), err)
	}

	fmt.Fprintln(s.Err, "the backup is complete and unchanged, and this key restores it")
	warnMissingKeys(s.Err, missing)
	warnUnreadable(s.Err, h.Unreadable)
	return printBackup(s.Out, s.JSON, c.Verify, h, bar.Done.Load())
}

func printBackup(to io.Writer, asJSON bool, file string, h *backup.Header, size int64) error {
	if !asJSON {
		_, err := fmt.Fprintf(to, "%s: %s, %s\n%s\n", file, cli.Size(int(size)), describe(h), restoreNeeds(h))
		return err
	}

	summary := struct {
		backup.Header
		SealedWith string `json:"sealed_with,omitempty"`
		Bytes      int64  `json:"bytes"`
		File       string `json:"file"`
	}{Header: *h, Bytes: size, File: file}
	if h.SealedKey != nil {
		summary.SealedWith = h.SealedKey.With
		summary.SealedKey = nil // a log must not offer it for guessing
	}
	return json.NewEncoder(to).Encode(summary)
}

func describe(h *backup.Header) string {
	partitions := len(h.Groups) - 1
	content := fmt.Sprintf("%d %s", partitions, cli.Plural(partitions, "partition", "partitions"))
	if h.NoEvents {
		content = "configuration without events"
	}
	return fmt.Sprintf("%s as of %s, by edgerelay %s",
		content, cli.LocalTime(time.Unix(h.Time, 0)), cli.StripControl(h.Version))
}
