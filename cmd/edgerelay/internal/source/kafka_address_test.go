package source

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/input/userinput"
)

func TestKafkaAddresses(t *testing.T) {
	for text, want := range map[string]string{
		"kafka+ssl://a:1,kafka+ssl://b:2":                 "[a:1 b:2] TLS",
		"kafka://shop:pw@a:1?sasl=plain":                  "[a:1] TLS PLAIN",
		"kafka://shop:pw@a:1?sasl=plain&tls=false":        "[a:1] PLAIN",
		"kafka://shop:pw@localhost:1?sasl=plain":          "[localhost:1] PLAIN",
		"kafka://broker":                                  "[broker:9092]",
		"kafka://a:1, b_2.example:02/?tls=false":          "[a:1 b_2.example:2]",
		"kafka://[::1]:9093,[::1]?tls=true":               "[[::1]:9093 [::1]:9092] TLS",
		"kafka://shop:pw@a:1,b:2?sasl=SCRAM-SHA-256":      "[a:1 b:2] SCRAM-SHA-256",
		"kafka://shop:pw@a:1?sasl=scram-sha-512&tls=true": "[a:1] TLS SCRAM-SHA-512",
	} {
		a, err := parseKafkaAddress(text, nil)
		got := fmt.Sprint(a.brokers)
		if a.tls != nil {
			got += " TLS"
		}
		if a.sasl != nil {
			got += " " + a.sasl.Name()
		}
		if err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestKafkaPasswordIsUnescaped(t *testing.T) {
	a, err := parseKafkaAddress("kafka://$ConnectionString:a+b%2F:@=@broker?sasl=plain", nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, sent, _ := a.sasl.Authenticate(t.Context(), ""); string(sent) != "\x00$ConnectionString\x00a+b/:@=" {
		t.Errorf("the login is %q", sent)
	}
}

func TestTLSFlagsTurnOnTLSForKafka(t *testing.T) {
	flags := &tls.Config{}
	for _, text := range []string{"kafka://a", "kafka://a?tls=true"} {
		if a, err := parseKafkaAddress(text, flags); err != nil || a.tls != flags {
			t.Errorf("%s: %v, %v", text, a.tls, err)
		}
	}
	if _, err := parseKafkaAddress("kafka://a?tls=false", flags); err == nil {
		t.Error("tls=false is ignored")
	}
}

func TestKafkaVerifyCAIgnoresOnlyTheHostName(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	itsCA := x509.NewCertPool()
	itsCA.AddCert(server.Certificate())

	for _, c := range []struct {
		mode    string
		ca      *x509.CertPool
		trusted bool
	}{{"verify-ca", itsCA, true}, {"verify-ca", x509.NewCertPool(), false}, {"true", itsCA, false}} {
		a, err := parseKafkaAddress("kafka://a?tls="+c.mode, &tls.Config{RootCAs: c.ca, ServerName: "other"})
		if err != nil {
			t.Fatal(err)
		}

		conn, err := tls.Dial("tcp", server.Listener.Addr().String(), a.tls)
		if err == nil {
			conn.Close()
		}
		if (err == nil) != c.trusted {
			t.Errorf("tls=%s: %v; want trusted %v", c.mode, err, c.trusted)
		}
	}
}

const oauthAddress = "kafka://shop:hunter2@a?sasl=oauthbearer&token_url="

var wrongKafkaAddresses = map[string]string{
	"broker:9092":                            "must start with kafka://",
	"SASL_SSL://shop:hunter2@broker":         "must start with kafka://",
	"kafka://":                               "host:port",
	"kafka://shop:hunter2":                   "host:port",
	"kafka://a:1,":                           "host:port",
	"kafka://a:1/orders":                     "--topic",
	"kafka://a:0":                            "1 to 65535",
	"kafka://a:65536":                        "1 to 65535",
	"kafka://a?password=hunter2":             "only the parameters tls and sasl",
	"kafka://a?tls=true;sasl=plain":          "only the parameters tls and sasl",
	"kafka://a?tls=true&tls=false":           "each once",
	"kafka://a?tls=hunter2":                  "tls=true",
	"kafka://a?tls":                          "tls=true",
	"kafka://a?sasl=plain":                   "both a user and a password",
	"kafka://hunter2@a?sasl=plain":           "both a user and a password",
	"kafka://shop:hunter2@a":                 "needs sasl=plain",
	"kafka://shop:hunter2@a?sasl=gssapi":     "needs sasl=plain",
	"kafka://shop:hunter2%zz@a:1?sasl=plain": "% as %25",
	"kafka://a?sasl=AWS_MSK_IAM":             "IAM and Kerberos are not supported",
	"kafka://a?tls=verify-ca":                "verify-ca with --tls-ca",
	"kafka+ssl://a?tls=verify-ca":            "verify-ca with --tls-ca",
	"kafka+ssl://a?tls=false":                "without kafka+ssl",
	"kafka://a,kafka+ssl://b":                "host:port",
	"kafka://a?scope=hunter2":                "with sasl=oauthbearer",

	oauthAddress:                                      "needs a token_url",
	oauthAddress + "https://a:hunter2":                "needs a token_url",
	oauthAddress + "file:///hunter2":                  "needs a token_url",
	oauthAddress + "https://a&extension_auth=hunter2": "no extension_auth",
	oauthAddress + "https://a&extension_a=hunter2%01": "printable ASCII",
}

func TestWrongKafkaAddressNamesTheRemedy(t *testing.T) {
	for text, want := range wrongKafkaAddresses {
		if _, err := parseKafkaAddress(text, nil); !userinput.IsMistake(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", text, err, want)
		}
	}
}

// An address either has usable brokers, or gets an error that doesn't quote it.
func FuzzKafkaAddress(f *testing.F) {
	f.Add(kafkaExample)
	f.Add(oauthAddress + "https://a/token&scope=a+b&extension_a=b")
	for text := range wrongKafkaAddresses {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		a, err := parseKafkaAddress(text, nil)
		if err != nil {
			if strings.Contains(err.Error(), "hunter2") {
				t.Errorf("the password is in %q", err)
			}
			return
		}
		for _, broker := range a.brokers {
			if host, _, err := net.SplitHostPort(broker); err != nil || host == "" {
				t.Errorf("broker %q: %v", broker, err)
			}
		}
	})
}
