package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// postgresConnectTimeout is the default for each IP address of a host. Three are tried within sourceTimeout.
const postgresConnectTimeout = 4 * time.Second

var postgresURL = regexp.MustCompile(`(?is)^(?:pdo[-_])?(?:postg|pg|psql|timescale)[\w+]*://(.*)`)

var postgresSettings = strings.Fields(`host hostaddr port dbname user password passfile service servicefile options
	connect_timeout application_name target_session_attrs search_path schema timezone channel_binding require_auth
	requirepeer gssencmode krbsrvname min_protocol_version max_protocol_version sslrootcert sslcert sslkey sslpassword
	sslcertmode sslsni sslnegotiation sslcrl sslcrldir ssl_min_protocol_version ssl_max_protocol_version`)

// parsePostgres returns a configuration for each host of an address. It applies libpq's variables and files too.
func parsePostgres(dsn string, log *slog.Logger) ([]*pgx.ConnConfig, error) {
	parts, ok := splitPostgres(dsn)
	if !ok {
		return nil, badDSN(postgres.example)
	}
	a, err := newAddress(postgres, parts, postgresSettings, log)
	if err != nil {
		return nil, err
	}

	settings := libpqSettings(a)
	all, err := pgxConfig(settings)
	if err != nil {
		return nil, err
	}

	hosts := append([]*pgconn.FallbackConfig{{Host: all.Host, Port: all.Port}}, all.Fallbacks...)
	hosts = slices.CompactFunc(hosts, func(a, b *pgconn.FallbackConfig) bool { // pgx lists them with and without TLS
		return a.Host == b.Host && a.Port == b.Port
	})
	ips := make([]string, len(hosts))
	if list := takeSetting(all, "hostaddr"); list != "" {
		ips = strings.Split(list, ",")
	}
	if len(hosts) == 1 {
		hosts = slices.Repeat(hosts, len(ips))
	}
	if len(ips) != len(hosts) {
		return nil, badParameter("hostaddr", "must have one IP address for each host")
	}

	configs := make([]*pgx.ConnConfig, len(hosts))
	for i, host := range hosts {
		settings["host"] = host.Host
		settings["port"] = fmt.Sprint(host.Port)

		ofHost := maps.Clone(settings)
		if !isLocal(cmp.Or(ips[i], host.Host)) && !choosesPostgresTLS(a, all) {
			ofHost["sslmode"] = tlsVerifyFull.String()
		}
		configs[i], err = postgresHostConfig(ofHost, ips[i])
		if err != nil {
			return nil, err
		}
	}
	return configs, nil
}

// choosesPostgresTLS reports whether an address, a variable or a service file says how a server is verified.
func choosesPostgresTLS(a *address, parsed *pgx.ConnConfig) bool {
	modeIsFromAddress := a.settings["sslmode"] != ""
	switch {
	case a.choosesTLS:
		return true
	case modeIsFromAddress:
		return false
	case os.Getenv("PGSSLMODE") != "":
		return true
	case a.settings["service"] == "" && os.Getenv("PGSERVICE") == "":
		return false
	}

	// pgx doesn't tell whether the service has an sslmode. Its default, prefer, tries a host with and without TLS.
	return !slices.ContainsFunc(parsed.Fallbacks, func(f *pgconn.FallbackConfig) bool {
		return (f.TLSConfig == nil) != (parsed.TLSConfig == nil)
	})
}

func splitPostgres(dsn string) (parts []parameter, ok bool) {
	if pdoAddress.MatchString(dsn) {
		return splitPDO(dsn)
	}
	match := postgresURL.FindStringSubmatch(dsn)
	if match == nil {
		return splitKeywords(dsn)
	}

	parts, ok = splitURL(match[1], url.PathUnescape)
	for i, p := range parts {
		switch {
		case p == parameter{"ssl", "true"}: // some drivers verify with it, and others don't
			parts[i].name = "requiressl"
		case p == parameter{"sslaccept", "accept_invalid_certs"}: // unlike with MySQL, Prisma leaves TLS to sslmode
			parts[i] = parameter{"sslverify", "false"}
		case p.name == "options" && strings.HasPrefix(p.value, "-c+"): // Python and Java write a space as +
			parts[i].value = strings.ReplaceAll(p.value, "+", " ")
		}
	}
	return parts, ok
}

