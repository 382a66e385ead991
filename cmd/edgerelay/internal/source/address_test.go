package source

import (
	"net/url"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
)

// A part of the password would otherwise appear in an error as the name of a host, a database or a parameter.
func TestMalformedAddressIsNotQuoted(t *testing.T) {
	for command, addresses := range map[string][]string{
		"postgres": {
			"postgres://shop:a@hunter2/b@127.0.0.1:1/shop", "postgres://shop:1/hunter2@127.0.0.1:1/shop",
			"postgres://shop:1?hunter2@127.0.0.1:1/shop", "postgres://shop:1#hunter2@127.0.0.1:1/shop",
			"postgres://shop:%hunter2@127.0.0.1:1/shop", "postgres://shop:hunter2@127.0.0.1:port/shop",
			"mysql://shop:hunter2@127.0.0.1:1/shop", "jdbc:postgresql://127.0.0.1:1/shop?user=shop&password=hunter2",
			"password=a hunter2 host=127.0.0.1 port=1", "password='hunter2 host=127.0.0.1 port=1",
		},
		"mysql": {
			"mysql://shop:a@hunter2/b@127.0.0.1:1/shop", "mysql://shop:%hunter2@127.0.0.1:1/shop",
			"postgres://shop:hunter2@127.0.0.1:1/shop", "shop:hunter2@127.0.0.1:1/shop", "shop:a/hunter2@tcp(127.0.0.1:1)",
			"mysql://shop:hunter2@127.0.0.1:1/shop?tls=maybe", "mysql://127.0.0.1:1/shop?user=shop&password=hunter2",
		},
	} {
		for _, address := range addresses {
			t.Run(address, func(t *testing.T) {
				r := start(t, clitest.NoNode, address, command).wait(t).Want(t, 2, "such as "+command+"://")
				if strings.Contains(r.Out, "hunter2") {
					t.Error("the error has the password")
				}
			})
		}
	}
}

func TestMissingAddressNamesTheVariable(t *testing.T) {
	start(t, clitest.NoNode, "", "postgres").wait(t).Want(t, 2, "address is missing", dsnVariable)
}

func TestAddressInsteadOfItsFileIsNotQuoted(t *testing.T) {
	_, err := (&readerFlags{DSNFile: "postgres://shop:hunter2@127.0.0.1:1/shop"}).dsn("")
	if err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Error(err)
	}
}

func FuzzMySQLURL(f *testing.F) {
	f.Add("shop", "p@ss:w/rd?#%ü (x)", "shop")
	f.Add("user@server", "", "my shop/2")
	f.Fuzz(func(t *testing.T, user, password, database string) {
		u := url.URL{Scheme: "mysql", User: url.UserPassword(user, password), Host: "[::1]:3307", Path: "/" + database}
		c, ok := parseMySQL(u.String())
		if !ok || c.User != user || c.Passwd != password || c.DBName != database || c.Addr != u.Host {
			t.Errorf("%s: %+v", &u, c)
		}
	})
}
