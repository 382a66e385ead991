package clustercmd

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/backup"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/server/datadir"
)

// keyIDs returns the ids of the keys that the secrets in a backup need.
func keyIDs(h *backup.Header) (ids []string) {
	for _, id := range append([]string{h.KeyID}, h.OtherKeyIDs...) {
		ids = append(ids, cli.StripControl(id))
	}
	return ids
}

// checkFormat returns an error if this release can't restore a backup.
func checkFormat(file string, h *backup.Header) error {
	if h.Format <= datadir.Format {
		return nil
	}
	return fmt.Errorf("%s was made by edgerelay %s, which is newer: verify and restore it with that version",
		file, cli.StripControl(h.Version))
}

// restoreKeys has what a user has given to restore a backup.
type restoreKeys struct {
	adminKey   string
	secretFile string   // a copy of secret.key, which takes precedence
	lost       []string // ids of keys that may be missing
}

// secretFor returns the content of secret.key for a backup, and the keys of the backup that it lacks. It returns an
// error if the backup can't be restored with these keys.
func (k restoreKeys) secretFor(h *backup.Header) (content []byte, missing []string, err error) {
	source := "--secret-key"
	if k.secretFile != "" {
		content, _, err = datadir.ReadSecretCopy(k.secretFile)
	} else {
		source = "the secret key in the backup"
		content, err = k.unseal(h)
	}
	if err != nil {
		return nil, nil, err
	}

	has := datadir.KeyIDs(content)
	missing = slices.DeleteFunc(keyIDs(h), func(id string) bool { return slices.Contains(has, id) })
	hasSome := len(missing) < len(keyIDs(h))
	if hasSome && !h.KeysChecked { // the cluster itself may have lacked the others
		return content, missing, nil
	}

	for _, id := range missing {
		if !slices.Contains(k.lost, id) {
			return nil, nil, fmt.Errorf("%s belongs to another cluster, or is not the copy from the time "+
				"of the backup: secrets in the backup are encrypted with key %s, but the file has %s. "+
				"If no copy has that key, restore with --lost-secret-key %[2]s, which gives up these secrets",
				source, id, strings.Join(has, ", "))
		}
	}
	return content, missing, nil
}

// unseal returns the content of secret.key that a backup contains.
func (k restoreKeys) unseal(h *backup.Header) ([]byte, error) {
	if h.SealedKey == nil {
		return nil, fmt.Errorf("the backup can't be restored without secret.key (id %s), because it was made without "+
			"an admin key or by a release before 0.7.0: name a copy of that file with --secret-key",
			strings.Join(keyIDs(h), ", "))
	}

	remedy := fmt.Sprintf("set EDGERELAY_API_KEY to %s, or name a copy of secret.key with --secret-key", sealedWith(h))
	adminKey := userinput.TrimString(k.adminKey)
	if adminKey == "" {
		return nil, errors.New("the backup can't be restored without a key: " + remedy)
	}
	content, err := h.SealedKey.Open(adminKey)
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, remedy)
	}
	return content, nil
}

// sealedWith describes the admin key that opens the secret key in a backup.
func sealedWith(h *backup.Header) string {
	return "the admin key that made the backup (" + cli.StripControl(h.SealedKey.With) + ")"
}

// restoreNeeds says what the user must keep besides the backup.
func restoreNeeds(h *backup.Header) string {
	if h.SealedKey != nil {
		return "a restore needs " + sealedWith(h) + ": keep that key apart from the backups"
	}
	return fmt.Sprintf("a restore needs secret.key (id %s) from a node's data directory: copy that file, or make the "+
		"backup with an admin key on a node of release 0.7.0 or later", strings.Join(keyIDs(h), ", "))
}

// warnMissingKeys names the keys of a backup that the copy of secret.key lacks, if there are any.
func warnMissingKeys(to io.Writer, missing []string) {
	if len(missing) > 0 {
		fmt.Fprintf(to, "warning: --secret-key lacks the key %s, which webhooks in the backup need. If the copy is "+
			"from before a rotation, restore with a newer one, to an empty directory\n", strings.Join(missing, ", "))
	}
}

// warnUnreadable names the webhooks whose secrets can't be decrypted, if there are any.
func warnUnreadable(to io.Writer, u backup.Unreadable) {
	if u.Count == 0 {
		return
	}

	fmt.Fprintln(to, "warning: these webhooks need a key that secret.key lacks, so their deliveries wait:")
	for _, w := range u.Webhooks {
		line := fmt.Sprintf("    webhook %s of tenant %s (key %s)", w.ID, w.Tenant, w.KeyID)
		fmt.Fprintln(to, cli.StripControl(line))
	}
	if more := u.Count - len(u.Webhooks); more > 0 {
		fmt.Fprintf(to, "    and %d more\n", more)
	}
	fmt.Fprintln(to, "Nothing else is affected. Set their secrets again, or add the key: "+
		"see /docs/backups#unreadable-webhooks")
}
