package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/syncedfile"
	"github.com/omnisales/edgerelay/relay"
)

// Fault is the reason why a node must not start with the data in its directory.
type Fault struct {
	Kind   relay.NodeProblemKind `json:"kind"` // damage, conflict or clone
	Node   string                `json:"node"`
	Reason string                `json:"reason"`

	// Table is the file in which damage was found, if that is known.
	Table string `json:"table,omitempty"`
	// Confirmed means that damage was found more than once.
	Confirmed bool `json:"confirmed,omitempty"`
	// ResumeAt is the address at which a refused process may start again when the other one has ended, if there is one.
	ResumeAt string `json:"resume_at,omitempty"`
}

const (
	faultName     = "fault.json"
	dismissedName = "dismissed-fault.json"
	asidePrefix   = "damaged-"
)

// FaultPath returns the path of the file that keeps the node from starting.
func (d Dir) FaultPath() string { return filepath.Join(string(d), faultName) }

// SaveFault records a fault durably.
func (d Dir) SaveFault(f *Fault) error {
	b, err := json.MarshalIndent(f, "", "  ")
	if err != nil {
		return err
	}
	return syncedfile.Write(d.FaultPath(), b)
}

// ReadFault returns the recorded fault, or nil if there is none.
func (d Dir) ReadFault() (*Fault, error) {
	b, err := os.ReadFile(d.FaultPath())
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	f := &Fault{}
	if err := json.Unmarshal(b, f); err != nil {
		return nil, fmt.Errorf("read %s: %w", d.FaultPath(), err)
	}
	return f, nil
}

// ClearFault lets the node start with its data again.
func (d Dir) ClearFault() error {
	if err := os.Remove(d.FaultPath()); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// dismissal is the last damage in spite of which the node has started.
type dismissal struct {
	Reason string    `json:"reason"`
	At     time.Time `json:"at"`
}

func (d Dir) dismissalPath() string { return filepath.Join(string(d), dismissedName) }

// DismissFault is ClearFault for damage that may be found again: see RepeatsDismissed.
func (d Dir) DismissFault(f *Fault, now time.Time) error {
	b, err := json.Marshal(dismissal{Reason: f.Reason, At: now})
	if err != nil {
		return err
	}
	if err := syncedfile.Write(d.dismissalPath(), b); err != nil {
		return err
	}
	return d.ClearFault()
}

// RepeatsDismissed reports whether a fault equals the last dismissed one, or follows it within an hour. Widespread
// damage may show in another place each time.
func (d Dir) RepeatsDismissed(f *Fault, now time.Time) bool {
	var last dismissal
	b, err := os.ReadFile(d.dismissalPath())
	if err != nil || json.Unmarshal(b, &last) != nil {
		return false
	}
	return f.Reason == last.Reason || now.Sub(last.At) < time.Hour
}

// ForgetDismissed makes the next damage count as the first.
func (d Dir) ForgetDismissed() {
	_ = os.Remove(d.dismissalPath()) // it rarely exists
}

// SetAside moves damaged databases and their fault into a new subdirectory, and returns its path. That is a complete
// data directory. If disk is not nil, it holds the databases.
func (d Dir) SetAside(disk cluster.FS, now time.Time) (string, error) {
	aside := filepath.Join(string(d), asidePrefix+now.UTC().Format("20060102-150405"))

	if err := cluster.MoveDatabases(cluster.Options{Dir: string(d), FS: disk}, aside); err != nil {
		return "", err
	}
	if err := os.MkdirAll(aside, 0o700); err != nil {
		return "", err
	}

	for _, name := range []string{"cluster.json", "secret.key", faultName} {
		content, err := os.ReadFile(filepath.Join(string(d), name))
		if err == nil {
			err = syncedfile.Write(filepath.Join(aside, name), content)
		}
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return "", err
		}
	}

	d.ForgetDismissed()
	return aside, d.ClearFault()
}

// ListAside returns the paths that SetAside has created.
func (d Dir) ListAside() (paths []string) {
	entries, _ := os.ReadDir(string(d))
	for _, e := range entries {
		if e.IsDir() && strings.HasPrefix(e.Name(), asidePrefix) {
			paths = append(paths, filepath.Join(string(d), e.Name()))
		}
	}
	return paths
}
