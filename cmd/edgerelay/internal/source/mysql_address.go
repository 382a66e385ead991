package source

import (
	"cmp"
	"crypto/tls"
	"log/slog"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"

	driver "github.com/go-sql-driver/mysql"

	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

var mysqlURL = regexp.MustCompile(`(?is)^(?:pdo[-_])?(?:mysql|mariadb|trilogy)[\w+-]*` +
	`(?::(?:aurora|failover|loadbalance|replication|sequential))?://(.*)`)

var (
	mysqlSettings = strings.Fields("host port dbname user password sslrootcert sslcert sslkey tls-version")
	// mysqlDriverSettings are passed on to the driver.
	mysqlDriverSettings = strings.Fields(`allowCleartextPasswords allowFallbackToPlaintext allowNativePasswords
		allowOldPasswords compress connectionAttributes maxAllowedPacket`)
)

// parseMySQL returns a configuration for each host of an address.
func parseMySQL(dsn string, flags tlsFlags, log *slog.Logger) (configs []*driver.Config, err error) {
	parts, ok := splitMySQL(dsn)
	if !ok {
		return nil, badDSN(mysql.example)
	}
	a, err := newAddress(mysql, parts, slices.Concat(mysqlSettings, mysqlDriverSettings), log)
	if err != nil {
		return nil, err
	}

	if a.settings["sslkey"] == "" {
		a.useCertificateAsCA() // as Prisma does
	}
	common, err := mysqlDriverConfig(a)
	if err != nil {
		return nil, err
	}

	hosts := strings.Split(strings.Trim(a.settings["host"], "()"), ",") // Prisma has a socket in parentheses
	ports := strings.Split(a.settings["port"], ",")
	for i, host := range hosts {
		config := common.Clone()
		if strings.Contains(host, "/") {
			config.Net = "unix"
			config.Addr = host
		} else {
			port := ports[min(i, len(ports)-1)]
			config.Addr = net.JoinHostPort(cmp.Or(host, "127.0.0.1"), cmp.Or(port, "3306"))
		}

		ofHost := *a
		isRemote := host != "" && !isLocal(host)
		if isRemote && !a.choosesTLS && !config.AllowFallbackToPlaintext {
			ofHost.tls = tlsVerifyFull
		}
		if err := secureMySQL(config, &ofHost, flags); err != nil {
			return nil, err
		}
		configs = append(configs, config)
	}
	return configs, nil
}

func splitMySQL(dsn string) (parts []parameter, ok bool) {
	if match := mysqlURL.FindStringSubmatch(dsn); match != nil {
		return splitURL(match[1], url.QueryUnescape)
	}
	if pdoAddress.MatchString(dsn) {
		return splitPDO(dsn)
	}

	// This is the driver's form user:password@tcp(host:3306)/shop. The driver panics on some parameters.
	afterSlash := strings.LastIndex(dsn, "/") + 1
	database, query, _ := strings.Cut(dsn[afterSlash:], "?")
	c, err := driver.ParseDSN(dsn[:afterSlash] + database)
	if err != nil || c.Net != "tcp" && c.Net != "unix" || strings.Contains(dsn, "://") ||
		strings.Contains(c.DBName, "@") {
		return nil, false
	}

	parts = []parameter{{"user", c.User}, {"password", c.Passwd}, {"dbname", c.DBName}}
	switch {
	case c.Net == "tcp":
		host, port := splitHosts(c.Addr)
		parts = append(parts, parameter{"host", host}, parameter{"port", port})
	case strings.Contains(c.Addr, "/"):
		parts = append(parts, parameter{"host", c.Addr})
	default:
		parts = append(parts, parameter{"host", "./" + c.Addr})
	}

	fromQuery, ok := splitPairs(query, "&", url.QueryUnescape)
	return append(parts, fromQuery...), ok
}

// mysqlDriverConfig returns everything of an address except its hosts and TLS.
func mysqlDriverConfig(a *address) (*driver.Config, error) {
	query := url.Values{}
	for _, name := range mysqlDriverSettings {
		if value := a.settings[name]; value != "" {
			query.Set(name, value)
		}
		if _, err := driver.ParseDSN("/?" + query.Encode()); err != nil {
			return nil, badParameter(name, "has an invalid value. Correct or remove it")
		}
	}
	config, err := driver.ParseDSN("/?" + query.Encode())
	if err != nil {
		return nil, err
	}

	config.User = a.settings["user"]
	config.Passwd = a.settings["password"]
	config.DBName = a.settings["dbname"]
	config.Params = map[string]string{}
	for _, p := range a.forServer {
		config.Params[p.name] = p.value
	}
	return config, nil
}

// secureMySQL applies the TLS settings of an address. The files of the flags take precedence over its own.
func secureMySQL(config *driver.Config, a *address, files tlsFlags) error {
	if a.tls != tlsDisable {
		files.TLSCA = cmp.Or(files.TLSCA, a.settings["sslrootcert"])
		files.TLSCert = cmp.Or(files.TLSCert, a.settings["sslcert"])
		files.TLSKey = cmp.Or(files.TLSKey, a.settings["sslkey"])
	}
	if (files.TLSCert == "") != (files.TLSKey == "") {
		return userinput.Mistake("the source's address must have both sslcert and sslkey, or neither")
	}
	if a.tls == tlsVerifyCA && files.TLSCA == "" {
		return userinput.Mistake("ssl-mode=VERIFY_CA, verifyServerCertificate and ssl_verify_cert need --tls-ca. " +
			"For a public CA, add ssl-mode=VERIFY_IDENTITY to the source's address")
	}

	secure, err := files.config()
	switch {
	case err != nil:
		return err
	case secure != nil:
		secure.InsecureSkipVerify = a.tls == tlsRequire || a.tls == tlsVerifyCA
		config.AllowFallbackToPlaintext = false
	case a.tls == tlsDisable:
		return nil
	default:
		secure = &tls.Config{InsecureSkipVerify: a.tls != tlsVerifyFull}
		config.AllowFallbackToPlaintext = config.AllowFallbackToPlaintext || a.tls < tlsRequire
	}
	config.TLS = secure

	if versions := a.settings["tls-version"]; strings.Contains(versions, "1.3") && !strings.Contains(versions, "1.2") {
		secure.MinVersion = tls.VersionTLS13
	}
	if secure.InsecureSkipVerify && secure.RootCAs != nil {
		certs.AcceptAnyHostName(secure)
	}
	return nil
}
