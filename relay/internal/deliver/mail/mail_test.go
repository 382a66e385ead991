package mail

import (
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/mail/mailtest"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

func newServer(t *testing.T, opt Options) *Server {
	t.Helper()
	opt.From = "edgerelay <alerts@example.com>"
	s, err := NewServer(opt)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func unencrypted(t *testing.T, address string) *Server {
	t.Helper()
	return newServer(t, Options{URL: "smtp://" + address + "?tls=off"})
}

// newMail returns a mail to what follows "mailto:" in a URL.
func newMail(t *testing.T, to, text string) *Mail {
	t.Helper()
	m, err := destination.ParseMailto(to)
	if err != nil {
		t.Fatal(err)
	}
	return &Mail{Mailto: m, ID: "dlv_1", Text: []byte(text), Timeout: time.Minute}
}

// result sends a mail, and returns "sent" or the error.
func result(s *Server, m *Mail) string {
	if _, _, err := s.Send(m, &wire.Response{}); err != nil {
		return err.String()
	}
	return "sent"
}

func send(t *testing.T, address, text string) (*wire.Response, *relay.AttemptError) {
	t.Helper()
	resp := &wire.Response{}
	_, _, err := unencrypted(t, address).Send(newMail(t, "ops@example.com", text), resp)
	return resp, err
}

func TestMailHasSubjectAndText(t *testing.T) {
	address, received := mailtest.Serve(t, "", "")
	resp, err := send(t, address, "Orders is failing\nLast error: status_503\n")
	if err != nil || resp.Status != 250 || !strings.Contains(string(resp.Body), "queued as 7") || resp.Duration == 0 {
		t.Errorf("%v, %+v", err, resp)
	}
	got := <-received
	for _, want := range []string{
		"MAIL FROM:<alerts@example.com>", "RCPT TO:<ops@example.com>", "\r\nSubject: Orders is failing\r\n",
		"\r\nMessage-ID: <dlv_1@example.com>\r\n", "\r\nAuto-Submitted: auto-generated\r\n", "\r\n\r\nLast error: status_503",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("lacks %q:\n%s", want, got)
		}
	}
}

// Text of an event can't add a header or a recipient.
func TestTextStaysInItsPlace(t *testing.T) {
	address, received := mailtest.Serve(t, "", "")
	if _, err := send(t, address, "A\rBcc: all@example.com\x00\n.\r\nRCPT TO:<all@example.com>\n"); err != nil {
		t.Error(err)
	}
	for line := range strings.Lines(<-received) {
		if strings.HasPrefix(line, "Bcc:") || strings.Contains(line, "\r") && !strings.HasSuffix(line, "\r\n") {
			t.Errorf("%q is a line of its own", line)
		}
	}
}

// The error has the server's reply, or says why there is none.
func TestRefusedMail(t *testing.T) {
	for _, c := range []struct {
		command, reply string
		status         int
		want           string
	}{
		{"RCPT", "550 5.1.1 no such user", 550, "smtp_550: "},
		{"MAIL", "451 4.3.0 try again later", 451, "smtp_451: "},
		{".", "432 4.3.2 too many connections", 432, "smtp_432: "},
	} {
		address, _ := mailtest.Serve(t, c.command, c.reply)
		resp, err := send(t, address, "A\n")
		if err == nil || !strings.HasPrefix(err.String(), c.want) || !strings.Contains(err.Explanation(), c.reply[4:]) ||
			resp.Status != c.status || !strings.Contains(string(resp.Body), c.reply[4:]) {
			t.Errorf("%s: %v, %d %s", c.reply, err, resp.Status, resp.Body)
		}
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	if resp, err := send(t, l.Addr().String(), "A\n"); err == nil || err.Code != relay.AttemptConnectionRefused || resp.Status != 0 {
		t.Errorf("without a server: %v", err)
	}
}

// A refusal of the node ends when the operator has corrected its settings.
func TestOnlyARefusalOfTheMailIsFinal(t *testing.T) {
	for _, c := range []struct {
		command, reply string
		final          bool
	}{
		{mailtest.Greeting, "554 no service for you", false},
		{"AUTH", "535 wrong password", false},
		{"MAIL", "550 the sender is not yours", false},
		{"RCPT", "530 sign in first", false},
		{"RCPT", "550 no such user", true},
		{".", "554 looks like spam", true},
	} {
		address, _ := mailtest.Start(t, func(command string) string {
			verb, _, _ := strings.Cut(command, " ")
			replies := map[string]string{"EHLO": "250-mail.example\r\n250 AUTH PLAIN", "AUTH": "235 ok"}
			replies[c.command] = c.reply
			return replies[verb]
		})
		s := unencrypted(t, "shop:tea-time@"+address)
		class, _, err := s.Send(newMail(t, "a@x.example", "A\n"), &wire.Response{})
		if err == nil || err.FullCode() != "smtp_"+c.reply[:3] || class.Has(relay.ClassFinal) != c.final {
			t.Errorf("%s: %v, class %b", c.reply, err, class)
		}
	}
}

func TestMailGoesToAllRecipients(t *testing.T) {
	address, received := mailtest.Serve(t, "", "")
	m := newMail(t, "a@x.example,%22b%40%22@x.example?cc=c@x.example,a@x.example&bcc=d@x.example&subject=Caf%C3%A9", "A\nB\n")
	outcome, got := result(unencrypted(t, address), m), <-received
	for want, n := range map[string]int{
		"RCPT TO:": 4, `RCPT TO:<"b@"@x.example>`: 1, "RCPT TO:<d@x.example>": 1, "d@x.example": 1,
		"\nTo: <a@x.example>, <\"b@\"@x.example>\r": 1, "\nCc: <c@x.example>, <a@x.example>\r": 1,
		"\nSubject: =?UTF-8?q?Caf=C3=A9?=\r": 1, "\r\n\r\nA\r\nB\r\n": 1,
	} {
		if strings.Count(got, want) != n || outcome != "sent" {
			t.Errorf("%s; want %q %d times in\n%s", outcome, want, n, got)
		}
	}
}

// A retry goes to all recipients, so nobody gets the mail while one of them is refused temporarily.
func TestSomeRecipientsAreRefused(t *testing.T) {
	for _, c := range []struct {
		to, want string
		taken    bool
	}{
		{"gone@x.example,ok@x.example", "smtp_550: the mail was sent, but not to gone@x.example: unknown", true},
		{"gone@x.example", "smtp_550: gone@x.example: unknown", false},
		{"gone@x.example,grey@x.example,ok@x.example", "smtp_450: grey@x.example: greylisted", false},
	} {
		address, received := mailtest.Start(t, func(command string) string {
			return map[string]string{"RCPT TO:<gone@x.example>": "550 unknown", "RCPT TO:<grey@x.example>": "450 greylisted"}[command]
		})
		class, _, err := unencrypted(t, address).Send(newMail(t, c.to, "A\n"), &wire.Response{})
		taken := class.Has(relay.ClassUp)
		if err == nil || err.String() != c.want || taken != c.taken || strings.Contains(<-received, "DATA") != c.taken {
			t.Errorf("%s: %v, %v", c.to, taken, err)
		}
	}
}

func TestOnlyInternationalAddressesUseSMTPUTF8(t *testing.T) {
	for _, c := range []struct{ offers, to, sent string }{
		{"SMTPUTF8", "jörg@x.example", "> SMTPUTF8\r\nRCPT TO:<jörg@x.example>"},
		{"SMTPUTF8", "a@bücher.example", ">\r\nRCPT TO:<a@xn--bcher-kva.example>"},
		{"HELP", "jörg@x.example", ">\r\nRCPT TO:<jörg@x.example>"},
	} {
		address, received := mailtest.Serve(t, "EHLO", "250-mail.example\r\n250 "+c.offers)
		got := result(unencrypted(t, address), newMail(t, c.to, "A\n"))
		if sent := <-received; got != "sent" || !strings.Contains(sent, c.sent) {
			t.Errorf("%s: %s\n%s", c.to, got, sent)
		}
	}
}

// The server may deliver a mail that it has got, so giving up then would cause a duplicate.
func TestFinalReplyMayComeAfterTheTimeout(t *testing.T) {
	t.Parallel()
	for timeout := 100 * time.Millisecond; timeout < time.Minute; timeout *= 4 { // until the machine is fast enough
		address, received := mailtest.Start(t, func(command string) string {
			if command == "." {
				<-time.After(timeout)
			}
			return ""
		})
		m := newMail(t, "ops@example.com", "A\n")
		m.Timeout = timeout
		if got := result(unencrypted(t, address), m); got == "sent" {
			return
		} else if strings.Contains(<-received, "\r\n.\r\n") {
			t.Fatal(got)
		}
	}
	t.Error("no mail was sent")
}

// hangsAt starts a server that never answers a command. reached tells when it has got the command.
func hangsAt(t *testing.T, at string) (address string, reached <-chan bool) {
	got := make(chan bool, 10)
	address, _ = mailtest.Start(t, func(command string) string {
		if command == at {
			got <- true
			<-t.Context().Done()
		}
		return ""
	})
	return address, got
}

func TestWaitForTheFinalReplyEnds(t *testing.T) {
	t.Parallel()
	address, reached := hangsAt(t, ".")
	s, m := unencrypted(t, address), newMail(t, "ops@example.com", "A\n")
	go func() { <-reached; s.Close() }()
	if got := result(s, m); !strings.HasPrefix(got, "connection_") {
		t.Errorf("when the node stops: %s", got)
	}
	s = unencrypted(t, address)
	s.finalWait = time.Millisecond
	if got := result(s, m); !strings.HasPrefix(got, "timeout") {
		t.Errorf("after the longest wait: %s", got)
	}
	m.Test, m.Timeout = true, 100*time.Millisecond
	if got := result(unencrypted(t, address), m); !strings.HasPrefix(got, "timeout") {
		t.Errorf("with a test event: %s", got)
	}
}

func TestFailedQuitDoesNotFailTheMail(t *testing.T) {
	t.Parallel()
	refuses, _ := mailtest.Serve(t, "QUIT", "421 closing")
	hangsUp, _ := mailtest.Serve(t, "QUIT", mailtest.HangUp)
	hangs, _ := hangsAt(t, "QUIT")
	for _, address := range []string{refuses, hangsUp, hangs} {
		if _, err := send(t, address, "A\n"); err != nil {
			t.Error(err)
		}
	}
}

func TestTestEventWaitsForAConnection(t *testing.T) {
	address, reached := hangsAt(t, mailtest.Greeting)
	s, m := unencrypted(t, address), newMail(t, "ops@example.com", "A\n")
	go result(s, newMail(t, "ops@example.com", "A\n"))
	<-reached
	m.Test, m.Timeout = true, 50*time.Millisecond
	if got := result(s, m); !strings.HasPrefix(got, "timeout") || len(reached) > 0 {
		t.Errorf("%s, with %d more connections", got, len(reached))
	}
}

func TestServerAddresses(t *testing.T) {
	for _, c := range []struct{ address, password, from, want string }{
		{"smtp://a@example.com:587", "p", "", "needs a sender"},
		{"smtp://a@example.com@mail.example.com:587", "p", "", ""},
		{"smtp://a%40example.com@mail.example.com", "p", "", ""},
		{"smtp://a:p@mail.example.com", "", "a@example.com", ""},
		{"smtps://mail.example.com", "", "a@example.com", ""},
		{"smtp://a@mail.example.com", "", "a@example.com", "has a user, but no password"},
		{"smtp://mail.example.com", "", "", "needs a sender"},
		{"smtp://mail.example.com", "", "a\r\nb", "needs a sender"},
		{"mail.example.com:587", "", "a@example.com", "must be smtp://"},
		{"smtp://mail.example.com?tls=maybe", "", "a@example.com", "may have only ?tls=off"},
	} {
		if _, err := NewServer(Options{URL: c.address, Password: c.password, From: c.from}); (err == nil) != (c.want == "") || err != nil && !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%s: %v", c.address, err)
		}
	}
}

type lease struct{ ended atomic.Bool }

func (l *lease) HasLease() bool { return !l.ended.Load() }

func TestMailIsNotCompletedAfterItsLease(t *testing.T) {
	var l lease
	address, received := mailtest.Start(t, func(command string) string {
		l.ended.CompareAndSwap(false, command == "DATA")
		return ""
	})

	m := newMail(t, "ops@example.com", "Subject\ntext")
	m.Lease = &l
	_, _, err := unencrypted(t, address).Send(m, &wire.Response{})
	if got := <-received; err != wire.ErrNoLease || strings.Contains(got, "\r\n.\r\n") {
		t.Errorf("%v, and the server has got\n%s", err, got)
	}
}
