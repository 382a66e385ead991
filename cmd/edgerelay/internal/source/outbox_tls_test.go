//go:build e2e

package source

import (
	"context"
	"crypto/x509"
	"database/sql/driver"
	"encoding/pem"
	"net"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"testing"

	mysqldriver "github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/dbtest"
)

// connectAsRemote starts a transaction with an address whose host is replaced by a name. The name is not resolved: the
// connection goes to the original host.
func connectAsRemote(t *testing.T, dsn, name, query string) error {
	t.Helper()
	u, err := url.Parse(dsn)
	testcheck.NoError(t, err)
	server := *u
	u.Host = net.JoinHostPort(name, u.Port())
	u.RawQuery = query

	db := &database{dialect: postgres}
	var connector driver.Connector
	if u.Scheme == "postgres" {
		configs, err := parsePostgres(u.String(), noLog)
		testcheck.NoError(t, err)
		configs[0].LookupFunc = func(context.Context, string) ([]string, error) {
			return []string{server.Hostname()}, nil
		}
		connector = stdlib.GetConnector(*configs[0])
	} else {
		configs, err := parseMySQL(u.String(), tlsFlags{}, noLog)
		testcheck.NoError(t, err)
		configs[0].DialFunc = func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, server.Host)
		}
		connector, err = mysqldriver.NewConnector(configs[0])
		testcheck.NoError(t, err)
		db.dialect = mysql
	}

	db.addHost(name, connector)
	defer db.close()
	return db.transact(t.Context(), func(*transaction) {})
}

// exampleCertificate returns a self-signed certificate for example.com and its key, in PEM.
func exampleCertificate(t *testing.T) (certificate, key string) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	der, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	testcheck.NoError(t, err)

	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

func TestE2E_RemoteDatabaseIsVerified(t *testing.T) {
	certificate, key := exampleCertificate(t)
	ca := t.TempDir() + "/ca.pem"
	testcheck.NoError(t, os.WriteFile(ca, []byte(certificate), 0o600))

	for _, startServer := range []func(testing.TB) *dbtest.Server{dbtest.Postgres, dbtest.MariaDB} {
		server := startServer(t)
		dsn, _ := server.NewDatabase(t)
		accepts := func(name, query string) {
			t.Helper()
			if err := connectAsRemote(t, dsn, name, query); err != nil {
				t.Errorf("%s at %s?%s: %v", server.Kind, name, query, err)
			}
		}
		refuses := func(name, query, remedy string) {
			t.Helper()
			if err := connectAsRemote(t, dsn, name, query); err == nil || !strings.Contains(err.Error(), remedy) {
				t.Errorf("%s at %s?%s: %v, want an error with %s", server.Kind, name, query, err, remedy)
			}
		}

		refuses("example.com", "", "sslmode=disable")
		accepts("example.com", "sslmode=disable")
		accepts("localhost", "")

		server.ServeTLS(t, certificate, key)
		refuses("example.com", "", "sslrootcert=FILE")
		refuses("db.example", "sslrootcert="+ca, "a host name that the certificate has")
		accepts("example.com", "sslrootcert="+ca)
		accepts("db.example", "sslmode=verify-ca&sslrootcert="+ca)
		accepts("db.example", "sslmode=require")
		accepts("localhost", "")
	}
}
