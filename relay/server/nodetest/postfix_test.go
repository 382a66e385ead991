//go:build slow

package nodetest_test

import (
	"bufio"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// postfix is a real mail server on loopback. It holds all mails in its queue, and has no service that could deliver
// them. Its user is shop, with the password tea-time.
type postfix struct{ address, dir, root string }

const mainCF = `compatibility_level = 3.6
myhostname = mail.example
mail_owner = daemon
setgid_group = mail
daemon_directory = ROOT/usr/lib/postfix/sbin
meta_directory = DIR/
queue_directory = DIR/queue
data_directory = DIR/data
maillog_file = /dev/stdout
import_environment = MAIL_CONFIG LD_LIBRARY_PATH POSTLOG_SERVICE POSTLOG_HOSTNAME
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
mydestination =
alias_maps =
in_flow_delay = 0
smtpd_peername_lookup = no
smtpd_client_event_limit_exceptions =
smtpd_helo_restrictions = reject_invalid_helo_hostname, reject_non_fqdn_helo_hostname
smtpd_relay_restrictions = permit_sasl_authenticated, reject
smtpd_end_of_data_restrictions = check_client_access static:HOLD
smtpd_tls_security_level = may
smtpd_tls_chain_files = DIR/key.pem
smtpd_sasl_auth_enable = yes
smtpd_sasl_local_domain = mail.example
cyrus_sasl_config_path = DIR/sasl
`

const masterCF = ` inet n - n - - smtpd
cleanup unix n - n - 0 cleanup
rewrite unix - - n - - trivial-rewrite
anvil unix - - n - 1 anvil
tlsmgr unix - - n - 1 tlsmgr
proxymap unix - - n - - proxymap
postlog unix-dgram n - n - 1 postlogd
`

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// startPostfix needs root. Postfix offers the login mechanisms. With "", it offers all and asks saslauthd, which can
// check only PLAIN and LOGIN. settings are lines of main.cf.
func startPostfix(t *testing.T, mechanisms string, settings ...string) *postfix {
	t.Helper()
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	l.Close()
	// Not in t.TempDir, which Postfix can't enter after it has given up root.
	p := &postfix{l.Addr().String(), must(os.MkdirTemp("", "postfix")), must(filepath.Abs("../../../testdata/postfix/root"))}
	t.Cleanup(func() { os.RemoveAll(p.dir) })
	sasl := "pwcheck_method: auxprop\nsasldb_path: DIR/sasl/users\nmech_list: " + mechanisms
	if mechanisms == "" {
		sasl = "pwcheck_method: saslauthd\nsasldb_path: DIR/sasl/nobody\nsaslauthd_path: DIR/sasl/mux"
	}
	tls := httptest.NewTLSServer(nil) // for its certificate, which is valid for 127.0.0.1
	tls.Close()
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: tls.Certificate().Raw})
	der := must(x509.MarshalPKCS8PrivateKey(tls.TLS.Certificates[0].PrivateKey))
	key := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	p.run(t, "mkdir -p sasl data queue/pid queue/private queue/public queue/incoming queue/hold")
	for name, text := range map[string]string{
		"main.cf": mainCF + strings.Join(settings, "\n") + "\n", "master.cf": p.address + masterCF,
		"sasl/smtpd.conf": sasl + "\n",
		"ca.pem":          string(certificate), "key.pem": string(key) + string(certificate),
	} {
		text = strings.NewReplacer("DIR/", p.dir+"/", "ROOT/", p.root+"/").Replace(text)
		if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	p.run(t, "echo tea-time | saslpasswd2 -p -f sasl/users -u mail.example shop")
	p.run(t, "chmod 755 . && chown -R daemon sasl data queue/*")
	if mechanisms == "" { // saslauthd ends its whole process group when it stops
		p.start(t, "setsid saslauthd -d -n 0 -m $PWD/sasl -a rimap -O "+strings.Replace(checkPasswords(t), ":", "/", 1))
	}
	p.start(t, p.root+"/usr/lib/postfix/sbin/master -s")
	servertest.Eventually(t, "Postfix", func() bool {
		c, err := net.Dial("tcp", p.address)
		return err == nil && c.Close() == nil
	})
	return p
}

// checkPasswords starts the part of an IMAP server with which saslauthd checks a password.
func checkPasswords(t *testing.T) (address string) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			fmt.Fprint(c, "* OK\r\n")
			line, _ := bufio.NewReader(c).ReadString('\n')
			fmt.Fprintf(c, "saslauthd %s done\r\n", map[bool]string{true: "OK", false: "NO"}[strings.Contains(line, "tea-time")])
			c.Close()
		}
	}()
	return l.Addr().String()
}

func (p *postfix) command(script string) *exec.Cmd {
	c := exec.Command("sh", "-c", script)
	c.Dir = p.dir
	c.Env = []string{
		"MAIL_CONFIG=" + p.dir, "LD_LIBRARY_PATH=" + p.root + "/usr/lib/postfix", "PATH=" + p.root + "/usr/sbin:/usr/bin:/bin",
	}
	return c
}

func (p *postfix) run(t *testing.T, script string) string {
	t.Helper()
	out, err := p.command(script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s (run testdata/postfix/install, and test as root): %v\n%s", script, err, out)
	}
	return string(out)
}

