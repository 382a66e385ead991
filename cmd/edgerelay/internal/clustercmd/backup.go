package clustercmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cluster/syncedfile"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/backup"
	"github.com/omnisales/edgerelay/relay/server/datadir"
	"github.com/omnisales/edgerelay/relay/userinput"
)

type clusterBackupCmd struct {
	Remote cli.Connection `embed:""`
	Out    string         `placeholder:"FILE" xor:"target" help:"File to write, or - for standard output."`
	Dir    string         `placeholder:"DIR" xor:"target" help:"Directory to write a new file to. Older backups in it are deleted: see --keep."`
	Keep   *int           `placeholder:"N" help:"Number of backups to keep in --dir (7)."`
	Verify string         `placeholder:"FILE" xor:"target" help:"Only check this backup, or - for standard input. Needs no node. Exit code 1 unless it is complete and unchanged."`

	SecretKey string `type:"existingfile" placeholder:"FILE" help:"With --verify: also check this copy of secret.key."`
}

// Validate checks the combination of flags.
func (c *clusterBackupCmd) Validate() error {
	switch {
	case c.Out+c.Dir+c.Verify == "":
		return errors.New("one of --out FILE, --dir DIR and --verify FILE is required")
	case c.SecretKey != "" && c.Verify == "":
		return errors.New("--secret-key needs --verify")
	case c.Keep != nil && c.Dir == "":
		return errors.New("--keep needs --dir")
	case c.Keep != nil && *c.Keep < 1:
		return errors.New("--keep must be 1 or more")
	}
	return nil
}

// Run writes the backup, verifies it, and prints what else has to be kept.
func (c *clusterBackupCmd) Run(ctx context.Context, s *cli.Session) error {
	if c.Verify != "" {
		return c.verify(s)
	}
	body, err := s.Backup(ctx)
	if err != nil {
		return err
	}
	defer body.Close()
	if c.Dir != "" {
		if c.Out, err = backupDir(c.Dir).prepare(); err != nil {
			return fmt.Errorf("--dir must be a directory that this user can write to: %w", err)
		}
	}
	where := c.Out
	if c.Out == "-" {
		where = "stdout"
	} else if _, err := os.Stat(c.Out); err == nil {
		where += " (replaces the existing file when complete)"
	}
	fmt.Fprintf(s.Err, "backing up the cluster to %s\n", where)
	bar := cli.NewProgress(s.Err, 0)
	told, write := s.Out, c.save
	if c.Out == "-" {
		out := cli.FileOutput(s.Out)
		told, write = s.Err, func(from io.Reader) (*backup.Header, error) { return backup.Verify(io.TeeReader(from, out)) }
	}
	h, err := write(bar.TrackBytes(body))
	bar.End()
	if err != nil {
		return fmt.Errorf("back up the cluster: %w", err)
	}

	warnUnreadable(s.Err, h.Unreadable)
	if c.Out != "-" { // the reader of a pipe may still fail to store the backup
		if _, err := s.ConfirmBackup(ctx, time.Unix(h.Time, 0)); err != nil {
			fmt.Fprintf(s.Err, "warning: the backup is complete, but the cluster has not recorded it, "+
				"which is normal while a node runs an older version: %v\n", err)
		}
	}
	if c.Dir != "" {
		if err := backupDir(c.Dir).prune(c.Out, h, *cmp.Or(c.Keep, new(7)), s.Err); err != nil {
			return fmt.Errorf("%s is complete, but older backups were not deleted: %w", c.Out, err)
		}
	}
	return printBackup(told, s.JSON, c.Out, h, bar.Done.Load())
}

func (c *clusterBackupCmd) verify(s *cli.Session) error {
	from := io.Reader(os.Stdin)
	if c.Verify != "-" {
		file, err := os.Open(c.Verify)
		if err != nil {
			return fmt.Errorf("--verify: %w", err)
		}
		defer file.Close()
		from = file
	}
	bar := cli.NewProgress(s.Err, 0)
	h, err := backup.Verify(bar.TrackBytes(from))
	bar.End()
	if err != nil {
		return fmt.Errorf("%s: %w", c.Verify, err)
	}
	if err := checkFormat(c.Verify, h); err != nil {
		return err
	}
	if err := c.verifyKeys(s.Err, h); err != nil {
		return err
	}

	fmt.Fprintln(s.Err, "the backup is complete and unchanged")
	warnUnreadable(s.Err, h.Unreadable)
	return printBackup(s.Out, s.JSON, c.Verify, h, bar.Done.Load())
}

// verifyKeys returns an error if a restore would refuse --secret-key, and warns of keys that may be missing.
func (c *clusterBackupCmd) verifyKeys(warn io.Writer, h *backup.Header) error {
	if c.SecretKey == "" {
		if !h.KeysChecked {
			fmt.Fprintln(warn, "warning: a backup of an older version may need keys that its cluster lacked; "+
				"add --secret-key to check that your copy restores it. If no copy has a key, "+
				"cluster restore --lost-secret-key gives up the secrets that need it")
		}
		return nil
	}

	_, missing, err := readSecretFor(h, c.SecretKey, nil)
	warnMissingKeys(warn, missing)
	return err
}

