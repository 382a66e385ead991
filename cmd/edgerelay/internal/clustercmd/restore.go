package clustercmd

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/omnisales/edgerelay/cluster/syncedfile"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/backup"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/server/datadir"
)

type clusterRestoreCmd struct {
	File    string `arg:"" type:"existingfile" help:"Backup to restore, or - for standard input."`
	DataDir string `required:"" placeholder:"DIR" help:"Data directory of the new node. It must be empty or not exist."`
	NodeID  string `default:"node-1" help:"Name of the new node."`
	Deliver bool   `help:"Start deliveries immediately. By default they are paused, because the old cluster may still deliver the same events."`

	AdminKey      string   `env:"EDGERELAY_API_KEY" placeholder:"KEY" help:"Admin key that made the backup. Prefer the environment variable."`
	AdminKeyFile  string   `type:"existingfile" placeholder:"FILE" help:"File with that key, instead of --admin-key."`
	SecretKey     string   `type:"existingfile" placeholder:"FILE" help:"secret.key of the cluster that was backed up, instead of the admin key."`
	LostSecretKey []string `placeholder:"ID" help:"Restore without this key. Deliveries that need it wait."`
}

// markerPath returns the path of the file that records which backup was restored to the data directory.
func (c *clusterRestoreCmd) markerPath() string { return filepath.Join(c.DataDir, "restored.json") }

// Run verifies the whole backup before it writes anything. If this backup was restored to the directory before, Run
// changes nothing.
func (c *clusterRestoreCmd) Run(ctx context.Context, t *cli.Terminal) error {
	// A node refuses the directory of an interrupted restore, and the next restore empties it.
	return untilInterrupted(ctx, func() error { return c.restore(t) })
}

func (c *clusterRestoreCmd) restore(t *cli.Terminal) error {
	if !relay.ValidNodeID(c.NodeID) {
		return userinput.Mistake("--node-id must be 1 to 64 characters of A-Z a-z 0-9 . _ -")
	}

	keys := restoreKeys{adminKey: c.AdminKey, secretFile: c.SecretKey, lost: c.LostSecretKey}
	if c.AdminKeyFile != "" {
		text, err := userinput.ReadText(c.AdminKeyFile)
		if err != nil {
			return fmt.Errorf("read --admin-key-file: %w", err)
		}
		keys.adminKey = string(text)
	}

	name := inputName(c.File)
	file, err := openSeekable(c.File, t.Err)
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
		return fmt.Errorf("%s: %w", name, err)
	}
	if err := checkFormat(name, h); err != nil {
		return err
	}
	secret, missing, err := keys.secretFor(h)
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
	bar.Line(fmt.Sprintf("restoring to %s as the single node %s from %s: %s, %s",
		c.DataDir, c.NodeID, name, cli.Size(int(info.Size())), describe(h)))
	if _, err := file.Seek(-bar.Done.Load(), io.SeekCurrent); err != nil {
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
	if h.NoEvents {
		fmt.Fprintln(t.Out, "This backup has no events: all earlier events and their waiting deliveries are missing.")
	} else {
		fmt.Fprintln(t.Out, "Events, deliveries and erasures after the time of the backup are missing.")
	}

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
