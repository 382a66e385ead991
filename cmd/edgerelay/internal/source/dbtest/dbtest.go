//go:build linux

// Package dbtest starts real database servers for tests, on loopback and in temporary directories.
// testdata/databases/install installs them, so tests that use this package have the build tag e2e or slow.
package dbtest

import (
	"database/sql"
	"fmt"
	"net"
	"net/url"
	"os"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib" // the driver "pgx"

	"github.com/omnisales/edgerelay/cluster/testcheck"
)

// The administrator of every server.
const (
	User     = "admin"
	Password = "correct-horse-battery"
)

// Server is a database server that ends with its test. Its commits are as durable as with the default settings.
type Server struct {
	Kind string // "postgres" or "mysql": the subcommand of edgerelay source, and the scheme of addresses
	*process
	databases atomic.Int64
}

// Postgres starts a PostgreSQL server.
func Postgres(t testing.TB) *Server {
	t.Helper()
	p := newProcess(t, syscall.SIGQUIT) // unlike SIGKILL, it releases the shared memory
	p.run(t, "initdb", "--pgdata=data", "--no-sync", "--no-locale", "--encoding=UTF8", "--auth=scram-sha-256",
		"--username="+User, "--pwfile="+p.write(t, "password", Password))
	p.args = []string{"postgres", "-D", "data", "-h", p.host, "-p", p.port, "-k", "", "--dynamic-shared-memory-type=mmap"}
	return start(t, "postgres", "postgres", p)
}

// MariaDB starts a MariaDB server.
func MariaDB(t testing.TB) *Server {
	t.Helper()
	p := newProcess(t, syscall.SIGKILL)
	common := []string{"--no-defaults", "--datadir=" + p.dir + "/data", "--tmpdir=" + p.dir, "--skip-name-resolve"}
	p.run(t, append(append([]string{"mariadb-install-db"}, common...), "--skip-test-db", "--debug-no-sync")...)
	grant := fmt.Sprintf("GRANT ALL ON *.* TO %s IDENTIFIED BY '%s' WITH GRANT OPTION;\n", User, Password)
	p.args = append(append([]string{"mariadbd"}, common...), "--bind-address="+p.host, "--port="+p.port,
		"--socket=socket", "--character-set-server=utf8mb4", "--init-file="+p.write(t, "init.sql", grant))
	return start(t, "mysql", "mysql", p)
}

func start(t testing.TB, kind, systemDatabase string, p *process) *Server {
	t.Helper()
	s := &Server{Kind: kind, process: p}
	p.admin = Open(t, s.dsn(systemDatabase))
	p.Start(t)
	return s
}

// ServeTLS restarts the server with a certificate and its key, both in PEM.
func (s *Server) ServeTLS(t testing.TB, certificate, key string) {
	t.Helper()
	certFile := s.write(t, "server.pem", certificate)
	keyFile := s.write(t, "server.key", key)
	testcheck.NoError(t, os.Chmod(keyFile, 0o600)) // PostgreSQL refuses a key that others can read
	if os.Geteuid() == 0 {
		testcheck.NoError(t, os.Chown(keyFile, nobody, nobody))
	}

	if s.Kind == "postgres" {
		s.args = append(s.args, "--ssl=on", "--ssl-cert-file="+certFile, "--ssl-key-file="+keyFile)
	} else {
		s.args = append(s.args, "--ssl-cert="+certFile, "--ssl-key="+keyFile)
	}
	s.Kill()
	s.Start(t)
}

func (s *Server) dsn(database string) string {
	return fmt.Sprintf("%s://%s:%s@%s:%s/%s", s.Kind, User, Password, s.host, s.port, database)
}

// NewDatabase creates an empty database. It returns the administrator's address of it, and the result of Open.
func (s *Server) NewDatabase(t testing.TB) (dsn string, db *sql.DB) {
	t.Helper()
	name := fmt.Sprint("shop", s.databases.Add(1))
	_, err := s.admin.Exec("CREATE DATABASE " + name)
	testcheck.NoError(t, err)
	return s.dsn(name), Open(t, s.dsn(name))
}

// Open returns a handle that is closed with the test. Without arguments, its Exec takes several statements.
func Open(t testing.TB, dsn string) *sql.DB {
	t.Helper()
	u, err := url.Parse(dsn)
	testcheck.NoError(t, err)
	var db *sql.DB
	if u.Scheme == "mysql" {
		c := mysql.NewConfig()
		c.User, c.Addr, c.DBName, c.MultiStatements, c.Logger = u.User.Username(), u.Host, u.Path[1:], true, &mysql.NopLogger{}
		c.Passwd, _ = u.User.Password()
		connector, err := mysql.NewConnector(c)
		testcheck.NoError(t, err)
		db = sql.OpenDB(connector)
	} else {
		db, err = sql.Open("pgx", dsn)
		testcheck.NoError(t, err)
	}
	t.Cleanup(func() { db.Close() })
	return db
}

// PgBouncer starts PgBouncer in transaction mode in front of a PostgreSQL server, and returns the address that replaces
// dsn. Successive transactions of a client get different connections to the server, if several are idle.
func PgBouncer(t testing.TB, dsn string) string {
	t.Helper()
	u, err := url.Parse(dsn)
	testcheck.NoError(t, err)
	password, _ := u.User.Password()
	p := newProcess(t, syscall.SIGKILL)
	users := p.write(t, "users", fmt.Sprintf("%q %q\n", u.User.Username(), password))
	p.args = []string{"pgbouncer", p.write(t, "pgbouncer.ini", fmt.Sprintf(`[databases]
* = host=%s port=%s
[pgbouncer]
listen_addr = %s
listen_port = %s
unix_socket_dir =
auth_type = scram-sha-256
auth_file = %s
pool_mode = transaction
server_round_robin = 1
server_login_retry = 1
`, u.Hostname(), u.Port(), p.host, p.port, users))}
	u.Host = net.JoinHostPort(p.host, p.port)
	p.admin = Open(t, u.String())
	p.Start(t)
	return u.String()
}