func printBackup(to io.Writer, asJSON bool, file string, h *backup.Header, size int64) error {
	if asJSON {
		return json.NewEncoder(to).Encode(struct {
			*backup.Header
			Bytes int64  `json:"bytes"`
			File  string `json:"file"`
		}{h, size, file})
	}
	_, err := fmt.Fprintf(to, "%s: %s, %s\nwebhook secrets are encrypted with secret.key (id %s), which is not in the backup: save that file of a node's data directory too, in a separate place\n", file, cli.Size(int(size)), describe(h), strings.Join(keyIDs(h), ", "))
	return err
}

// save writes the backup under a temporary name, and renames it once it is verified and synced to disk.
func (c *clusterBackupCmd) save(from io.Reader) (h *backup.Header, err error) {
	err = syncedfile.WriteWith(c.Out, func(to io.Writer) (err error) {
		h, err = backup.Verify(io.TeeReader(from, to))
		return err
	})
	return h, err
}

func describe(h *backup.Header) string {
	return fmt.Sprintf("%d partitions as of %s, by edgerelay %s", len(h.Groups)-1, cli.LocalTime(time.Unix(h.Time, 0)), cli.StripControl(h.Version))
}

type clusterRestoreCmd struct {
	File      string `arg:"" type:"existingfile" help:"Backup to restore."`
	DataDir   string `required:"" placeholder:"DIR" help:"Data directory of the new node. It must be empty or not exist."`
	SecretKey string `required:"" type:"existingfile" placeholder:"FILE" help:"secret.key of the cluster that was backed up."`
	NodeID    string `default:"node-1" help:"Name of the new node."`
	Deliver   bool   `help:"Start deliveries immediately. By default they are paused, because the old cluster may still deliver the same events."`

	LostSecretKey []string `placeholder:"ID" help:"Restore without this key. Deliveries that need it wait."`
}

// markerPath returns the path of the file that records which backup was restored to the data directory.
func (c *clusterRestoreCmd) markerPath() string { return filepath.Join(c.DataDir, "restored.json") }

// Run verifies the whole backup before it writes anything. If this backup was restored to the directory before, Run
// changes nothing.
func (c *clusterRestoreCmd) Run(t *cli.Terminal) error {
	if !relay.ValidNodeID(c.NodeID) {
		return userinput.Mistake("--node-id must be 1 to 64 characters of A-Z a-z 0-9 . _ -")
	}
	file, err := os.Open(c.File)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	bar := cli.NewProgress(t.Err, 2*info.Size()) // the file is read twice
	defer bar.End()
	h, err := backup.Verify(bar.TrackBytes(file))
	if err != nil {
		return fmt.Errorf("%s: %w", c.File, err)
	}
	if err := checkFormat(c.File, h); err != nil {
		return err
	}
	secret, missing, err := readSecretFor(h, c.SecretKey, c.LostSecretKey)
	if err != nil {
		return err
	}
	of, err := json.Marshal(h)
	if err != nil {
		return err
	}
	if was, err := os.ReadFile(c.markerPath()); err == nil && bytes.Equal(was, of) {
		bar.End()
		fmt.Fprintf(t.Err, "%s was already created from this backup: nothing to do\n", c.DataDir)
		return nil
	}
	bar.Line(fmt.Sprintf("restoring to %s as the single node %s from %s: %s, %s", c.DataDir, c.NodeID, c.File, cli.Size(int(info.Size())), describe(h)))
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	var deliver time.Time
	if c.Deliver {
		deliver = time.Now()
	}
	if err := datadir.Dir(c.DataDir).Restore(c.NodeID, bar.TrackBytes(file), secret, deliver); err != nil {
		return err
	}
	if err := syncedfile.Write(c.markerPath(), of); err != nil {
		return err
	}
	bar.End()
	fmt.Fprintf(t.Out, `restored %s: %s
Start the node with this command and the flags of the old cluster. Include --admin-key-file: without a key, every user of this machine has full access.
    edgerelay serve --data-dir %s --node-id %s
`, c.DataDir, describe(h), c.DataDir, c.NodeID)
	if !c.Deliver {
		fmt.Fprintln(t.Out, "Deliveries are paused, because the old cluster may still deliver the same events. After it has stopped, run edgerelay cluster resume")
	}
	fmt.Fprintln(t.Out, "Events, deliveries and erasures after the time of the backup are missing.")

	unreadable := h.Unreadable
	if len(missing) > 0 || unreadable.Count > 0 {
		if unreadable, err = datadir.Dir(c.DataDir).FindUnreadable(c.NodeID, secret); err != nil {
			return fmt.Errorf("the restore is complete, but the secrets of its webhooks were not checked: %w", err)
		}
	}
	warnMissingKeys(t.Err, missing)
	warnUnreadable(t.Err, unreadable)
	return nil
}
