package source

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

type postgresCmd struct{ outboxFlags }

// Run reads the outbox.
func (c *postgresCmd) Run(ctx context.Context, t *cli.Terminal) error {
	return c.runOutbox(ctx, t, postgres, openPostgres)
}

//go:embed postgres.sql
var postgresSchema string

var postgres = &dialect{
	command: "postgres",
	example: "postgres://user:password@localhost:5432/shop",
	schema:  postgresSchema,
	// The settings are local to the transaction, because a pooler gives the connection to others afterwards.
	begin: "SET LOCAL idle_in_transaction_session_timeout = '10s'; " + // frees the rows of a reader that hangs
		"SET LOCAL synchronous_commit = on; " + // readRows relies on it
		"SET LOCAL row_security = off; " + // a policy gives an error instead of hiding rows
		fmt.Sprintf("SET LOCAL lock_timeout = %d; ", lockTimeout.Milliseconds()) +
		fmt.Sprintf("SET LOCAL statement_timeout = %d; ", statementTimeout.Milliseconds()) +
		// The statistics of a queue are mostly wrong. These plans would read all rows to return the first ones.
		"SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off; SET LOCAL enable_sort = off; " +
		"SET LOCAL jit = off; " +
		// Such a database checks no text when it is stored. Without this, a row that is not UTF-8 fails its statement.
		"SELECT set_config('client_encoding', 'SQL_ASCII', true) WHERE getdatabaseencoding() = 'SQL_ASCII'",
	isReadOnly:         "SELECT current_setting('transaction_read_only') = 'on'",
	now:                "(extract(epoch FROM clock_timestamp()) * 1000000)::bigint",
	createdAt:          "(least(extract(epoch FROM created_at), 9e12) * 1000000)::bigint", // later times overflow
	storedBytes:        "convert_to(%s, getdatabaseencoding())",
	data:               "data::text",
	channels:           "to_json(channels)::text",
	deleteFrom:         "DELETE FROM %s",
	insertReader:       "INSERT INTO " + readerTable + " VALUES (1, ?, %s) ON CONFLICT DO NOTHING",
	numberedParameters: true,
	cause:              postgresCause,
}

func postgresCause(err error) cause {
	e, ok := errors.AsType[*pgconn.PgError](err)
	// pgx has no value for this error. With sslmode=prefer, it also comes with the answer to the try without TLS.
	if !ok && err != nil && strings.Contains(err.Error(), "server refused TLS") {
		return unverified
	}
	if !ok {
		return unreachable
	}

	_, atLogin := errors.AsType[*pgconn.ConnectError](err)
	pgBouncerSays := func(text string) bool { return e.Code == "08P01" && strings.Contains(e.Message, text) }
	switch {
	case pgBouncerSays("authentication failed"), pgBouncerSays("unsupported startup parameter"):
		return wrongAddress
	case pgBouncerSays("no more connections"):
		return tooManyConnections
	case atLogin && (strings.HasPrefix(e.Code, "42") || e.Code == "22023" || e.Code == "55P02"):
		return wrongAddress // the right CONNECT is missing, or a variable can't be set
	case e.Routine == "check_enable_rls":
		return rowSecurity
	case strings.HasPrefix(e.Code, "08"), strings.HasPrefix(e.Code, "57P"):
		return unreachable
	}
	return postgresCauses[e.Code]
}

var postgresCauses = map[string]cause{
	"25006": readOnly,
	"28000": wrongAddress, "28P01": wrongAddress, "3D000": wrongAddress, "42704": wrongAddress,
	"42P01": missingOrHiddenTable, "42703": missingTable,
	"42501": missingRight,
	"55P03": locked, "40P01": locked,
	"57014": tooSlow,
	"53300": tooManyConnections,
	"22P05": unconvertible, "22021": unconvertible,
}

func openPostgres(dsn string, log *slog.Logger) (*database, error) {
	configs, err := parsePostgres(dsn, log)
	if err != nil {
		return nil, err
	}

	d := &database{dialect: postgres, searchPath: configs[0].RuntimeParams["search_path"]}
	for _, config := range configs {
		delete(config.RuntimeParams, "search_path")
		_, name := pgconn.NetworkAddress(config.Host, config.Port)
		d.addHost(name, stdlib.GetConnector(*config))
	}
	return d, nil
}