// libpqSettings returns an address in the terms of libpq.
func libpqSettings(a *address) map[string]string {
	settings := a.settings
	for _, p := range a.forServer {
		settings[p.name] = p.value
	}

	if a.tls != tlsUnspecified {
		settings["sslmode"] = a.tls.String()
	} else if os.Getenv("PGREQUIRESSL") == "1" && os.Getenv("PGSSLMODE") == "" && settings["service"] == "" {
		settings["sslmode"] = tlsRequire.String()
	}

	if schema := settings["schema"]; schema != "" && settings["search_path"] == "" {
		settings["search_path"] = pgx.Identifier{schema}.Sanitize()
	}
	delete(settings, "schema")

	namesHost := cmp.Or(settings["host"], settings["service"], os.Getenv("PGHOST"), os.Getenv("PGSERVICE")) != ""
	if !namesHost && settings["hostaddr"] != "" {
		settings["host"] = settings["hostaddr"]
	}

	// Without a key, sslcert is not a client's certificate. Prisma names the CA with it.
	home, _ := os.UserHomeDir()
	_, err := os.Stat(home + "/.postgresql/postgresql.key")
	mayHaveKey := err == nil || cmp.Or(settings["sslkey"], settings["service"], os.Getenv("PGSSLKEY")) != ""
	if !mayHaveKey && settings["sslcertmode"] == "" && a.useCertificateAsCA() {
		settings["sslmode"] = a.tls.String()
	}
	return settings
}

// pgxConfig parses settings. Its errors have no passwords.
func pgxConfig(settings map[string]string) (*pgx.ConnConfig, error) {
	var text strings.Builder
	escape := strings.NewReplacer(`\`, `\\`, `'`, `\'`)
	for name, value := range settings {
		fmt.Fprintf(&text, "%s='%s' ", name, escape.Replace(value))
	}

	config, err := pgx.ParseConfig(text.String())
	if file, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, userinput.Mistake("a file in the source's address: " + file.Error())
	}
	if e, ok := errors.AsType[*pgconn.ParseConfigError](err); ok {
		e.ConnString = ""
		problem := strings.TrimPrefix(e.Error(), "cannot parse ``: ")
		return nil, userinput.Mistake("correct the source's address: " + problem)
	}
	return config, err
}

// takeSetting returns a parameter of libpq that pgx doesn't know, and keeps pgx from sending it to the server.
func takeSetting(config *pgx.ConnConfig, name string) string {
	value := config.RuntimeParams[name]
	delete(config.RuntimeParams, name)
	return cmp.Or(value, os.Getenv("PG"+strings.ToUpper(plainSpelling(name))))
}

// postgresHostConfig returns the configuration for settings with one host. ip is its hostaddr, or "".
func postgresHostConfig(settings map[string]string, ip string) (*pgx.ConnConfig, error) {
	if ip != "" && net.ParseIP(ip) == nil {
		return nil, badParameter("hostaddr", "must be an IP address. Put a name into host")
	}
	if ip != "" && strings.HasPrefix(settings["host"], "/") {
		settings["host"] = ip
	}
	config, err := pgxConfig(settings)
	if err != nil {
		return nil, err
	}

	delete(config.RuntimeParams, "hostaddr")
	if ip != "" {
		config.LookupFunc = func(context.Context, string) ([]string, error) { return []string{ip}, nil }
	}
	for name := range config.RuntimeParams { // those of a service file
		if slices.Contains(needlessParameters, plainSpelling(name)) && !slices.Contains(postgresSettings, name) {
			delete(config.RuntimeParams, name)
		}
	}

	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, postgresConnectTimeout)
	config.DefaultQueryExecMode = pgx.QueryExecModeExec // named statements don't survive a pooler
	config.RuntimeParams["client_encoding"] = "UTF8"
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], "edgerelay")
	return config, securePostgres(config)
}
