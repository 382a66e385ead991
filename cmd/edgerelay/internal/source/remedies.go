package source

import (
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// cause is why a database fails, as far as the remedy is concerned.
type cause int

const (
	otherRefusal cause = iota // the server answers with an error that has no cause of its own
	unreachable
	unverified // the server has no TLS, or its certificate is not trusted
	readOnly
	wrongAddress // the server refuses the user, the password, the database or a parameter
	missingTable
	missingOrHiddenTable
	missingRight
	rowSecurity
	locked
	tooSlow
	tooManyConnections
	statementLog
	unconvertible // a text has no form in UTF-8
)

var (
	errReadOnly = errors.New("the server is read-only")
	errRowsStay = errors.New("DELETE leaves the published rows in " + outboxTable)
)

// explain adds the remedy to an error of the driver.
func (d *dialect) explain(err error) error {
	if errors.Is(err, errRowsStay) {
		return fmt.Errorf("%w. Remove the trigger or rule that keeps them", err)
	}

	cause := d.cause(err)
	if errors.Is(err, errReadOnly) {
		cause = readOnly
	}

	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		cause = unverified
	}

	// pgx has a line for each try to connect, such as with and without TLS.
	if lines := strings.Split(err.Error(), "\n\t"); len(lines) > 1 {
		err = errors.New(lines[0] + " " + strings.Join(slices.Compact(lines[1:]), "; "))
	}

	createTables := "Create the tables with the SQL from `edgerelay source " + d.command + " --print-schema`"
	switch cause {
	case unreachable:
		return fmt.Errorf("%w. Check that the database runs, and the host, port and TLS settings in %s",
			err, dsnVariable)
	case unverified:
		return fmt.Errorf("%w. The reader verifies the database's certificate. In %s, name a private CA with "+
			"sslrootcert=FILE. Use a host name that the certificate has, or add sslmode=verify-ca. If you trust the "+
			"network, add sslmode=require to encrypt without verifying, or sslmode=disable for a server without TLS",
			err, dsnVariable)
	case readOnly:
		return fmt.Errorf("%w. The address in %s must lead to the primary, not to a replica", err, dsnVariable)
	case wrongAddress:
		return fatal("%w. Check the user, password, database and parameters in %s, "+
			"and that the user may use this database", err, dsnVariable)
	case missingTable:
		return fatal("%w. %s", err, createTables)
	case missingOrHiddenTable:
		return fatal("%w. %s. If they exist, grant the user USAGE on their schema, and add search_path=SCHEMA to %s",
			err, createTables, dsnVariable)
	case missingRight:
		return fatal("%w. Grant the user SELECT and DELETE on %s; SELECT, INSERT, UPDATE and DELETE on %s; "+
			"and SELECT, INSERT and UPDATE on %s", err, outboxTable, refusedTable, readerTable)
	case rowSecurity:
		return fatal("%w. A policy could hide rows from the reader. Give its user BYPASSRLS, "+
			"or disable row-level security on this table", err)
	case locked:
		return fmt.Errorf("%w. Another session, such as a backup or a migration, locks the outbox's tables or rows. "+
			"Wait for it, or end it", err)
	case tooSlow:
		return fmt.Errorf("%w. Check the database's load, and end transactions that have been open for long", err)
	case tooManyConnections:
		return fmt.Errorf("%w. Raise the limit of the server or the user. A reader needs two connections", err)
	case statementLog:
		return fmt.Errorf("%w. Set the server's binlog_format to ROW or MIXED", err)
	}
	return fmt.Errorf("%w. Correct this in the database, whose log may say more", err)
}
