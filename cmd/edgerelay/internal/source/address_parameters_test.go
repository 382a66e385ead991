package source

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"math/big"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
)

var noLog = slog.New(slog.DiscardHandler)

// describeAddress returns the login, host, database, protection and server variables for each host of an address.
func describeAddress(t *testing.T, d *dialect, text string) (string, error) {
	t.Setenv(dsnVariable, text)
	dsn, err := new(readerFlags).dsn(d.example)
	if err != nil {
		return "", err
	}

	var hosts []string
	add := func(url string, secure *tls.Config, optional bool, variables map[string]string) {
		switch {
		case secure == nil:
			url += " plain"
		case optional:
		case secure.InsecureSkipVerify:
			url += " encrypted"
		default:
			url += " verified"
		}
		hosts = append(hosts, strings.TrimSuffix(fmt.Sprint(url, " ", variables), " map[]"))
	}

	if d == mysql {
		configs, err := parseMySQL(dsn, tlsFlags{}, noLog)
		for _, c := range configs {
			add(c.User+":"+c.Passwd+"@"+c.Addr+"/"+c.DBName, c.TLS, c.AllowFallbackToPlaintext, c.Params)
		}
		return strings.Join(hosts, ", "), err
	}

	configs, err := parsePostgres(dsn, noLog)
	for _, c := range configs {
		delete(c.RuntimeParams, "application_name")
		delete(c.RuntimeParams, "client_encoding")
		url := fmt.Sprint(c.User, ":", c.Password, "@", c.Host, ":", c.Port, "/", c.Database)
		add(url, c.TLSConfig, len(c.Fallbacks) > 0, c.RuntimeParams)
	}
	return strings.Join(hosts, ", "), err
}

