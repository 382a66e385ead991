package source

import (
	"cmp"
	"log/slog"
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// address has the parameters of a database's address by their meaning, whichever driver or framework wrote them.
type address struct {
	settings map[string]string // those that the reader or its driver knows, by their usual names
	tls      tlsMode           // the strictest that a parameter asks for
	// choosesTLS is set if a parameter says whether the server is verified. If not, a remote one is.
	choosesTLS bool
	forServer  []parameter // the server takes them as its variables, or refuses them by name
}

// tlsMode is how well a connection is protected. Stricter modes are greater.
type tlsMode int

const (
	tlsUnspecified tlsMode = iota
	tlsDisable
	tlsAllow
	tlsPrefer
	tlsRequire
	tlsVerifyCA
	tlsVerifyFull
)

// String returns the mode as libpq's sslmode.
func (m tlsMode) String() string {
	return [...]string{"", "disable", "allow", "prefer", "require", "verify-ca", "verify-full"}[m]
}

// plainSpelling returns the same text for sslMode, ssl-mode and SSL_MODE. The tables below are in this spelling.
func plainSpelling(text string) string { return withoutSeparators.Replace(strings.ToLower(text)) }

var withoutSeparators = strings.NewReplacer("_", "", "-", "", " ", "")

var tlsModeNames = map[string]tlsMode{
	"disable": tlsDisable, "disabled": tlsDisable, "false": tlsDisable,
	"allow":  tlsAllow,
	"prefer": tlsPrefer, "preferred": tlsPrefer,
	"require": tlsRequire, "required": tlsRequire,
	"noverify": tlsRequire, "skipverify": tlsRequire, "trust": tlsRequire,
	"verifyca":   tlsVerifyCA,
	"verifyfull": tlsVerifyFull, "verifyidentity": tlsVerifyFull, "true": tlsVerifyFull,

	`{"rejectunauthorized":false}`: tlsRequire,
	`{"rejectunauthorized":true}`:  tlsVerifyFull,
}

// tlsParameters has the mode for each value of the parameters that choose one.
var tlsParameters = map[string]map[string]tlsMode{
	"sslmode":                 tlsModeNames,
	"ssl":                     tlsModeNames,
	"tls":                     tlsModeNames,
	"sslaccept":               {"strict": tlsVerifyFull, "acceptinvalidcerts": tlsRequire},
	"usessl":                  {"true": tlsRequire, "false": tlsDisable},
	"requiressl":              {"true": tlsRequire, "false": tlsUnspecified},
	"ssldisabled":             {"true": tlsDisable, "false": tlsUnspecified},
	"verifyservercertificate": {"true": tlsVerifyCA, "false": tlsUnspecified},
	"trustservercertificate":  {"true": tlsUnspecified, "false": tlsVerifyFull},
	"sslverify":               {"true": tlsVerifyFull, "false": tlsUnspecified},
	"sslverifycert":           {"true": tlsVerifyCA, "false": tlsUnspecified},
	"sslverifyservercert":     {"true": tlsVerifyFull, "false": tlsUnspecified},
	"sslverifyidentity":       {"true": tlsVerifyFull, "false": tlsUnspecified},
	"sslcheckhostname":        {"true": tlsVerifyFull, "false": tlsRequire},
	"sslfactory": {
		"org.postgresql.ssl.nonvalidatingfactory":  tlsUnspecified,
		"org.postgresql.ssl.libpqfactory":          tlsUnspecified,
		"org.postgresql.ssl.defaultjavasslfactory": tlsVerifyFull,
	},
}

// silentOnVerification has the TLS parameters that don't say whether the server is verified.
var silentOnVerification = []parameter{
	{"usessl", "true"}, {"requiressl", "true"}, {"requiressl", "false"}, {"ssldisabled", "false"},
	{"sslfactory", "org.postgresql.ssl.libpqfactory"},
}

// isLocal reports whether a host is a socket or a loopback address, so that nobody else is on the way to it.
func isLocal(host string) bool {
	return strings.Contains(host, "/") || strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

var booleanNames = map[string]string{
	"1": "true", "yes": "true", "on": "true", "0": "false", "no": "false", "off": "false",
}

var parameterAliases = map[string]string{
	"username": "user", "passwd": "password", "database": "dbname", "db": "dbname",
	"socket": "host", "unixsocket": "host", "socketpath": "host", "localsocket": "host",
	"currentschema": "searchpath", "schemasearchpath": "searchpath", "variables[searchpath]": "searchpath",
	"sslca": "sslrootcert", "serversslcert": "sslrootcert",
	"tlsversions": "tlsversion", "enabledtlsprotocols": "tlsversion", "enabledsslprotocolsuites": "tlsversion",
}

// needlessParameters are about an application's pool, timeouts and types. The reader has its own.
var needlessParameters = strings.Fields(
	// libpq
	`keepalives keepalivesidle keepalivesinterval keepalivescount tcpusertimeout connecttimeout clientencoding
	fallbackapplicationname loadbalancehosts replication sslcompression sslkeylogfile gsslib gssdelegation
	sslrenegotiationlimit ` +
		// Prisma, node-pg and hosted databases
		`connectionlimit pooltimeout sockettimeout pgbouncer statementcachesize maxconnectionlifetime schema
		maxidleconnectionlifetime prefersocket querytimeout statementtimeout locktimeout idletimeout max min
		idleintransactionsessiontimeout uselibpqcompat keepalive binary prepare poolmode supa workaround
		debug trace flags insecureauth ` +
		// Rails
		`adapter pool maxconnections minconnections maxage timeout checkouttimeout reapingfrequency encoding reconnect
		strict readtimeout writetimeout preparedstatements statementlimit advisorylocks minmessages template
		minthreads maxthreads querycache migrationspaths schemacachepath schemadump databasetasks replica ` +
		// Django and SQLAlchemy
		`connmaxage connhealthchecks atomicrequests autocommit disableserversidecursors serversidebinding isolationlevel
		initcommand sqlmode useunicode binaryprefix localinfile usepure authplugin asyncfallback preparethreshold
		preparedstatementcachesize commandtimeout poolsize poolrecycle poolpreping maxoverflow programname
		clientflag allowlocalinfile buffered raw connectiontimeout consumeresults getwarnings raiseonwarnings
		poolresetsession ` +
		// Laravel and Doctrine
		`charset collation prefix prefixindexes engine timezone sticky driver serverversion persistent defaultdbname ` +
		// JDBC and Go
		`allowpublickeyretrieval stringtype loglevel loc binaryparameters poolmaxconns poolminconns poolmaxconnlifetime
		poolmaxconnidletime poolhealthcheckperiod autosave logger paranoid pedantic`)

var (
	parameterName = regexp.MustCompile(`^@{0,2}[\w.\[\]-]+$`)
	variableName  = regexp.MustCompile(`^@{0,2}[\w.]+$`)
	// driverOption matches the hundreds of options of JDBC and Node.js, and the session variables of Rails.
	driverOption = regexp.MustCompile(`^[a-z][a-z0-9]*[A-Z][A-Za-z0-9]*$|^variables\[`)
	// securityOption matches the names of options that are never ignored.
	securityOption = regexp.MustCompile(`(?i)ssl|tls|cert|trust|secur|crypt|gss|auth|pub(lic)?key|factory|proxy`)
	// notForServer matches names that no variable has, and whose values the server's error must not quote.
	notForServer = regexp.MustCompile(`(?i)^ssl|^tls|^scram_.*key|(pass|password\d?|pwd|secret|token)$`)

	// Other text in these places is a part of a password, or an address in another form.
	validHosts = regexp.MustCompile(`^/|^[^@=;\s]*$`)
	validPorts = regexp.MustCompile(`^[\d,]*$`)
	misplaced  = regexp.MustCompile(`(?i)://|[;&?\s](password|pwd)=`)
)

// newAddress sorts the parts of an address. known has the names of the settings. It logs the names that it ignores.
func newAddress(d *dialect, parts []parameter, known []string, log *slog.Logger) (*address, error) {
	a := &address{settings: map[string]string{}}
	var ignored []string
	for _, p := range parts {
		name := plainSpelling(p.name)
		name = cmp.Or(parameterAliases[name], name)
		setting := slices.IndexFunc(known, func(k string) bool { return plainSpelling(k) == name })

		switch {
		case !parameterName.MatchString(p.name), misplaced.MatchString(p.value) && !strings.HasSuffix(name, "password"):
			return nil, badDSN(d.example)
		case p.value == "" && strings.Contains(plainSpelling(p.name), "socket"): // Laravel's default keeps the host
		case setting >= 0:
			a.settings[known[setting]] = p.value
		case tlsParameters[name] != nil:
			value := plainSpelling(p.value)
			value = cmp.Or(booleanNames[value], value)
			mode, ok := tlsParameters[name][value]
			if !ok && value != "" {
				return nil, badParameter(p.name, "has an unknown value. Replace it with sslmode=disable, prefer, "+
					"require, verify-ca or verify-full")
			}
			a.tls = max(a.tls, mode)
			if ok && !slices.Contains(silentOnVerification, parameter{name, value}) {
				a.choosesTLS = true
			}
		case slices.Contains(needlessParameters, name):
			ignored = append(ignored, p.name)
		case notForServer.MatchString(p.name), driverOption.MatchString(p.name) && securityOption.MatchString(p.name):
			return nil, badParameter(p.name, "is not supported. Remove it. For TLS, use sslmode, "+
				"and PEM files in sslrootcert, sslcert and sslkey")
		case driverOption.MatchString(p.name):
			ignored = append(ignored, p.name)
		case !variableName.MatchString(p.name), strings.Contains(p.value, ";"):
			return nil, badParameter(p.name, "is not supported. Remove it")
		default:
			a.forServer = append(a.forServer, p)
		}
	}
	if !validHosts.MatchString(a.settings["host"]) || !validPorts.MatchString(a.settings["port"]) {
		return nil, badDSN(d.example)
	}

	if ignored != nil {
		log.Info("ignoring parameters of the address", "names", strings.Join(ignored, ","))
	}
	// Some drivers verify with the same parameters.
	if a.choosesTLS && a.tls == tlsRequire && a.settings["sslrootcert"] == "" {
		log.Info("without a CA, the address's TLS mode doesn't verify the server; sslmode=verify-full does")
	}
	return a, nil
}

func badParameter(name, problem string) error {
	return userinput.Mistake("the parameter " + name + " in the source's address " + problem)
}

// useCertificateAsCA takes sslcert for the CA unless the address has one, and reports whether it did.
func (a *address) useCertificateAsCA() bool {
	if a.settings["sslcert"] == "" || a.settings["sslrootcert"] != "" || a.tls == tlsDisable {
		return false
	}

	a.settings["sslrootcert"] = a.settings["sslcert"]
	delete(a.settings, "sslcert")
	if a.tls < tlsRequire {
		a.tls = tlsVerifyFull
	}
	return true
}