// start runs a server until the test ends. Postfix then stops its own children.
func (p *postfix) start(t *testing.T, command string) {
	t.Helper()
	c := p.command("exec " + command)
	c.Stdout, c.Stderr = t.Output(), t.Output()
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = c.Process.Signal(syscall.SIGTERM)
		_ = c.Wait()
	})
}

// mails returns the envelopes and texts of all mails.
func (p *postfix) mails(t *testing.T) string {
	t.Helper()
	return p.run(t, "find queue/hold -type f -exec postcat {} +")
}

// node starts a node that sends through Postfix. url has %s for the address.
func (p *postfix) node(t *testing.T, url string) *servertest.Node {
	t.Helper()
	return servertest.Start(t, "--smtp-url", fmt.Sprintf(url, p.address),
		"--smtp-from", "alerts@shop.example", "--smtp-ca", p.dir+"/ca.pem")
}

// testMail sends a test event to a new webhook, and returns the status code and the error.
func testMail(t *testing.T, n *servertest.Node, url string) string {
	t.Helper()
	var attempt struct {
		Code  int `json:"response_code"`
		Error string
	}
	n.Must(t, 200, "POST", "/api/webhooks/"+n.Subscribe(t, url, "").ID+"/test", "{}").Into(t, &attempt)
	return fmt.Sprint(attempt.Code, " ", attempt.Error)
}

const withSTARTTLS = "smtp://shop:tea-time@%s"

func TestInterop_PostfixLogins(t *testing.T) {
	for name, c := range map[string]struct{ mechanisms, setting, url, want string }{
		"saslauthd":             {"", "smtpd_tls_auth_only = yes", withSTARTTLS, "250"},
		"saslauthd without TLS": {"", "", withSTARTTLS + "?tls=off", "250"},
		"TLS from the start":    {"PLAIN", "smtpd_tls_wrappermode = yes", "smtps://shop:tea-time@%s", "250"},
		"only LOGIN":            {"LOGIN", "", withSTARTTLS, "250"},
		"only SCRAM-SHA-256":    {"SCRAM-SHA-256", "", withSTARTTLS, "250"},
		"only SCRAM-SHA-1":      {"SCRAM-SHA-1", "", withSTARTTLS, "250"},
		"only CRAM-MD5":         {"CRAM-MD5", "", withSTARTTLS, "250"},
		"wrong password":        {"", "", "smtp://shop:coffee@%s", "535 smtp_535"},
		"no login without TLS":  {"PLAIN", "smtpd_tls_auth_only = yes", withSTARTTLS + "?tls=off", "0 mail: the mail server offers no login"},
	} {
		t.Run(name, func(t *testing.T) {
			p := startPostfix(t, c.mechanisms, c.setting)
			got := testMail(t, p.node(t, c.url), "mailto:ops@shop.example")
			if !strings.HasPrefix(got, c.want) || strings.Contains(p.mails(t), "Subject: [Test]") != (c.want == "250") {
				t.Errorf("%s\n%s", got, p.mails(t))
			}
		})
	}
}

func TestInterop_PostfixRecipients(t *testing.T) {
	p := startPostfix(t, "PLAIN",
		"smtpd_recipient_restrictions = check_recipient_access inline:{gone@shop.example=REJECT, grey@shop.example=DEFER}")
	n := p.node(t, withSTARTTLS)
	for url, want := range map[string]string{
		"mailto:a+b@shop.example,j%C3%B6rg@b%C3%BCcher.example?bcc=c@shop.example&subject=Shop%20alert": "250",
		"mailto:d@shop.example,gone@shop.example":                                                       "554 smtp_554: the mail was sent, but not to gone@",
		"mailto:e@shop.example,grey@shop.example":                                                       "450 smtp_450: grey@",
	} {
		if got := testMail(t, n, url); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s", url, got)
		}
	}
	mails := p.mails(t)
	for text, want := range map[string]int{
		"\nrecipient: ": 4, "\nrecipient: a+b@": 1, "\nrecipient: jörg@xn--bcher-kva.example": 1, "\nrecipient: c@": 1,
		"\nrecipient: d@": 1, "\nSubject: Shop alert\n": 1,
	} {
		if strings.Count(mails, text) != want {
			t.Errorf("want %q %d times in\n%s", text, want, mails)
		}
	}
}

func TestInterop_PostfixTakesABurstOnce(t *testing.T) {
	p := startPostfix(t, "PLAIN", "smtpd_client_connection_count_limit = 3")
	n := p.node(t, withSTARTTLS)
	var logs []string
	for i := range 4 {
		logs = append(logs, "/api/webhooks/"+n.Subscribe(t, fmt.Sprintf("mailto:ops%d@shop.example", i), "").ID+"/logs")
	}
	for range 15 {
		n.PublishOrder(t)
	}
	ids := map[string]int{}
	servertest.Eventually(t, "60 mails", func() bool {
		clear(ids)
		for line := range strings.Lines(p.run(t, "find queue/hold -type f -exec postcat -h {} +")) {
			if strings.HasPrefix(line, "Message-ID:") {
				ids[line]++
			}
		}
		return len(ids) == 60
	})
	for id, copies := range ids {
		if copies != 1 {
			t.Errorf("%d copies of %s", copies, id)
		}
	}
	refusals := 0
	for _, path := range logs {
		refusals += strings.Count(n.Must(t, 200, "GET", path, "").Raw, "smtp_421")
	}
	if refusals > 3 { // Postfix counts a connection until a moment after its end
		t.Errorf("Postfix has refused %d connections", refusals)
	}
}