var addressExamples = map[*dialect][]struct{ address, want string }{
	postgres: {
		{`host = h user=u password='a \' b' dbname=d keepalives=1 gssencmode=prefer`, "u:a ' b@h:5432/d verified"},
		{"hostaddr=127.0.0.1,::1 port=1,2 user=u requiressl=1", "u:@127.0.0.1:1/ encrypted, u:@::1:2/ encrypted"},
		{"postgresql://u:a@b+c@[::1]:1,h/d?load_balance_hosts=random", "u:a@b+c@::1:1/d, u:a@b+c@h:5432/d verified"},
		{"postgresql://u@%2Frun%2Fpg/d?sslcrl=unused", "u:@/run/pg:5432/d plain"},
		{"postgres://u@h/d?schema=A&connection_limit=5&sslaccept=strict", `u:@h:5432/d verified map[search_path:"A"]`},
		{"postgres://u@h/d?sslaccept=accept_invalid_certs&work_mem=1MB", "u:@h:5432/d map[work_mem:1MB]"},
		{"postgis://u@h/d?pool=5&encoding=unicode&variables[statement_timeout]=1", "u:@h:5432/d verified"},
		{"postgresql+psycopg://u@/d?host=a:1&host=b:2", "u:@a:1/d verified, u:@b:2/d verified"},
		{"postgresql+asyncpg://u@h/d?ssl=require&options=-c+a=b", "u:@h:5432/d encrypted map[options:-c a=b]"},
		{`"pdo-pgsql://u@h/d?serverVersion=16&charset=utf8"`, "u:@h:5432/d verified"},
		{"pgsql:host=h;dbname=d;user=u;password=a b", "u:a b@h:5432/d verified"},
		{"jdbc:postgresql://h/d?user=u@s&password=p&currentSchema=a", "u@s:p@h:5432/d verified map[search_path:a]"},
		{"postgres://u@h/d?sslmode=no-verify&ApplicationName=a", "u:@h:5432/d encrypted"},
		{"postgres://u@h/d?sslmode=verify-full&ssl=true", "u:@h:5432/d verified"},
		{"postgres://u@h/d?autosave=conservative&query_cache=false&ssl_renegotiation_limit=0", "u:@h:5432/d verified"},
		{"postgres://u@localhost,10.0.0.1/d", "u:@localhost:5432/d, u:@10.0.0.1:5432/d verified"},
		{"host=localhost hostaddr=10.0.0.1 user=u", "u:@localhost:5432/ verified"},
		{"postgres://u@h/d?sslmode=prefer", "u:@h:5432/d"},
		{"postgres://u@h/d?sslmode=", "u:@h:5432/d verified"},
		{"jdbc:postgresql://u@h/d?ssl=true", "u:@h:5432/d verified"},
		{"postgres://u@h/d?ssl=true&sslfactory=org.postgresql.ssl.NonValidatingFactory", "u:@h:5432/d encrypted"},
		{"postgres://u@h/d?ssl=false", "u:@h:5432/d plain"},
	},
	mysql: {
		{"u:a?b/c@tcp(h)/d?parseTime=true&loc=Local&strict=true&tls=true", "u:a?b/c@h:3306/d verified"},
		{"u@unix(/run/my.sock)/d?lc_messages=%27de_DE%27", "u:@/run/my.sock/d map[lc_messages:'de_DE']"},
		{"mysql2://u@h/d?strict=true&timeout=5000&reconnect=true&ssl_mode=required", "u:@h:3306/d encrypted"},
		{"mysql://u@h/d?unix_socket=&prefix=&debug=false&insecureAuth=true", "u:@h:3306/d verified"},
		{"mysql+mysqlconnector://u@h/d?buffered=true&connection_timeout=5&client_flag=2", "u:@h:3306/d verified"},
		{"trilogy://u@h/d?socket=/run/my.sock", "u:@/run/my.sock/d"},
		{"mysql://u@h/d?sslaccept=strict&pool_timeout=2", "u:@h:3306/d verified"},
		{`mysql://u@h/d?ssl={"rejectUnauthorized":true}`, "u:@h:3306/d verified"},
		{"mysql+pymysql://u@h/d?charset=gbk&ssl_verify_cert=True&ssl_verify_identity=1", "u:@h:3306/d verified"},
		{"mysql:host=h;port=1;dbname=d;charset=utf8mb4;user=u", "u:@h:1/d verified"},
		{"jdbc:mysql:replication://a,b:2/d?user=u&password=p&serverTimezone=UTC",
			"u:p@a:3306/d verified, u:p@b:2/d verified"},
		{"jdbc:mysql://h/d?useSSL=false&allowPublicKeyRetrieval=true", ":@h:3306/d plain"},
		{"mysql://u@127.0.0.1,10.0.0.1/d", "u:@127.0.0.1:3306/d, u:@10.0.0.1:3306/d verified"},
		{"mysql://u@h/d?ssl-mode=PREFERRED", "u:@h:3306/d"},
		{"jdbc:mysql://u@h/d?useSSL=true", "u:@h:3306/d verified"},
		{"jdbc:mysql://u@h/d?useSSL=true&verifyServerCertificate=false", "u:@h:3306/d encrypted"},
		{"mysql://u@h/d?tls=preferred&sslMode=VERIFY_IDENTITY", "u:@h:3306/d verified"},
	},
}

func TestAddressesOfDriversAndFrameworks(t *testing.T) {
	for d, examples := range addressExamples {
		for _, e := range examples {
			if got, err := describeAddress(t, d, e.address); got != e.want {
				t.Errorf("%s is %q (%v), want %q", e.address, got, err, e.want)
			}
		}
	}
}

