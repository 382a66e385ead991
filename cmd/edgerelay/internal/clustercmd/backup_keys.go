package clustercmd

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/backup"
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

// readSecretFor returns the content of a copy of secret.key, and the keys of the backup that it lacks. It returns an
// error if the copy doesn't belong to the backup. The lost keys may be missing.
func readSecretFor(h *backup.Header, path string, lost []string) (content []byte, missing []string, err error) {
	content, has, err := datadir.ReadSecretCopy(path)
	if err != nil {
		return nil, nil, err
	}

	missing = slices.DeleteFunc(keyIDs(h), func(id string) bool { return slices.Contains(has, id) })
	hasSome := len(missing) < len(keyIDs(h))
	if hasSome && !h.KeysChecked { // the cluster itself may have lacked the others
		return content, missing, nil
	}

	for _, id := range missing {
		if !slices.Contains(lost, id) {
			return nil, nil, fmt.Errorf("--secret-key belongs to another cluster, or is not the copy from the time "+
				"of the backup: secrets in the backup are encrypted with key %s, but the file has %s. "+
				"If no copy has that key, restore with --lost-secret-key %[1]s, which gives up these secrets",
				id, strings.Join(has, ", "))
		}
	}
	return content, missing, nil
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
