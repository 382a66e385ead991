package source

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"log"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"testing"
)

// A part of the password would otherwise appear in an error as the name of a host, a database or a parameter.
func TestMalformedAddressIsNotQuoted(t *testing.T) {
	for command, addresses := range map[string][]string{
		"postgres": {
			"postgres://shop:a@hunter2/b@127.0.0.1:1/shop", "postgres://shop:1/hunter2@127.0.0.1:1/shop",
			"postgres://shop:1?hunter2@127.0.0.1:1/shop", "postgres://shop:1#hunter2@127.0.0.1:1/shop",
			"postgres://shop:%hunter2@127.0.0.1:1/shop", "postgres://shop:hunter2@127.0.0.1:port/shop",
			"mysql://shop:hunter2@127.0.0.1:1/shop", "postgres://127.0.0.1:1/shop?password=a&hunter2",
			"port=1 DATABASE_URL=postgres://shop:hunter2@127.0.0.1:1/shop", "port=1 Host=127.0.0.1;Password=hunter2",
			"password=a hunter2 host=127.0.0.1 port=1", "password='hunter2 host=127.0.0.1 port=1",
		},
		"mysql": {
			"mysql://shop:a@hunter2/b@127.0.0.1:1/shop", "mysql://shop:%hunter2@127.0.0.1:1/shop",
			"postgres://shop:hunter2@127.0.0.1:1/shop", "shop:hunter2@127.0.0.1:1/shop", "shop:a/hunter2@tcp(127.0.0.1:1)",
			"mysql://127.0.0.1:1/shop;password=hunter2", "mysql://127.0.0.1:1/shop?user=shop;password=hunter2",
		},
	} {
		for _, address := range addresses {
			t.Run(address, func(t *testing.T) {
				r := start(t, noNode, address, command).wait(t).Want(t, 2, "such as "+command+"://")
				if strings.Contains(r.Out, "hunter2") {
					t.Error("the error has the password")
				}
			})
		}
	}
}

func TestMissingAddressNamesTheVariable(t *testing.T) {
	start(t, noNode, "", "postgres").wait(t).Want(t, 2, "address is missing", dsnVariable)
}

func TestAddressInsteadOfItsFileIsNotQuoted(t *testing.T) {
	_, err := (&readerFlags{DSNFile: "postgres://shop:hunter2@127.0.0.1:1/shop"}).dsn("")
	if err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Error(err)
	}
}

func TestAddressAsAnArgumentIsNotQuoted(t *testing.T) {
	r := start(t, noNode, "", "postgres", "postgres://shop:hunter2@127.0.0.1:1/shop").wait(t).Want(t, 2, dsnVariable)
	if strings.Contains(r.Out, "hunter2") {
		t.Error("the error has the password")
	}
}

// The server's certificate doesn't name its host.
func TestMySQLVerifiesAsMuchAsItsModeSays(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	ca := t.TempDir() + "/ca.pem"
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		parameters      string
		otherCA, passes bool
	}{
		{"", false, false}, {"ssl-mode=VERIFY_IDENTITY", false, false}, {"ssl-mode=verify_ca", false, true},
		{"ssl-mode=VERIFY_CA", true, false}, {"tls=skip-verify", true, false},
	} {
		configs, err := parseMySQL("mysql://shop@db/shop?"+c.parameters, tlsFlags{TLSCA: ca}, noLog)
		if err != nil {
			t.Fatal(err)
		}
		config := configs[0]
		if config.TLS.ServerName = "db"; c.otherCA {
			*config.TLS.RootCAs = *x509.NewCertPool()
		}
		conn, err := tls.Dial("tcp", server.Listener.Addr().String(), config.TLS)
		if err == nil {
			conn.Close()
		}
		if (err == nil) != c.passes {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func FuzzMySQLURL(f *testing.F) {
	f.Add("shop", "p@ss:w/rd?#%ü (x)", "shop")
	f.Add("user@server", "", "my shop/2")
	f.Fuzz(func(t *testing.T, user, password, database string) {
		u := url.URL{Scheme: "mysql", User: url.UserPassword(user, password), Host: "[::1]:3307", Path: "/" + database}
		if misplaced.MatchString(user) || misplaced.MatchString(database) {
			return
		}
		configs, err := parseMySQL(u.String(), tlsFlags{}, noLog)
		if err != nil {
			t.Fatal(err)
		}
		if c := configs[0]; c.User != user || c.Passwd != password || c.DBName != database || c.Addr != u.Host {
			t.Errorf("%s: %+v", &u, c)
		}
	})
}
