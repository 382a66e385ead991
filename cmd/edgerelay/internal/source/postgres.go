package source

import (
	"cmp"
	"context"
	"database/sql"
	_ "embed"
	"errors"
	"io/fs"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/userinput"
)

type postgresCmd struct{ outboxFlags }

// Help shows an example.
func (postgresCmd) Help() string {
	return `Example:

    export EDGERELAY_SOURCE_DSN=` + postgres.example + `
    edgerelay source postgres --print-schema | psql "$EDGERELAY_SOURCE_DSN"
    edgerelay source postgres`
}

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
		"SET LOCAL enable_seqscan = off; SET LOCAL jit = off; " + // the statistics of a queue are mostly wrong
		// Such a database checks no text when it is stored. A row that is not UTF-8 would make every read fail.
		"SELECT set_config('client_encoding', 'SQL_ASCII', true) WHERE getdatabaseencoding() = 'SQL_ASCII'; " +
		"SET LOCAL work_mem = '128MB'", // NOT IN takes quadratic time if its values don't fit
	now:                "(extract(epoch FROM clock_timestamp()) * 1000000)::bigint",
	createdAt:          "(extract(epoch FROM created_at) * 1000000)::bigint",
	data:               "data::text",
	channels:           "to_json(channels)::text",
	deleteFrom:         "DELETE FROM %s",
	insertReader:       "INSERT INTO " + readerTable + " VALUES (1, ?, %s) ON CONFLICT DO NOTHING",
	numberedParameters: true,
	cause: func(err error) cause {
		if e, ok := errors.AsType[*pgconn.PgError](err); ok {
			if e.Code == "08P01" && strings.Contains(e.Message, "authentication failed") { // PgBouncer has one code for all
				return wrongAddress
			}
			return postgresCauses[e.Code]
		}
		return unreachable
	},
}

var postgresCauses = map[string]cause{
	"25006": readOnly,
	"28000": wrongAddress, "28P01": wrongAddress, "3D000": wrongAddress, "42704": wrongAddress,
	"42P01": missingTable, "42703": missingTable,
	"42501": missingRight,
}

// openPostgres takes a URL or the form host=… user=…, with the parameters and environment variables of libpq.
func openPostgres(dsn string) (*sql.DB, error) {
	config, err := pgx.ParseConfig(dsn)
	if file, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, userinput.Mistake("a file in the source's address: " + file.Error())
	}
	// The parser takes a part of a password for a host or a parameter, and other forms of addresses for one parameter.
	if err != nil || strings.HasPrefix(dsn, "postgres") && strings.Count(dsn, "@") > 1 {
		return nil, badDSN(postgres.example)
	}
	for name, value := range config.RuntimeParams {
		if strings.ContainsAny(name, " \n:@") || strings.Contains(value, ";") || strings.Contains(value, "://") {
			return nil, badDSN(postgres.example)
		}
	}
	config.DefaultQueryExecMode = pgx.QueryExecModeExec // named statements don't survive a pooler
	config.RuntimeParams["client_encoding"] = "UTF8"
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], "edgerelay")
	return stdlib.OpenDB(*config), nil
}