func TestPostgresTakesItsTLSModeFromVariablesAndServices(t *testing.T) {
	services := t.TempDir() + "/pg_service.conf"
	if err := os.WriteFile(services, []byte("[silent]\nhost=h\n[plain]\nhost=h\nsslmode=disable\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PGSERVICEFILE", services)

	for _, c := range []struct{ variable, address, want string }{
		{"", "service=silent", "verified"}, {"", "service=plain", "plain"}, {"require", "host=h", "encrypted"},
	} {
		t.Setenv("PGSSLMODE", c.variable)
		if got, err := describeAddress(t, postgres, c.address); !strings.HasSuffix(got, c.want) {
			t.Errorf("%+v: %s, %v", c, got, err)
		}
	}
}

func TestUnusableParameterIsNamed(t *testing.T) {
	for command, parameters := range map[string]string{
		"postgres": "sslmode=hunter2 gssencmode=require hostaddr=h ssl_min_protocol_version=3 connect_timeout=soon " +
			"sslfactory=my.Factory sslidentity=a.p12 oauth_client_secret=hunter2 target_session_attrs=best",
		"mysql": "tls=maybe sslpassword=hunter2 trustCertificateKeyStorePassword=hunter2 compress=much a-b=hunter2 " +
			"verifyServerCertificate=true sslkey=key.pem",
	} {
		for parameter := range strings.FieldsSeq(parameters) {
			name, _, _ := strings.Cut(parameter, "=")
			r := start(t, noNode, command+"://u:hunter2@127.0.0.1:1/d?"+parameter, command).wait(t)
			if strings.Contains(r.Want(t, 2, name).Out, "hunter2") {
				t.Errorf("the error for %s has the password", name)
			}
		}
	}
}

func TestLogNamesEachHostThatFails(t *testing.T) {
	for _, command := range []string{"postgres", "mysql"} {
		reader := start(t, noNode, command+"://u@127.0.0.1:1,127.0.0.1:2/d", command)
		reader.waitFor(t, "waiting for the source")
		reader.stop().Want(t, 0, "127.0.0.1:1: ", "127.0.0.1:2: ")
	}
}

func TestPostgresAppliesTheTLSParametersOfLibpq(t *testing.T) {
	_, key, _ := ed25519.GenerateKey(nil)
	ca := &x509.Certificate{KeyUsage: x509.KeyUsageCRLSign, SubjectKeyId: []byte{1}, RawSubject: []byte{0x30, 0}}
	revoked := x509.RevocationListEntry{SerialNumber: big.NewInt(7), RevocationTime: time.Now()}
	list := &x509.RevocationList{Number: big.NewInt(1), RevokedCertificateEntries: []x509.RevocationListEntry{revoked}}
	der, err := x509.CreateRevocationList(rand.Reader, list, ca, key)
	if err != nil {
		t.Fatal(err)
	}
	file := t.TempDir() + "/root.crl"
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der}), 0o600); err != nil {
		t.Fatal(err)
	}

	t.Setenv("PGSSLCRL", file)
	configs, err := parsePostgres("host=h hostaddr=::1 sslmode=verify-full ssl_min_protocol_version=TLSv1.3", noLog)
	if err != nil {
		t.Fatal(err)
	}
	secure := configs[0].TLSConfig
	if secure.ServerName != "h" || secure.MinVersion != tls.VersionTLS13 {
		t.Errorf("the name is %q, and the oldest version %x", secure.ServerName, secure.MinVersion)
	}

	for serial, passes := range map[int64]bool{7: false, 8: true} {
		chain := []*x509.Certificate{{SerialNumber: big.NewInt(serial), RawIssuer: ca.RawSubject}}
		if err := secure.VerifyConnection(tls.ConnectionState{PeerCertificates: chain}); (err == nil) != passes {
			t.Errorf("certificate %d: %v", serial, err)
		}
	}
}

// No address causes a panic, and no other parameter reveals the password or undoes verify-full.
func FuzzDatabaseAddress(f *testing.F) {
	for _, examples := range addressExamples {
		for _, e := range examples {
			_, query, _ := strings.Cut(e.address, "?")
			f.Add(e.address, query)
		}
	}
	f.Fuzz(func(t *testing.T, address, query string) {
		if strings.Contains(address+query, "\x00") || strings.Contains(query, "hunter2") {
			return
		}
		for d := range addressExamples {
			_, _ = describeAddress(t, d, address)

			got, err := describeAddress(t, d, d.command+"://u:hunter2@h/d?sslmode=verify-full&"+query+"&host=h")
			if strings.Contains(fmt.Sprint(err), "hunter2") || err == nil && !strings.Contains(got, " verified") {
				t.Errorf("%s: %s, %v", d.command, got, err)
			}
		}
	})
}

func FuzzKeywordsAsInPgx(f *testing.F) {
	f.Add(`'a \' b' dbname = d`)
	f.Add(`a\ b'c dbname=''`)
	f.Fuzz(func(t *testing.T, rest string) {
		want, pgxErr := pgx.ParseConfig("password=" + rest)
		got, err := parsePostgres("password="+rest, noLog)
		if pgxErr == nil && err == nil && len(want.RuntimeParams) == 0 && got[0].Password != want.Password {
			t.Errorf("the password is %q, want %q", got[0].Password, want.Password)
		}
	})
}
