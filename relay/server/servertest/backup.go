package servertest

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay/backup"
)

// BackupContent returns the decompressed content of a new backup, for a test that searches it. The test fails unless
// the content has the text control, because a search of unreadable bytes would never find anything.
func (a API) BackupContent(t testing.TB, control string, headers ...string) string {
	t.Helper()
	_, file := a.Fetch(t, "GET", "/api/cluster/backup", "", headers...)
	in, err := backup.NewReader(strings.NewReader(file))
	testcheck.NoError(t, err)

	var content strings.Builder
	fmt.Fprintln(&content, in.Header)
	err = in.EachSection(func(_ backup.Group, section io.Reader) error {
		_, err := io.Copy(&content, section)
		return err
	})
	testcheck.NoError(t, err)

	if !strings.Contains(content.String(), control) {
		t.Fatalf("the backup lacks %q", control)
	}
	return content.String()
}
