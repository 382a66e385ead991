package mail

import (
	"crypto/x509"
	"encoding/base64"
	"io"
	"log"
	"net"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/mail/mailtest"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

func TestGreetingHasADomainOrAnAddress(t *testing.T) {
	for name, want := range map[string]bool{
		"Hooks-1.example.com": true, "3f9a1c": false, "a_b.example": false, "a.example.": false, "-a.example": false,
		"192.0.2.7": false, "a.example\r\nRSET": false,
	} {
		if ValidDomain(name) != want {
			t.Errorf("%q: want %v", name, want)
		}
	}
	for hello, want := range map[string]string{"": "EHLO [127.0.0.1]\r\n", "hooks.example.com": "EHLO hooks.example.com\r\n"} {
		address, received := mailtest.Serve(t, "", "")
		s := unencrypted(t, address)
		s.hello = hello
		result(s, newMail(t, "ops@example.com", "A\n"))
		if got := <-received; !strings.HasPrefix(got, want) {
			t.Error(got)
		}
	}
	if got := new(Server).helloName(&net.TCPAddr{IP: net.IPv6loopback, Zone: "lo"}); got != "[IPv6:::1]" {
		t.Error(got)
	}
}

func TestEncryptedLoginPrefersWhatServersCanCheck(t *testing.T) {
	s := newServer(t, Options{URL: "smtps://mail.example"})
	if got := strings.Join(s.mechanisms("SCRAM-SHA-256 XOAUTH2 CRAM-MD5 login PLAIN"), " "); got != "PLAIN LOGIN SCRAM-SHA-256 CRAM-MD5" {
		t.Error(got)
	}
}

// Each case sends two mails without encryption.
func TestLoginTriesTheOfferedMechanisms(t *testing.T) {
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	plain := "AUTH PLAIN " + encode("\x00shop\x00tea-time")
	for _, c := range []struct{ offers, toPlain, toOthers, tried, want string }{
		{"PLAIN LOGIN", "235 ok", "", "PLAIN PLAIN", "sent"},
		{"LOGIN", "", "", "LOGIN LOGIN", "sent"},
		{"PLAIN LOGIN", "504 no", "", "PLAIN LOGIN LOGIN", "sent"},
		{"PLAIN CRAM-MD5 SCRAM-SHA-1", "235 ok", "535 no", "SCRAM-SHA-1 CRAM-MD5 PLAIN PLAIN", "sent"},
		{"PLAIN CRAM-MD5", "235 ok", "454 no secret", "CRAM-MD5 PLAIN PLAIN", "sent"},
		{"PLAIN CRAM-MD5", "535 wrong", "454 no secret", "CRAM-MD5 PLAIN CRAM-MD5 PLAIN", "smtp_535: wrong"},
		{"PLAIN LOGIN", "421 busy", "", "PLAIN PLAIN", "smtp_421: busy"},
		{"PLAIN", "535 not tea-time or " + plain, "", "PLAIN PLAIN", "smtp_535: not *** or AUTH PLAIN ***"},
		{"XOAUTH2", "", "", "", "no login with a password, only XOAUTH2"},
		{"", "", "", "", "offers no login; remove the user"},
	} {
		mechanisms := make(chan string, 20)
		address, _ := mailtest.Start(t, func(command string) string {
			if words := strings.Fields(command); words[0] == "AUTH" {
				mechanisms <- words[1]
			} else if words[0] == "EHLO" {
				return "250-mail.example\r\n250 AUTH " + c.offers
			}
			if regexp.MustCompile("^AUTH (CRAM|SCRAM)").MatchString(command) {
				return c.toOthers
			}
			return map[string]string{
				plain: c.toPlain, "AUTH LOGIN": "334 VXNlcjo=", encode("shop"): "334 UGFzczo=", encode("tea-time"): "235 ok",
			}[command]
		})
		s, m := unencrypted(t, "shop:tea-time@"+address), newMail(t, "ops@example.com", "A\n")
		first, second := result(s, m), result(s, m)
		var tried []string
		for len(mechanisms) > 0 {
			tried = append(tried, <-mechanisms)
		}
		if !strings.Contains(first, c.want) || second != first || strings.Join(tried, " ") != c.tried {
			t.Errorf("%+v: %s, then %s, with %v", c, first, second, tried)
		}
	}
}

func TestWrongEncryptionNamesTheRemedy(t *testing.T) {
	t.Parallel()
	plain, received := mailtest.Serve(t, "", "")
	encrypted := httptest.NewUnstartedServer(nil) // like a mail server, it waits for the handshake
	encrypted.Config.ErrorLog = log.New(io.Discard, "", 0)
	encrypted.StartTLS()
	defer encrypted.Close()
	for url, want := range map[string]string{
		"smtp://" + plain:  "does not offer STARTTLS",
		"smtps://" + plain: "use smtp://",
		"smtp://" + encrypted.Listener.Addr().String():  "use smtps://",
		"smtps://" + encrypted.Listener.Addr().String(): "--smtp-ca",
	} {
		s, m := newServer(t, Options{URL: url, CAs: x509.NewCertPool()}), newMail(t, "ops@example.com", "A\n")
		m.Timeout = 100 * time.Millisecond
		for ; !strings.Contains(result(s, m), want); m.Timeout *= 4 { // until the machine is fast enough
			if m.Timeout > 5*time.Second {
				t.Fatalf("%s: %s", url, result(s, m))
			}
		}
	}
	if sent := <-received + <-received; strings.Contains(sent, "MAIL") {
		t.Errorf("sent without encryption: %s", sent)
	}
}

func TestConnectFailsLikeTheSetupOfAMail(t *testing.T) {
	for refused, want := range map[string]bool{mailtest.Greeting: true, "AUTH": true, "MAIL": true, "RCPT": false} {
		address, _ := mailtest.Start(t, func(command string) string {
			verb, _, _ := strings.Cut(command, " ")
			if verb == refused {
				return "554 no"
			}
			return map[string]string{"EHLO": "250-mail.example\r\n250 AUTH PLAIN", "AUTH": "235 ok"}[verb]
		})

		s := unencrypted(t, "shop:tea-time@"+address)
		_, setupFailed, _ := s.Send(newMail(t, "ops@example.com", "A\n"), new(wire.Response))
		if err := s.Connect(time.Minute); setupFailed != want || (err != nil) != want {
			t.Errorf("%s is refused: setupFailed is %v, and Connect returns %v", refused, setupFailed, err)
		}
	}
}

func TestConnectKeepsTheLimitOfConnections(t *testing.T) {
	address, _ := mailtest.Serve(t, "", "")
	s := unencrypted(t, address)
	s.takeSlot(t.Context())
	if err := s.Connect(time.Millisecond); err != wire.ErrBusy {
		t.Errorf("the error is %v", err)
	}
}
