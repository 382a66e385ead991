package source

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"database/sql"
	_ "embed"
	"errors"
	"fmt"
	"net/url"
	"strings"

	driver "github.com/go-sql-driver/mysql"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/userinput"
)

type mysqlCmd struct {
	outboxFlags
	tlsFlags
}

// Help shows an example.
func (mysqlCmd) Help() string {
	return `Example:

    edgerelay source mysql --print-schema | mysql shop
    export EDGERELAY_SOURCE_DSN=` + mysql.example + `
    edgerelay source mysql`
}

// Run reads the outbox.
func (c *mysqlCmd) Run(ctx context.Context, t *cli.Terminal) error {
	return c.runOutbox(ctx, t, mysql, c.open)
}

//go:embed mysql.sql
var mysqlSchema string

var mysql = &dialect{
	command:   "mysql",
	example:   "mysql://user:password@localhost:3306/shop",
	schema:    mysqlSchema,
	now:       "timestampdiff(MICROSECOND, '1970-01-01', utc_timestamp(6))",
	createdAt: "coalesce(timestampdiff(MICROSECOND, '1970-01-01', created_at), 0)", // NULL for 0000-00-00
	data:      "data",
	channels:  "channels",
	// A scan would wait for the uncommitted rows of the store. MariaDB turns a long list into a join, which may scan.
	deleteFrom: "/*M! SET STATEMENT in_predicate_conversion_threshold = 0 FOR */ " +
		"DELETE %s FROM %[1]s FORCE INDEX (PRIMARY)",
	insertReader: "INSERT IGNORE INTO " + readerTable + " VALUES (1, ?, %s)",
	cause: func(err error) cause {
		if e, ok := errors.AsType[*driver.MySQLError](err); ok {
			return mysqlCauses[e.Number]
		}
		return unreachable
	},
}

var mysqlCauses = map[uint16]cause{
	1290: readOnly, 1792: readOnly, 1836: readOnly,
	1044: wrongAddress, 1045: wrongAddress, 1046: wrongAddress, 1049: wrongAddress, 1698: wrongAddress,
	1064: wrongAddress, 1193: wrongAddress, // the driver sets unknown parameters as variables
	1054: missingTable, 1146: missingTable,
	1142: missingRight, 1143: missingRight,
}

func (c *mysqlCmd) open(dsn string) (*sql.DB, error) {
	config, ok := parseMySQL(dsn)
	if !ok {
		return nil, badDSN(mysql.example)
	}
	if err := c.setTLS(config); err != nil {
		return nil, err
	}
	if config.Params == nil {
		config.Params = map[string]string{}
	}
	config.Params["wait_timeout"] = fmt.Sprint(sourceTimeout.Seconds()) // frees the rows of a reader that hangs
	// The driver's COMMIT and ROLLBACK ignore the context.
	config.ReadTimeout = cmp.Or(config.ReadTimeout, sourceTimeout)
	config.InterpolateParams, config.Logger = true, &driver.NopLogger{}
	if err := config.Apply(driver.Charset("utf8mb4", "")); err != nil {
		return nil, err
	}
	connector, err := driver.NewConnector(config)
	if err != nil {
		return nil, badDSN(mysql.example)
	}
	return sql.OpenDB(connector), nil
}

// sslModes has the driver's parameter tls for each ssl-mode of MySQL's own client.
var sslModes = map[string]string{
	"DISABLED": "false", "PREFERRED": "preferred", "REQUIRED": "skip-verify", "VERIFY_CA": "skip-verify", "VERIFY_IDENTITY": "true",
}

// setTLS applies the parameter ssl-mode and the flags.
func (c *mysqlCmd) setTLS(config *driver.Config) error {
	mode := strings.ToUpper(config.Params["ssl-mode"])
	if mode != "" && sslModes[mode] == "" || mode == "VERIFY_CA" && c.TLSCA == "" {
		return userinput.Mistake("ssl-mode must be DISABLED, PREFERRED, REQUIRED, VERIFY_IDENTITY, or VERIFY_CA with --tls-ca")
	}
	delete(config.Params, "ssl-mode")
	config.TLSConfig = cmp.Or(sslModes[mode], config.TLSConfig, "preferred")
	own, err := c.config()
	if config.TLS = own; own == nil || err != nil {
		return err
	}
	config.AllowFallbackToPlaintext = false
	own.InsecureSkipVerify = config.TLSConfig == "skip-verify"
	if own.InsecureSkipVerify && own.RootCAs != nil { // everything is verified except the name
		own.VerifyConnection = func(s tls.ConnectionState) error {
			options := x509.VerifyOptions{Roots: own.RootCAs, Intermediates: x509.NewCertPool()}
			for _, c := range s.PeerCertificates[1:] {
				options.Intermediates.AddCert(c)
			}
			_, err := s.PeerCertificates[0].Verify(options)
			return err
		}
	}
	return nil
}

// parseMySQL takes a URL or the driver's form user:password@tcp(host:3306)/shop, both with the driver's parameters.
func parseMySQL(dsn string) (config *driver.Config, ok bool) {
	u, err := url.Parse(dsn)
	isURL := err == nil && (u.Scheme == "mysql" || u.Scheme == "mariadb") && u.Opaque == ""
	if isURL {
		dsn = "tcp(" + u.Host + ")/?" + u.Query().Encode()
	} else if strings.Contains(dsn, "://") {
		return nil, false
	}
	config, err = driver.ParseDSN(dsn)
	if err != nil || config.Net != "tcp" && config.Net != "unix" || strings.Contains(config.DBName, "@") {
		return nil, false
	}
	for name := range config.Params {
		if strings.EqualFold(name, "password") { // the driver would run SET password = …
			return nil, false
		}
	}
	if isURL {
		config.User, config.DBName = u.User.Username(), strings.TrimPrefix(u.Path, "/")
		config.Passwd, _ = u.User.Password()
	}
	return config, true
}
