package source

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"log/slog"
	"maps"

	driver "github.com/go-sql-driver/mysql"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

type mysqlCmd struct {
	outboxFlags
	tlsFlags
}

// Run reads the outbox.
func (c *mysqlCmd) Run(ctx context.Context, t *cli.Terminal) error {
	return c.runOutbox(ctx, t, mysql, c.open)
}

//go:embed mysql.sql
var mysqlSchema string

var mysql = &dialect{
	command:     "mysql",
	example:     "mysql://user:password@localhost:3306/shop",
	schema:      mysqlSchema,
	now:         "timestampdiff(MICROSECOND, '1970-01-01', utc_timestamp(6))",
	createdAt:   "coalesce(timestampdiff(MICROSECOND, '1970-01-01', created_at), 0)", // NULL for 0000-00-00
	data:        "data",
	channels:    "channels",
	storedBytes: "%s",
	// read_only is a number or a word, depending on the version. Aurora's replicas have only innodb_read_only.
	isReadOnly: "SELECT concat(@@global.read_only) NOT IN ('0', 'OFF') OR @@global.innodb_read_only LIMIT 1",
	// A scan would wait for the uncommitted rows of the store.
	deleteFrom:   "DELETE %s FROM %[1]s FORCE INDEX (PRIMARY)",
	insertReader: "INSERT IGNORE INTO " + readerTable + " VALUES (1, ?, %s)",
	cause: func(err error) cause {
		if e, ok := errors.AsType[*driver.MySQLError](err); ok {
			return mysqlCauses[e.Number]
		}
		if errors.Is(err, driver.ErrNoTLS) {
			return unverified
		}
		return unreachable
	},
}

var mysqlCauses = map[uint16]cause{
	1290: readOnly, 1792: readOnly, 1836: readOnly,
	1044: wrongAddress, 1045: wrongAddress, 1046: wrongAddress, 1049: wrongAddress, 1698: wrongAddress,
	1064: wrongAddress, 1193: wrongAddress, 1229: wrongAddress, 1231: wrongAddress, 1232: wrongAddress, // variables
	1054: missingTable, 1146: missingTable,
	1142: missingRight, 1143: missingRight,
	1205: locked, 1213: locked,
	1969: tooSlow, 3024: tooSlow,
	1040: tooManyConnections, 1203: tooManyConnections, 1226: tooManyConnections,
	1665: statementLog,
	1053: unreachable, 1927: unreachable, 3159: unreachable, // the server stops, or requires TLS
}

// mysqlVariables are set for each connection, whatever the defaults of the server are. The driver joins them to one
// SET statement. Only MariaDB runs the comments that start with M!, and only MySQL runs those with a version.
var mysqlVariables = map[string]string{
	"wait_timeout":             fmt.Sprint(sourceTimeout.Seconds()), // frees the rows of a reader that hangs
	"net_write_timeout":        fmt.Sprint(sourceTimeout.Seconds()),
	"innodb_lock_wait_timeout": fmt.Sprint(lockTimeout.Seconds()),
	"lock_wait_timeout": fmt.Sprintf("%v /*M! , max_statement_time = %v */ /*!50708 , max_execution_time = %d */",
		lockTimeout.Seconds(), statementTimeout.Seconds(), statementTimeout.Milliseconds()),

	"completion_type":  "NO_CHAIN",
	"sql_safe_updates": "0",
	// MariaDB would turn a long list of positions into a join, which may scan the table.
	"sql_big_selects": "1 /*M! , in_predicate_conversion_threshold = 0 */",
	// Whatever a lenient session has inserted must fit into the table of refused rows.
	"sql_mode": "'ALLOW_INVALID_DATES' /*M! , check_constraint_checks = 0 */",
}

func (c *mysqlCmd) open(dsn string, log *slog.Logger) (*database, error) {
	configs, err := parseMySQL(dsn, c.tlsFlags, log)
	if err != nil {
		return nil, err
	}

	d := &database{dialect: mysql}
	for _, config := range configs {
		maps.Copy(config.Params, mysqlVariables)
		config.ReadTimeout = sourceTimeout // the driver's COMMIT and ROLLBACK ignore the context
		config.InterpolateParams = true
		config.Logger = &driver.NopLogger{}
		if err := config.Apply(driver.Charset("utf8mb4", "")); err != nil {
			return nil, err
		}

		connector, err := driver.NewConnector(config)
		if err != nil {
			return nil, err
		}
		d.addHost(config.Addr, connector)
	}
	return d, nil
}
