package servertest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testcheck"
)

// AdminKey is the key in the file that AdminKeyFile returns.
const AdminKey = "0123456789abcdef-key"

// AllowLoopback has the flags with which a node that has keys delivers to the receivers of a test.
var AllowLoopback = []string{"--allow-destinations", "127.0.0.0/8", "--allow-customer-destinations", "127.0.0.0/8"}

// Confirmed is the header with which a request accepts its risks.
const Confirmed = "Edgerelay-Ask-First: false"

// Key is a new API key.
type Key struct{ ID, Key, Prefix string }

// Header returns the header with which a request uses the key.
func (k Key) Header() string { return "Authorization: Bearer " + k.Key }

// AdminKeyFile returns a file for --admin-key-file.
func AdminKeyFile(t testing.TB) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "admin.key")
	testcheck.NoError(t, os.WriteFile(file, []byte(AdminKey), 0o600))
	return file
}

// StartWithTenants starts a node with the tenants mine and theirs, and returns the header of a manage key for each.
func StartWithTenants(t testing.TB) (n *Node, mine, theirs string) {
	t.Helper()
	n = Start(t, append([]string{"--admin-key-file", AdminKeyFile(t)}, AllowLoopback...)...)
	admin := Key{Key: AdminKey}.Header()
	create := func(tenant string) string {
		var k Key
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"`+tenant+`"}`, admin)
		n.Must(t, 201, "POST", "/api/keys", `{"name":"k","role":"manage","tenant":"`+tenant+`"}`, admin).Into(t, &k)
		return k.Header()
	}
	return n, create("mine"), create("theirs")
}
