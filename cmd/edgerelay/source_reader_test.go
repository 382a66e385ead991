//go:build e2e || slow

package main

import (
	"bytes"
	"database/sql"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/dbtest"
)

// outboxDatabase is a store's database with the tables of --print-schema.
type outboxDatabase struct {
	*dbtest.Server
	db  *sql.DB
	dsn string // for readers
}

func newOutboxDatabase(t *testing.T, server *dbtest.Server) *outboxDatabase {
	t.Helper()
	o := &outboxDatabase{Server: server}
	o.dsn, o.db = server.NewDatabase(t)
	schema := clitest.Local(t, "source", server.Kind, "--print-schema")
	schema.Want(t, 0)
	o.exec(t, schema.Out)
	return o
}

func (o *outboxDatabase) exec(t *testing.T, statements string) {
	t.Helper()
	if _, err := o.db.Exec(statements); err != nil {
		t.Fatal(err)
	}
}

// number returns the result of a query, or -1 if it fails, as it may on a connection from before a restart.
func (o *outboxDatabase) number(query string) int {
	n := -1
	_ = o.db.QueryRow(query).Scan(&n)
	return n
}

// startReader runs `edgerelay source` as a process.
func (o *outboxDatabase) startReader(t *testing.T, servers ...string) *child.Process {
	t.Helper()
	cmd := exec.Command(os.Args[0], "source", o.Kind, "--server", strings.Join(servers, ","))
	var log bytes.Buffer
	cmd.Env, cmd.Stderr = append(os.Environ(), "EDGERELAY_SOURCE_DSN="+o.dsn), &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	reader := &child.Process{Cmd: cmd, Done: make(chan struct{})}
	go func() {
		defer close(reader.Done)
		_ = cmd.Wait() // cmd.ProcessState has the result
	}()
	t.Cleanup(func() {
		reader.Kill()
		if strings.Contains(log.String(), dbtest.Password) {
			t.Error("a reader logged the password")
		}
		if t.Failed() {
			t.Logf("a reader ended with %v and the log\n%s", cmd.ProcessState, &log)
		}
	})
	return reader
}
